"""A server of Redis or Valkey, and a client for it."""

import signal

from machine import Connection, NotTested, Server, free_ports, wait_for


class Error(str):
    """An error reply."""


class Client(Connection):
    def send(self, command):
        """Sends a command whose words are separated by spaces."""
        words = command.encode().split()
        self.socket.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words))

    def reply(self):
        line = self.line()
        kind, rest = line[0], line[1:]
        if kind in "$*" and rest == "-1":
            return None
        if kind == "$":
            return self.read(int(rest) + 2)[:-2].decode()
        if kind == "*":
            return [self.reply() for _ in range(int(rest))]
        return {":": int, "-": Error, "+": str}[kind](rest)

    def ask(self, command):
        self.send(command)
        return self.reply()

    def do(self, *commands):
        """Returns the last reply. The commands must succeed."""
        for command in commands:
            reply = self.ask(command)
            if isinstance(reply, Error):
                raise NotTested(f"{command[:80]}: {reply}")
        return reply


class Redis(Server):
    """It has an append-only file with appendfsync always, unless the settings say otherwise."""

    def __init__(self, machine, folder, settings=""):
        self.port, bus_port = free_ports(2)
        common = f"--bind 127.0.0.1 --port {self.port} --cluster-port {bus_port} --appendonly yes --appendfsync always"
        super().__init__(machine, [machine.program, "--dir", folder, *common.split(), *settings.split()])

    def answers(self):
        return Client(self.port).ask("PING") == "PONG"

    def up(self):
        """Starts the server, after a clean shutdown if it runs, and returns a client."""
        self.stop(signal.SIGTERM)
        self.start()
        wait_for("the server to answer", self.answers)
        return Client(self.port)
