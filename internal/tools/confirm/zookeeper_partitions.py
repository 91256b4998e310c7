"""The defects of ZooKeeper that need nothing but partitions. Among equal servers, the highest number wins a vote."""

from __future__ import annotations

import time

from machine import Machine, NotTested, wait_for
from zk_links import QUORUM, Ensemble


def gap_in_log(machine: Machine, settings: str = "") -> str | None:
    ensemble = Ensemble(machine, 5, settings)
    ensemble.elect(3, 4, 5)
    ensemble.elect(1, 2, 3, 4, 5)
    ensemble.servers[1].client().create("/before")
    ensemble.write_alone(5, "/uncommitted")
    second = ensemble.elect(2, 3, 4)
    ensemble.servers[second].client().create("/acknowledged")
    ensemble.elect(2, 3, 4, 5)  # 5 gets a snapshot
    ensemble.servers[5].client().create("/after")
    if ensemble.elect(1, 2, 5) != 5:
        raise NotTested("server 5 has not won the last election")
    ensemble.elect(1, 2, 3, 4, 5)
    holders = ensemble.holders("/acknowledged")
    return f"only the servers {holders} have an acknowledged znode" if len(holders) < 5 else None


def gap_in_log_avoided(machine: Machine) -> str | None:
    """The same with the workaround, so it should never show."""
    return gap_in_log(machine, "snapshotSizeFactor=-1")


def snapshot_survives_trunc(machine: Machine) -> str | None:
    ensemble = Ensemble(machine, 3, "initLimit=10\nmaxSessionTimeout=30000")  # the end of a session is a write
    ensemble.elect(2, 3)
    ensemble.elect(1, 2, 3)
    first = ensemble.servers[3]
    first.client().create("/before")
    snapshots = first.log().count("Snapshot taken")
    ensemble.write_alone(3, "/uncommitted")
    ensemble.connect(2, 3, only_votes=True)
    wait_for("server 3 to win the vote", lambda: first.log().count("Snapshot taken") > snapshots)
    ensemble.elect(1, 2)  # without any write, or else 3 would get a snapshot
    ensemble.elect(1, 2, 3)
    holders = ensemble.holders("/uncommitted")
    if "Truncating log" not in first.log():
        raise NotTested("server 3 got no TRUNC; a session may have expired in the meantime")
    return f"only the servers {holders} have a znode that was never committed" if holders else None


def epoch_ahead(machine: Machine) -> str | None:
    ensemble = Ensemble(machine, 3, "initLimit=6")
    ensemble.elect(2, 3)
    ensemble.elect(1, 2, 3)
    first = ensemble.servers[3]
    first.client().create("/a")
    accepted = first.data / "acceptedEpoch"
    before = int(accepted.read_text())
    ensemble.connect()
    ensemble.relays[2, 3, QUORUM].drops_replies = True  # so 2 never learns the epochs that 3 proposes
    ensemble.connect(2, 3)
    wait_for("server 3 to propose two epochs", lambda: int(accepted.read_text()) >= before + 2)
    ensemble.elect(1, 2)
    ensemble.relays[2, 3, QUORUM].drops_replies = False
    ensemble.connect(1, 2, 3)
    first.stop()
    first.start()
    wait_for("server 3 to meet the leader", lambda: first.mode() or "less than accepted epoch" in first.log())
    time.sleep(10)
    return None if first.mode() else "server 3 keeps refusing the leader, even after a restart"


EXPERIMENTS = [gap_in_log, gap_in_log_avoided, snapshot_survives_trunc, epoch_ahead]
