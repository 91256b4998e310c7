"""The defects of etcd, through its JSON gateway."""

import base64
import json
import signal
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from machine import Disk, NotTested, Server, free_ports, wait_for

# With these, a member that has missed a few writes gets a snapshot.
EARLY_SNAPSHOTS = "--snapshot-count 5 --experimental-snapshot-catchup-entries 5"


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Member(Server):
    def __init__(self, machine, folder, peer, peers, settings):
        self.url = f"http://127.0.0.1:{free_ports(1)[0]}"
        own = f"http://127.0.0.1:{peer}"
        cluster = ",".join(f"n{port}=http://127.0.0.1:{port}" for port in peers)
        flags = (
            f"--name n{peer} --listen-client-urls {self.url} --advertise-client-urls {self.url} "
            f"--listen-peer-urls {own} --initial-advertise-peer-urls {own} --initial-cluster {cluster} {settings}"
        )
        super().__init__(machine, [machine.program, "--data-dir", folder / f"n{peer}", *flags.split()])

    def call(self, path, **request):
        with urllib.request.urlopen(f"{self.url}/v3/{path}", json.dumps(request).encode(), timeout=15) as response:
            return json.load(response)

    def put(self, key, **more):
        return self.call("kv/put", key=encoded(key), value=encoded("x"), **more)

    def count(self, prefix):
        """Counts keys with a linearizable read."""
        reply = self.call("kv/range", key=encoded(prefix), range_end=encoded(prefix + "~"), count_only=True)
        return int(reply.get("count", 0))

    def leads(self):
        status = self.call("maintenance/status")
        return status.get("leader") == status["header"]["member_id"]


def start_cluster(machine, folders, settings=""):
    peers = free_ports(len(folders))
    members = [Member(machine, folder, peer, peers, settings) for folder, peer in zip(folders, peers)]
    for member in members:
        member.start()
    for member in members:
        wait_for("the cluster", lambda member=member: member.put("ready"))
    return members


def lost_snapshot(machine, cut_power=True):
    """The power of one member fails as soon as it has closed its old database."""
    disk = Disk(machine)
    victim, other, _ = start_cluster(machine, [disk.path, machine.folder(), machine.folder()], EARLY_SNAPSHOTS)
    victim.stop(signal.SIGTERM)
    disk.settle()
    writes = 30
    for i in range(writes):
        wait_for("a write", lambda i=i: other.put(f"k{i}"))
    victim.start()
    wait_for("the snapshot", lambda: "closed old backend" in victim.log(), pause=0)
    if cut_power:
        disk.cut_power(victim)
    victim.stop()
    victim.start()
    wait_for("the member", lambda: victim.put("again"))
    found = victim.count("k")
    return f"a linearizable read finds {found} of {writes} keys" if found < writes else None


def lost_snapshot_after_a_kill(machine):
    """The control of lost_snapshot, which must show nothing."""
    return lost_snapshot(machine, cut_power=False)


def refused_writes(machine):
    """A member misses so many writes in a pause that it gets a snapshot. Nobody else writes afterwards."""
    members = start_cluster(machine, [machine.folder() for _ in range(3)], EARLY_SNAPSHOTS + " --unsafe-no-fsync")
    leader = wait_for("a leader", lambda: next((m for m in members if m.leads()), None))
    victim = next(m for m in members if m is not leader)
    victim.send_signal(signal.SIGSTOP)
    for _ in range(6000):  # a member refuses writes if it is 5,000 entries behind, and gets 512 from its socket
        leader.put("k")
    victim.send_signal(signal.SIGCONT)
    wait_for("the snapshot", lambda: "applied snapshot" in victim.log())
    time.sleep(3)  # a member that has caught up needs much less
    victim.count("k")
    try:
        victim.put("k")
    except urllib.error.HTTPError as error:
        if b"too many requests" not in error.read():
            raise
        return "the member answers a read, but refuses a put: too many requests"
    return None


def dead_candidate(machine):
    """The server's election service calls Campaign of the Go client's package concurrency."""
    (member,) = start_cluster(machine, [machine.folder()])
    leases = [member.call("lease/grant", TTL=60)["ID"] for _ in range(2)]
    first = member.call("election/campaign", name=encoded("e"), lease=leases[0])
    with ThreadPoolExecutor() as pool:
        second = pool.submit(member.call, "election/campaign", name=encoded("e"), lease=leases[1])
        wait_for("the second candidate", lambda: member.count("e/") == 2)
        member.call("lease/revoke", ID=leases[1])
        member.call("election/resign", leader=first["leader"])
    elected = second.exception() is None and member.count("e/") == 0
    return "Campaign succeeds for a candidate without a lease or key" if elected else None


def paused_leader(machine):
    members = start_cluster(machine, [machine.folder() for _ in range(3)])
    leader = wait_for("a leader", lambda: next((m for m in members if m.leads()), None))
    others = [m for m in members if m is not leader]
    ttl = 3
    lease = leader.call("lease/grant", TTL=ttl)["ID"]
    leader.put("k", lease=lease)
    leader.send_signal(signal.SIGSTOP)
    successor = wait_for("a new leader", lambda: next((m for m in others if m.leads()), None))
    for _ in range(2 * ttl):  # until the lease has expired by the old leader's timer
        time.sleep(0.5)
        renewed = time.monotonic()
        if not successor.call("lease/keepalive", ID=lease)["result"].get("TTL"):
            raise NotTested("the lease has expired during the election")
    leader.send_signal(signal.SIGCONT)
    time.sleep(1)  # a leader looks for expired leases twice a second
    gone = successor.count("k") == 0
    age = time.monotonic() - renewed
    return f"a lease of {ttl} s is gone {age:.1f} s after its renewal" if gone and age < ttl else None


def missing_previous_value(machine):
    """Many watchers begin at an old revision, at which the key was updated."""
    (member,) = start_cluster(machine, [machine.folder()])
    member.put("k")
    update = member.put("k")["header"]["revision"]
    request = {"create_request": {"key": encoded("k"), "start_revision": update, "prev_kv": True}}

    def lacks_previous_value(_):
        with urllib.request.urlopen(f"{member.url}/v3/watch", json.dumps(request).encode(), timeout=15) as stream:
            for line in stream:
                for event in json.loads(line)["result"].get("events", []):
                    return "prev_kv" not in event
        raise NotTested("a watch has ended without an event")

    watchers = 2000
    with ThreadPoolExecutor(50) as pool:
        lacking = sum(pool.map(lacks_previous_value, range(watchers)))
    return f"{lacking} of {watchers} watchers get no previous value" if lacking else None


EXPERIMENTS = [
    lost_snapshot,
    lost_snapshot_after_a_kill,
    refused_writes,
    dead_candidate,
    paused_leader,
    missing_previous_value,
]
