"""Reads through the client-side cache of redis-py at one node, while another node gets writes."""
import sys
import time

import redis
from redis.cache import CacheConfig

POLL_SECONDS = 0.01

reader = redis.Redis.from_url(sys.argv[1], protocol=3, cache_config=CacheConfig())
writer = redis.Redis.from_url(sys.argv[2])


def gets_at_node():
    return reader.info("commandstats")["cmdstat_get"]["calls"]


for value in [b"old", b"new"]:
    writer.set("page", value)
    while reader.get("page") != value:
        time.sleep(POLL_SECONDS)
    before = gets_at_node()
    assert reader.get("page") == value
    assert gets_at_node() == before, "the value was not cached"
