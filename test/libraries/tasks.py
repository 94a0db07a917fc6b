"""The task of the quick starts of Celery and RQ, for Workers.test.mjs."""
import os
import sys

from celery import Celery

URL = os.environ["BROKER_URL"]

app = Celery("tasks", broker=URL)


@app.task(name="add")
def add(x, y):
    return count(x + y)


def count(number):
    print(f"the sum is {number}", flush=True)


if __name__ == "__main__":
    library, number = sys.argv[1], int(sys.argv[2])
    if library == "celery":
        add.delay(number, 0)
    else:
        from redis import Redis
        from rq import Queue

        Queue(connection=Redis.from_url(URL)).enqueue("tasks.count", number)
