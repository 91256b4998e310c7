"""The defects of NATS JetStream, with a client that speaks the raw protocol."""

import json
import time
import urllib.request

from machine import Connection, Disk, NotTested, Server, free_ports, wait_for


class Node(Server):
    def __init__(self, machine, folder, route, routes):
        self.port, self.monitor = free_ports(2)
        peers = ",".join(f"nats://127.0.0.1:{port}" for port in routes)
        flags = f"-a 127.0.0.1 -p {self.port} -m {self.monitor} -js -n n{route} --cluster_name c --routes {peers}"
        super().__init__(machine, [machine.program, "-sd", folder, "--cluster", f"nats://127.0.0.1:{route}"])
        self.command += flags.split()

    def request(self, subject, body, header=""):
        """Returns the decoded reply, which is empty if nobody listens."""
        connection = Connection(self.port, timeout=3)
        head = f"NATS/1.0\r\n{header}\r\n\r\n" if header else "NATS/1.0\r\n\r\n"
        inbox = f"inbox.{time.monotonic_ns()}"
        connection.socket.sendall(
            f'CONNECT {{"headers":true,"no_responders":true,"verbose":false}}\r\nSUB {inbox} 1\r\n'
            f"HPUB {subject} {inbox} {len(head)} {len(head + body)}\r\n{head}{body}\r\n".encode()
        )
        while True:
            words = connection.line().split()
            if words[0] == "MSG":
                return json.loads(connection.read(int(words[-1])))
            if words[0] == "HMSG":
                return {}

    def publish(self):
        reply = self.request("s", "x")
        if "error" in reply or not reply:
            raise NotTested(f"a publish has returned {reply}")

    def stream(self):
        """Returns the state of the server's own replica."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.monitor}/jsz?streams=true", timeout=3) as response:
            accounts = json.load(response).get("account_details") or [{}]
        return accounts[0].get("stream_detail", [{}])[0].get("state", {})


def cluster_with_one_message(machine, folder):
    routes = free_ports(3)
    nodes = [Node(machine, folder / str(route), route, routes) for route in routes]
    for node in nodes:
        node.start()
    stream = '{"name":"S","subjects":["s"],"num_replicas":3}'
    wait_for("the stream", lambda: "config" in nodes[0].request("$JS.API.STREAM.CREATE.S", stream), pause=0.5)
    nodes[0].publish()
    return nodes


def refused_delete(machine):
    nodes = cluster_with_one_message(machine, Disk(machine).path)
    if "error" not in nodes[0].request("$JS.API.STREAM.MSG.DELETE.S", '{"seq":2}'):
        raise NotTested("the delete was not refused")
    nodes[0].publish()
    nodes[0].publish()
    victim = nodes[2]
    wait_for("three messages", lambda: victim.stream().get("messages") == 3)
    time.sleep(1)  # until the store has written them
    victim.stop()
    victim.start()
    wait_for("a fourth message", lambda: nodes[0].request("s", "x").get("seq"), pause=0.5)
    wait_for("the killed server", lambda: victim.stream().get("last_seq", 0) >= 4)
    state = victim.stream()
    missing = state["last_seq"] - state["messages"]
    return f"the killed server has {state['messages']} of {state['last_seq']} messages" if missing else None


def wrong_last_id(machine):
    nodes = cluster_with_one_message(machine, machine.folder())
    if "error" not in nodes[0].request("s", "x", "Nats-Expected-Last-Msg-Id: x"):
        raise NotTested("the publish was not refused")
    time.sleep(1)  # until all replicas have applied it
    try:
        nodes[0].publish()
    except (NotTested, TimeoutError):
        if any("critical write error" in node.log().lower() for node in nodes):
            return "the replicas log a critical write error, and the next publish fails"
        raise
    return None


EXPERIMENTS = [refused_delete, wrong_last_id]
