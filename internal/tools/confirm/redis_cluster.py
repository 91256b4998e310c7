"""The defects of Redis and Valkey that need a cluster with a replica."""

from __future__ import annotations

import time

from machine import Machine, NotTested, wait_for
from resp import Client, Error, Redis

# In seconds. The default of 15 shows the defect too, but the control would then have to wait for a minute.
NODE_TIMEOUT = 5
# The first range has the slot of KEY.
SLOTS = ["0 5460", "5461 10922", "10923 16383"]
KEY = "b"


class Cluster:
    """Three primaries, and a replica of the first. It has a client for each node; the replica's is the last."""

    def __init__(self, machine: Machine) -> None:
        settings = f"--cluster-enabled yes --cluster-node-timeout {NODE_TIMEOUT * 1000} --repl-diskless-sync-delay 0"
        self.servers = [Redis(machine, machine.folder(), settings) for _ in range(len(SLOTS) + 1)]
        self.nodes: list[Client] = [server.up() for server in self.servers]
        primary, replica = self.nodes[0], self.nodes[-1]
        for i, slots in enumerate(SLOTS):
            self.nodes[i].do(f"CLUSTER ADDSLOTSRANGE {slots}", f"CLUSTER SET-CONFIG-EPOCH {i + 1}")
        bus_port = primary.do("CONFIG GET cluster-port")[1]
        for node in self.nodes[1:]:
            node.do(f"CLUSTER MEET 127.0.0.1 {self.servers[0].port} {bus_port}")
        wait_for("the cluster", lambda: all("cluster_state:ok" in node.do("CLUSTER INFO") for node in self.nodes))
        replica.do(f"CLUSTER REPLICATE {primary.do('CLUSTER MYID')}")
        wait_for("the replica", lambda: primary.do(f"SADD {KEY} first", f"DEL {KEY}", "WAIT 1 100") == 1)
        wait_for("all nodes to know the replica", lambda: self.follows(replica, primary))

    def follows(self, replica: Client, primary: Client) -> bool:
        """Reports whether the replica is in sync, and all nodes know both roles. Otherwise they would not vote."""
        shard = [primary.do("CLUSTER MYID"), replica.do("CLUSTER MYID")]
        for node in self.nodes:
            members = [member[2] for first, _, *owners in node.do("CLUSTER SLOTS") if first == 0 for member in owners]
            if members != shard:
                return False
        return "master_link_status:up" in replica.do("INFO replication")

    def fail_over(self, replica: Client, primary: Client) -> None:
        replica.do("CLUSTER FAILOVER")
        wait_for("the fail-over", lambda: self.follows(primary, replica))

    def primary(self) -> Client | None:
        """Returns the primary of KEY, or None while the nodes disagree."""
        first, second = self.nodes[0], self.nodes[-1]
        return first if self.follows(second, first) else second if self.follows(first, second) else None


def add_for_a_second(node: Client) -> set[str]:
    """Returns the acknowledged elements. A replica refuses each of them with MOVED."""
    acknowledged, element, deadline = set(), 0, time.monotonic() + 1
    while time.monotonic() < deadline:
        element += 1
        if not isinstance(node.ask(f"SADD {KEY} {element}"), Error):
            acknowledged.add(str(element))
    return acknowledged


def repeated_failover(machine: Machine, pause: float = 0) -> str | None:
    """The replica takes over, gives the role back, and takes over again while a client tries to write to it."""
    cluster = Cluster(machine)
    first, second = cluster.nodes[0], cluster.nodes[-1]
    cluster.fail_over(second, first)
    cluster.fail_over(first, second)
    time.sleep(pause)
    second.do("CLUSTER FAILOVER")
    acknowledged = add_for_a_second(second)
    log = cluster.servers[-1].log()
    wins, elections = log.count("Failover election won"), log.count("Starting a failover election")
    if wins < 2:
        raise NotTested(f"the last fail-over has not happened: {log[-500:]}")
    lost = acknowledged - set(wait_for("one primary", cluster.primary).do(f"SMEMBERS {KEY}"))
    seen = f"{len(lost)} of {len(acknowledged)} acknowledged writes are lost; wins: {wins}, elections: {elections}"
    return seen if lost else None


def spaced_failover(machine: Machine) -> str | None:
    """The control of repeated_failover, which must show nothing. A node forgets its votes after four node timeouts."""
    return repeated_failover(machine, pause=4 * NODE_TIMEOUT + 1)


EXPERIMENTS = [repeated_failover, spaced_failover]
