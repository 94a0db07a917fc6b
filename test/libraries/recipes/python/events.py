"""The events for scenario.mjs, and the job of the workers."""
import json
import os
import time


def report(name, kind, **details):
    event = dict(name=name, kind=kind, at=time.time() * 1000, **details)
    os.write(2, f"{json.dumps(event)}\n".encode())


def received(name, began):
    report(name, "ok", began=began)
