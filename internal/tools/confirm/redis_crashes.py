"""The defects of Redis and Valkey that need a crash."""

import contextlib
import time
from concurrent.futures import ThreadPoolExecutor

from machine import Disk, NotTested, wait_for
from resp import Client, Redis


def increment_until_cut(port):
    """Returns the last acknowledged value."""
    client, value = Client(port), 0
    with contextlib.suppress(OSError):
        while True:
            value = client.do("INCR n")
    return value


def early_reply(machine, threads=4):
    disk = Disk(machine)
    server = Redis(machine, disk.path, f"--io-threads {threads}")
    server.up()
    disk.settle()
    clients = 20
    with ThreadPoolExecutor(clients) as pool:
        results = [pool.submit(increment_until_cut, server.port) for _ in range(clients)]
        time.sleep(0.3)
        disk.cut_power(server)
    acknowledged = max(result.result() for result in results)
    stored = int(server.up().do("GET n") or 0)
    return f"INCR returned {acknowledged}, but {stored} is left" if stored < acknowledged else None


def early_reply_with_one_thread(machine):
    """The control of early_reply, which must show nothing."""
    return early_reply(machine, threads=1)


def torn_transaction(machine):
    """A kill ends the write of a large transaction between two pages, as a power cut can do to a small one."""
    disk = Disk(machine)
    server = Redis(machine, disk.path, "--auto-aof-rewrite-percentage 0")
    client = server.up()
    disk.settle()
    log = next(disk.path.glob("appendonlydir/*.incr.aof"))
    client.do("MULTI", "SET a 1", "SET b " + "x" * (32 << 20))
    client.send("EXEC")
    wait_for("the write", lambda: log.stat().st_size > 0, pause=0)
    server.stop()
    client = server.up()
    if client.do("EXISTS b"):  # the write was complete
        return None
    client.do("SET c 1")
    lost = server.up().do("GET c") is None
    return "a later write is gone after a clean restart" if lost else None


def early_waitaof(machine):
    disk = Disk(machine)
    server = Redis(machine, disk.path, "--appendfsync everysec")
    client = server.up()
    disk.settle()
    confirmed, deadline = 0, time.monotonic() + 2.5  # between two of the syncs, which are a second apart
    while time.monotonic() < deadline:
        value = client.do("INCR n")
        client.do("PING")  # the server then flushes an empty buffer
        if client.do("WAITAOF 1 0 2000")[0] == 1:
            confirmed = value
    disk.cut_power(server)
    if server.exits_with("Bad file format", server.answers):
        return f"WAITAOF confirmed {confirmed} writes, but the file ends in zeros, and the server refuses it"
    stored = int(Client(server.port).do("GET n") or 0)
    return f"WAITAOF confirmed {confirmed} writes, but {stored} are left" if stored < confirmed else None


def nodes_conf(machine):
    """A change of the slots is one of those that save nodes.conf without a sync."""
    disk = Disk(machine)
    server = Redis(machine, disk.path, "--cluster-enabled yes --cluster-require-full-coverage no")
    client = server.up()
    identity = client.do("CLUSTER ADDSLOTSRANGE 1 16383", "CLUSTER MYID")
    wait_for("the cluster", lambda: "cluster_state:ok" in client.do("CLUSTER INFO"))
    disk.settle()
    client.do("CLUSTER ADDSLOTS 0", "SET k 1")
    disk.cut_power(server)
    if server.exits_with("corrupted cluster config file", server.answers):
        return "the node refuses its nodes.conf"
    return "the node has a new ID" if Client(server.port).do("CLUSTER MYID") != identity else None


def unsynced_folders(machine):
    """It cuts the power after the first write, and again when a rewrite has renamed the manifest."""
    disk = Disk(machine)
    server = Redis(machine, disk.path)
    server.up().do("SET k 1")
    disk.cut_power(server)
    client = server.up()
    if client.do("GET k") is None:
        return "the first write is gone"
    manifest = next(disk.path.glob("appendonlydir/*.manifest"), None)
    if manifest is None:
        raise NotTested("this version has no manifest")
    old = manifest.stat().st_ino
    client.send("BGREWRITEAOF")
    wait_for("the new manifest", lambda: manifest.stat().st_ino != old, pause=0)
    disk.cut_power(server)
    return "the manifest names a lost file" if server.exits_with("Unable to obtain", server.answers) else None


EXPERIMENTS = [early_reply, early_reply_with_one_thread, torn_transaction, early_waitaof, nodes_conf, unsynced_folders]
