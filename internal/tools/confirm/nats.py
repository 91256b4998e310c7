"""The defects of NATS JetStream, with a client that speaks the raw protocol."""

import json
import re
import signal
import time
import urllib.request

from machine import Connection, Disk, Machine, NotTested, Server, free_ports, wait_for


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


def cluster_with_one_message(machine, folder, retention="limits"):
    routes = free_ports(3)
    nodes = [Node(machine, folder / str(route), route, routes) for route in routes]
    for node in nodes:
        node.start()
    stream = json.dumps({"name": "S", "subjects": ["s"], "num_replicas": 3, "retention": retention})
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


def direct_get(connection: Connection) -> int:
    """Returns the sequence number of the last message, or 0 if no replica has answered with one."""
    connection.socket.sendall(b"PUB $JS.API.DIRECT.GET.S.s inbox 0\r\n\r\n")
    while True:
        words = connection.line().split()
        if words[:1] == ["HMSG"]:
            sequence = re.search(rb"Nats-Sequence: (\d+)", connection.read(int(words[-1])))
            return int(sequence[1]) if sequence else 0


def older_direct_get(machine: Machine) -> str | None:
    node = cluster_with_one_message(machine, machine.folder())[0]
    stream = '{"name":"S","subjects":["s"],"num_replicas":3,"allow_direct":true}'
    if "error" in node.request("$JS.API.STREAM.UPDATE.S", stream):
        raise NotTested("the stream allows no direct gets")
    connection = Connection(node.port)
    connection.socket.sendall(b'CONNECT {"headers":true,"no_responders":true,"verbose":false}\r\nSUB inbox 1\r\n')
    newest = 0
    deadline = time.monotonic() + 20  # followers begin to answer after a few seconds
    while time.monotonic() < deadline:
        connection.socket.sendall(b"PUB s 1\r\nx\r\n")
        sequence = direct_get(connection)
        if 0 < sequence < newest:
            return f"one connection has read message {newest}, and then message {sequence}"
        newest = max(newest, sequence)
    return None


def late_interest(machine: Machine) -> str | None:
    nodes = cluster_with_one_message(machine, machine.folder(), retention="interest")
    slow = nodes[2]
    wait_for("the third replica", lambda: slow.stream().get("last_seq"))
    slow.send_signal(signal.SIGSTOP)
    consumer = '{"stream_name":"S","config":{"durable_name":"c","ack_policy":"explicit"}}'
    wait_for("the consumer", lambda: "config" in nodes[0].request("$JS.API.CONSUMER.CREATE.S.c", consumer), pause=0.5)
    for _ in range(5):
        last = wait_for("a publish", lambda: nodes[0].request("s", "x").get("seq"), pause=0.5)
    slow.send_signal(signal.SIGCONT)
    wait_for("the slow replica", lambda: slow.stream().get("last_seq", 0) >= last)
    time.sleep(5)  # time for a repair
    counts = [node.stream()["messages"] for node in nodes]
    return f"the replicas have {counts} messages" if counts[2] < counts[0] else None


EXPERIMENTS = [refused_delete, wrong_last_id, older_direct_get, late_interest]
