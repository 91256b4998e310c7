"""Vouchers on Redis. Two clients can redeem the same one, unless the argument is atomic."""

import socket
import sys

import faultline


class Vouchers(faultline.Operations):
    def connect(self, cluster):
        self.server = cluster.stores["redis"].address

    def send(self, *words):
        """Sends one command on a new connection, and returns its reply, which is a number."""
        with socket.create_connection(self.server) as connection:
            file = connection.makefile("rw", newline="")
            file.write(f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words))
            file.flush()
            return int(file.readline()[1:])

    def setup(self, key):
        self.send("SETNX", key, "valid")

    @faultline.operation
    def redeem(self, key):
        if not self.send("EXISTS", key):
            return False
        removed = self.send("DEL", key)
        return removed == 1 or "atomic" not in sys.argv

    @faultline.observer
    def left(self, key):
        return self.send("EXISTS", key)


faultline.serve(Vouchers())
