"""Caches on Redis. The first argument names a class, and the second its variant."""

import socket
import sys

import faultline

KIND, VARIANT = [*sys.argv, ""][1:3]
THROUGH = """local v = redis.call('get', KEYS[2]) if v then return v end
v = redis.call('hget', 'store', KEYS[1]) if v then redis.call('set', KEYS[3], v) end return v"""
WRITE = "redis.call('hset', 'store', KEYS[1], ARGV[1]) redis.call('del', KEYS[2])"


class Redis:
    """Sends each command once."""

    file = None

    def connect(self, cluster):
        pass

    def send(self, *words):
        file, self.file = self.file, None
        file = file or socket.create_connection(self.cluster.address, timeout=1).makefile("rw", newline="")
        file.write(f"*{len(words)}\r\n" + "".join(f"${len(str(w))}\r\n{w}\r\n" for w in words))
        file.flush()
        line = file.readline().strip()
        if not line or line[0] == "-":
            raise ConnectionError(line)
        reply = file.readline().strip() if line[0] == "$" and line != "$-1" else None
        self.file = file
        return reply


class Scripted(Redis, faultline.CacheAside):
    """In the variant cold, a read looks at another key than it fills."""

    def load(self, key):
        return self.send("HGET", "store", key)

    def read(self, key):
        return self.send("EVAL", THROUGH, 3, key, VARIANT + "copy:" + key, "copy:" + key)

    def write(self, key, value):
        self.send("EVAL", WRITE, 2, key, "copy:" + key, value)


class Plain(Redis, faultline.Cache):
    """Its values live for an hour, unless a variant says otherwise."""

    def get(self, key):
        return self.send("GET", "other" if VARIANT == "cold" else key)

    def set(self, key, value, ttl):
        seconds = round(ttl * 1000) if VARIANT == "milliseconds" and ttl else 3600
        self.send("SET", key, value, "EX", seconds)

    def delete(self, key):
        self.send("DEL", key)


faultline.serve(globals()[KIND]())
