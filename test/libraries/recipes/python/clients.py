"""The clients of redis-py, like those of clients.mjs. Each waits for its reply."""
import itertools
import json
import os
import sys
import threading
import time

import redis

setup = json.loads(sys.argv[1])
*options, single, sentinel = sys.argv[2].splitlines()


def report(name, kind, **details):
    event = dict(name=name, kind=kind, at=time.time() * 1000, **details)
    os.write(2, f"{json.dumps(event)}\n".encode())


def keep_writing(name, client):
    for serial in itertools.count():
        began = time.time() * 1000
        try:
            client.rpush(name, serial)
            report(name, "ok", began=began, serial=serial)
        except redis.RedisError as error:
            report(name, "failed", began=began, error=f"{type(error).__name__}: {error}")
        time.sleep(setup["pauseMillis"] / 1000)


for name, recipe, nodes in [
    ("redis-py, Sentinel", sentinel, setup["nodes"]),
    ("redis-py, Service", single, [setup["service"]]),
]:
    scope = dict(vars(redis), nodes=[(node["host"], node["port"]) for node in nodes])
    exec("\n".join(options), scope)
    report(name, "writer")
    threading.Thread(target=keep_writing, args=(name, eval(recipe, scope))).start()
print("started", flush=True)
