"""The defects of Redis and Valkey that need no crash."""

import signal
import time

from machine import wait_for
from resp import Error, Redis


def vadd_update(machine):
    server = Redis(machine, machine.folder())
    before = server.up().do("VADD v VALUES 2 1 0 a", "VADD v VALUES 2 0 1 a", "VEMB v a")
    after = server.up().do("VEMB v a")
    return f"the vector {before} is {after} after a restart" if after != before else None


def vadd_cas(machine):
    server = Redis(machine, machine.folder())
    server.up().do("VADD v VALUES 2 1 0 a", "VADD v VALUES 2 0 1 b CAS")
    server.stop(signal.SIGTERM)
    return "the start fails an assertion" if server.exits_with("CLIENT_BLOCKED", server.answers) else None


def vector_rewrite(machine):
    server = Redis(machine, machine.folder(), "--aof-use-rdb-preamble no")
    client = server.up()
    client.do("VADD v VALUES 2 1 0 a", "BGREWRITEAOF")
    wait_for("the end of the rewrite", lambda: "aof_rewrite_in_progress:0" in client.do("INFO persistence"))
    return "the child crashes with signal 11" if "crashed by signal: 11" in server.log() else None


def two_replies(machine):
    client = Redis(machine, machine.folder()).up()
    client.do("SET k 1")
    client.ask("SET k 2 IFDEQ abc GET")
    reply = client.ask("PING")
    return f"PING returns: {reply}" if isinstance(reply, Error) else None


def primary_and_replica(machine):
    primary = Redis(machine, machine.folder(), "--repl-diskless-sync-delay 0")
    replica = Redis(machine, machine.folder(), f"--replicaof 127.0.0.1 {primary.port} --enable-debug-command yes")
    clients = primary.up(), replica.up()
    wait_for("the replica", lambda: clients[0].do("SET ready 1", "WAIT 1 100") == 1)
    return clients


READ_ONE = "XADD a 1-0 f v, XGROUP CREATE a g 0, XREADGROUP GROUP g c STREAMS a >"
EMPTY_GROUP = "XGROUP CREATE a g $ MKSTREAM"
# Each case has commands for the primary, a question for both servers, and the part of its reply to compare.
REPLICA_CASES = {
    "DELREF": ("XADD a 1-0 f v, XADD a DELREF MINID ~ 2 3-0 f v", "XLEN a", str),
    "SORT": ("ZADD a 1 c 2 d 3 e 4 f 5 g, SORT a BY w_* ALPHA STORE b", "LRANGE b 0 -1", str),
    "BITFIELD": ("BITFIELD a OVERFLOW FAIL INCRBY u4 0 100", "STRLEN a", str),
    "XCLAIM": (f"{EMPTY_GROUP}, XCLAIM a g c 0 1-0", "XINFO CONSUMERS a g", len),
    "XREADGROUP": (f"{EMPTY_GROUP}, XREADGROUP GROUP g c STREAMS a >", "XINFO CONSUMERS a g", len),
    "entries-read": (READ_ONE, "XINFO GROUPS a", str),
    "delivery count": (f"{READ_ONE}, XREADGROUP GROUP g c STREAMS a 0", "XPENDING a g - + 9", lambda r: r[0][3]),
    "SETATTR": ("VADD a VALUES 2 1 0 x, VADD a VALUES 2 0 1 y CAS SETATTR {}", "VINFO a", str),
}


def replicas_differ(machine):
    primary, replica = primary_and_replica(machine)
    for client in primary, replica:  # otherwise VADD with CAS would need another start of the replica
        client.do("CONFIG SET appendonly no")
    different = []
    for name, (commands, question, part) in REPLICA_CASES.items():
        primary.do("FLUSHALL")
        replies = [primary.ask(command) for command in commands.split(", ")]
        if any(isinstance(reply, Error) for reply in replies):  # this version lacks the command
            continue
        primary.do("SET after 1")
        wait_for("the replica", lambda: primary.do("WAIT 1 100") == 1)
        if part(primary.do(question)) != part(replica.do(question)):
            different.append(name)
    return ", ".join(different)


def late_hpersist(machine):
    primary, replica = primary_and_replica(machine)
    replica.send("DEBUG SLEEP 1.5")
    time.sleep(0.1)  # until the replica sleeps
    primary.do("HSET b f x g y", "HPEXPIRE b 500 FIELDS 1 f", "HPERSIST b FIELDS 1 f")
    replica.reply()
    wait_for("the replica", lambda: primary.do("WAIT 1 100") == 1)
    differs = primary.do("HGET b f") != replica.do("HGET b f")
    return "the replica lacks the field" if differs else None


EXPERIMENTS = [vadd_update, vadd_cas, vector_rewrite, two_replies, replicas_differ, late_hpersist]
