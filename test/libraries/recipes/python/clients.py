"""The clients of Python, like those of clients.mjs. Each waits for its reply.

The modules of the recipes are from the manual. The workers run in processes of their own.
"""
import itertools
import json
import os
import sys
import threading
import time

import client
from events import report
from redis import Redis

setup = json.loads(sys.argv[1])
JOB_SECONDS = 1


def repeat(seconds, work):
    def run():
        for serial in itertools.count():
            work(serial)
            time.sleep(seconds)

    threading.Thread(target=run).start()


def keep_writing(name, write):
    def once(serial):
        began = time.time() * 1000
        try:
            write(name, serial)
            report(name, "ok", began=began, serial=serial)
        except Exception as error:
            report(name, "failed", began=began, error=f"{type(error).__name__}: {error}")

    report(name, "writer")
    repeat(setup["pauseMillis"] / 1000, once)


def feed(name, add):
    def once(_):
        try:
            add(name, time.time() * 1000)
        except Exception as error:
            print(f"no job for {name}: {error}", file=sys.stderr)

    report(name, "receiver")
    repeat(JOB_SECONDS, once)


url = os.environ.get("PROXY_URL")
if url:
    keep_writing("redis-py", Redis.from_url(url).rpush)
else:
    keep_writing("redis-py, Sentinel", client.master.rpush)
    # The recipe names the first node, which here is the Service.
    single = client.single.connection_pool.connection_kwargs
    single.update(setup["service"])
    keep_writing("redis-py, Service", client.single.rpush)

if setup.get("hasAllLanguages") and not url:
    from celery import Celery
    from rq import Queue
    from settings import nodes, password
    from tasks import app

    keep_writing("Celery, producer", lambda name, serial: app.send_task(name, task_id=str(serial), queue=name))
    queue = Queue("RQ", connection=client.master)
    keep_writing("RQ, producer", lambda name, serial: queue.enqueue("none", job_id=str(serial)))

    # Jobs come from the healthy side of the cluster.
    host, port = nodes[1]
    celery = Celery(broker=f"redis://:{password or ''}@{host}:{port}", set_as_current=False)
    feed("Celery, worker", lambda *given: celery.send_task("received", given))
    jobs = Queue(connection=Redis(host, port, password=password))
    feed("RQ, worker", lambda *given: jobs.enqueue("events.received", *given))
print("started", flush=True)
