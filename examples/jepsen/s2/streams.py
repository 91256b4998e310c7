"""Streams with conditional appends and fencing tokens, on Redis Streams."""

from __future__ import annotations

import json
import zlib
from typing import Any

import faultline
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry
from redis.sentinel import Sentinel

APPEND = """
local asked, tail = cjson.decode(ARGV[1]), redis.call("XLEN", KEYS[1])
if asked.at and asked.at ~= tail then return "wrong position" end
if asked.token and asked.token ~= tonumber(redis.call("GET", KEYS[2])) then return "fenced" end
if asked.fence then redis.call("SET", KEYS[2], asked.fence) end
for _, record in ipairs(asked.records) do redis.call("XADD", KEYS[1], "*", "record", record) end
return tail + #asked.records
"""

State = tuple[int, int, Any]  # the tail, a checksum of all records, and the fencing token


def chained(checksum: int, records: list[Any]) -> int:
    return zlib.crc32("".join(f"{record}," for record in records).encode(), checksum)


class Streams(faultline.Workload):
    by_key = True
    reads = ("tail",)
    final = ("read",)
    initial: State = (0, 0, None)
    db: Any

    def generate(self, random: faultline.Random) -> tuple[str, Any]:
        records = [random.unique() for _ in range(random.randint(1, 3))]
        token, position = random.randint(1, 2), random.randrange(20)
        condition = random.choice([{}, {"at": position}, {"token": token}, {"fence": token}])
        return random.choice([("append", {"records": records, **condition})] * 2 + [("tail", None), ("read", None)])

    def step(self, state: State, f: str, asked: Any) -> tuple[State, Any]:
        tail, checksum, token = state
        if f != "append":
            return state, tail if f == "tail" else [tail, checksum]
        if asked.get("at", tail) != tail:
            return state, "wrong position"
        if asked.get("token", token) != token:
            return state, "fenced"
        tail += len(asked["records"])
        return (tail, chained(checksum, asked["records"]), asked.get("fence", token)), tail

    def connect(self, cluster: faultline.Cluster) -> None:
        # A driver that repeats a request could append twice.
        once: dict[str, Any] = {"socket_timeout": cluster.timeout / 2, "retry": Retry(NoBackoff(), 0)}
        if cluster.sentinels:
            self.db = Sentinel(cluster.sentinels, sentinel_kwargs=once).master_for(cluster.master, **once)
        else:
            self.db = redis.Redis(*cluster.address, **once)

    def append(self, key: str, asked: Any) -> Any:
        try:
            self.db.ping()
        except redis.RedisError as error:
            raise faultline.Refused(str(error)) from error  # the append was not sent
        return self.db.eval(APPEND, 2, key, key + ":token", json.dumps(asked))

    def tail(self, key: str) -> Any:
        return self.db.xlen(key)

    def read(self, key: str) -> list[int]:
        records = [int(fields[b"record"]) for _, fields in self.db.xrange(key)]
        return [len(records), chained(0, records)]


faultline.serve(Streams())
