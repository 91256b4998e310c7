"""The defects of ZooKeeper, and of its client kazoo."""

import contextlib
import os
import socket
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from machine import Connection, Disk, NotTested, wait_for
from zk import DELETE, SYNC, ZooKeeper, start_ensemble


def first_snapshot(machine):
    disk = Disk(machine)
    servers = start_ensemble(machine, disk.path)
    servers[0].client().create("/a")
    disk.cut_power(*servers)
    for server in servers:
        server.start()
    wait_for("an exit or a leader", lambda: any(not s.running() or s.mode() for s in servers), pause=0.1)
    refuses = any(server.has_exited_with("No snapshot found") for server in servers)
    return "a server exits: No snapshot found" if refuses else None


def log_of_zeros(machine):
    """The power fails during the first sync of a new log, just after another program has synced its own file."""
    disk = Disk(machine)
    server = ZooKeeper(machine, disk.path)
    server.start()
    wait_for("the server to serve", server.mode, pause=0.1)
    disk.settle()
    with (disk.path / "other").open("wb", buffering=0) as other, ThreadPoolExecutor() as pool:
        pool.submit(server.client)  # its session is the first entry of the log
        log = server.data / "log.1"
        wait_for("the log to be extended", lambda: log.stat().st_size > 1 << 20, pause=0)
        os.fsync(other.fileno())
        other.close()
        disk.cut_power(server)
    refuses = server.exits_with("invalid magic number 0", server.mode)
    return "the server exits: invalid magic number 0" if refuses else None


def new_epoch(machine):
    """strace kills a follower when it is about to write the new epoch into the temporary file."""
    old_leader, *others = start_ensemble(machine, Disk(machine).path)
    old_leader.client().create("/a")
    old_leader.stop()
    wait_for("a new leader", lambda: any(server.mode() == "leader" for server in others), pause=0.1)
    others[0].client().set("/a", 1)
    kill = "strace -f -o /dev/null -e trace=write -e inject=write:signal=KILL -P"
    old_leader.start([*kill.split(), str(old_leader.data / "currentEpoch.tmp")])
    wait_for("the kill", lambda: not old_leader.running())
    refuses = old_leader.exits_with("currentEpoch.tmp", old_leader.mode)
    return "the server exits: Found null in currentEpoch.tmp" if refuses else None


def stale_sync(machine):
    """One client writes, while others read at a follower, and then sync and read at the leader."""
    leader, writing, reading = start_ensemble(machine, machine.folder())
    writer = writing.client()
    writer.create("/a")
    deadline = time.monotonic() + 10

    def count_stale_reads():
        at_follower, at_leader, stale = reading.client(), leader.client(), 0
        while time.monotonic() < deadline:
            seen = at_follower.get("/a") or 0
            at_leader.call(SYNC, "/a")
            stale += (at_leader.get("/a") or 0) < seen
        return stale

    readers = 8
    with ThreadPoolExecutor(readers) as pool:
        results = [pool.submit(count_stale_reads) for _ in range(readers)]
        value = 0
        while time.monotonic() < deadline:
            value += 1
            writer.set("/a", value)
    stale = sum(result.result() for result in results)
    return f"old values after sync: {stale}, during {value} writes" if stale else None


def renewed_ttl(machine):
    """When the server has begun to delete expired znodes, the client modifies the others."""
    properties = ["-Dzookeeper.extendedTypesEnabled=true", "-Dznode.container.checkIntervalMs=5000"]
    server = ZooKeeper(machine, machine.folder(), "forceSync=no", properties)
    server.start()
    client, ttl = server.client(), 2
    paths = [f"/{i}" for i in range(100)]
    for path in paths:
        client.create(path, ttl_ms=ttl * 1000)
    wait_for("the first deletion", lambda: any(client.get(path) is None for path in paths))
    began = time.monotonic()
    modified = [path for path in paths if client.set(path, 1)]
    time.sleep(0.7)  # the server deletes a znode every 6 ms
    gone = [path for path in modified if client.get(path) is None]
    if time.monotonic() - began >= ttl:
        raise NotTested("the machine is too slow: the TTL has passed again")
    return f"{len(gone)} of {len(modified)} modified znodes are deleted within their TTL" if gone else None


def relay_until_delete(listener, port):
    """Relays two connections of a client. The first ends at its first delete, which the server never gets."""
    for breaks in True, False:
        with contextlib.suppress(OSError), listener.accept()[0] as client:
            server = Connection(port, timeout=30)
            threading.Thread(target=relay_replies, args=(server.socket, client), daemon=True).start()
            while True:
                header = client.recv(4, socket.MSG_WAITALL)
                request = client.recv(int.from_bytes(header, "big"), socket.MSG_WAITALL)
                if not request or (breaks and request[4:8] == struct.pack(">i", DELETE)):
                    client.shutdown(socket.SHUT_RDWR)
                    break
                server.socket.sendall(header + request)


def relay_replies(server, client):
    with contextlib.suppress(OSError):
        for data in iter(lambda: server.recv(65536), b""):
            client.sendall(data)


def kazoo_refused_acquire(machine):
    try:
        from kazoo.client import KazooClient
    except ImportError as error:
        raise NotTested("install the Python package kazoo") from error
    server = ZooKeeper(machine, machine.folder())
    server.start()
    wait_for("the server to serve", server.mode, pause=0.1)
    listener = machine.cleanup.enter_context(socket.create_server(("127.0.0.1", 0)))
    threading.Thread(target=relay_until_delete, args=(listener, server.port), daemon=True).start()
    session = 4
    holder, refused = (KazooClient(f"127.0.0.1:{port}", session) for port in (server.port, listener.getsockname()[1]))
    for client in holder, refused:
        client.start()
        machine.cleanup.callback(client.stop)
    lock = holder.Lock("/lock")
    lock.acquire(timeout=session)
    if refused.Lock("/lock").acquire(blocking=False):
        raise NotTested("both clients have the lock")
    lock.release()
    time.sleep(2 * session)
    blocked = not holder.Lock("/lock").acquire(blocking=False)
    return "nobody holds the lock, but it is blocked after two session timeouts" if blocked else None


EXPERIMENTS = [first_snapshot, log_of_zeros, new_epoch, stale_sync, renewed_ttl, kazoo_refused_acquire]
