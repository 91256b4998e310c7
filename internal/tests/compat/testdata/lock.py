"""A lock on Redis that promises exclusion. With the argument get-then-del, its release has a bug."""

import socket
import sys

import faultline

DELETE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"


class Lock(faultline.Lock):
    promise = "exclusion"

    def connect(self, cluster):
        self.lease_ms = int(cluster.ttl * 1000)

    def send(self, *words):
        """Sends one command on a new connection, and returns the reply."""
        with socket.create_connection(self.cluster.address, timeout=1) as connection:
            file = connection.makefile("rw", newline="")
            file.write(f"*{len(words)}\r\n" + "".join(f"${len(str(w))}\r\n{w}\r\n" for w in words))
            file.flush()
            line = file.readline().strip()
            if not line or line[0] == "-":
                raise ConnectionError(line)
            if line == "$-1":
                return None
            return file.readline().strip() if line[0] == "$" else line[1:]

    def acquire(self, key, owner):
        return self.send("SET", key, owner, "NX", "PX", self.lease_ms)

    def release(self, key, owner):
        if "get-then-del" not in sys.argv:
            self.send("EVAL", DELETE, 1, key, owner)
        elif self.send("GET", key) == owner:
            self.send("DEL", key)


faultline.serve(Lock())
