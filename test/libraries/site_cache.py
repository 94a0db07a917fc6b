"""Fills and clears Django's cache in database 1 until the key "stop" exists in database 0."""
import sys
import time

import redis
from django.conf import settings

ROUNDS_LIMIT = 10_000

url = sys.argv[1]
settings.configure(
    CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"{url}/1"}}
)

from django.core.cache import cache  # noqa: E402

control = redis.Redis.from_url(url)
for number in range(ROUNDS_LIMIT):
    try:
        is_last = control.exists("stop")
        cache.set("page", number)
        assert cache.get("page") == number
        cache.clear()
        assert cache.get("page") is None
        print("cleared", flush=True)
        if is_last:
            sys.exit(0)
    except redis.RedisError as error:
        print(error, flush=True)
    time.sleep(0.01)
sys.exit("nobody has asked for the end")
