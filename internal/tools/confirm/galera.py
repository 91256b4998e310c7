"""The defect of MariaDB with Galera, with MariaDB's own client."""

import random
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from machine import PATIENCE, NotTested, Server, free_ports, run, wait_for

ROWS = 5  # so few that transactions often conflict


class Node(Server):
    def __init__(self, machine, port, ports):
        self.prefix, self.data = machine.program, machine.folder() / "data"
        self.socket = self.data.parent / "socket"
        peers = ",".join(f"127.0.0.1:{peer}" for peer in ports)
        flags = (
            f"--no-defaults --user=nobody --basedir={self.prefix} --datadir={self.data} --socket={self.socket} "
            f"--bind-address=127.0.0.1 --port={free_ports(1)[0]} --binlog-format=ROW --innodb-autoinc-lock-mode=2 "
            f"--wsrep-on --wsrep-provider={self.prefix}/lib/libgalera_smm.so --wsrep-cluster-address=gcomm://{peers} "
            f"--wsrep-node-address=127.0.0.1:{port} --wsrep-sst-receive-address=127.0.0.1:{free_ports(1)[0]} "
            f"--wsrep-provider-options=gcache.size=16M;gmcast.listen_addr=tcp://127.0.0.1:{port}"
        )
        super().__init__(machine, [f"{self.prefix}/sbin/mariadbd", *flags.split()])

    def sql(self, script):
        """Returns the words of all results. It goes on after an error."""
        client = [f"{self.prefix}/bin/mariadb", "--no-defaults", "--force", "-N", "-u", "root", "-S", self.socket]
        result = subprocess.run(client, input=script, capture_output=True, text=True, timeout=PATIENCE, check=False)
        return result.stdout.split()

    def up(self, first=False):
        run("chown", "-R", "nobody", self.data.parent)  # as root, the state transfer would switch to this user
        self.start(flags=["--wsrep-new-cluster"] if first else [])
        wait_for("the node", lambda: "Synced" in self.sql("SHOW STATUS LIKE 'wsrep_local_state_comment';"), pause=0.3)


def start_cluster(machine):
    """The second node gets a copy of the first one's folder, so that it needs only the latest transactions."""
    ports = free_ports(2)
    first, second = (Node(machine, port, ports) for port in ports)
    install = f"{machine.program}/bin/mariadb-install-db"
    run(install, "--no-defaults", f"--basedir={machine.program}", f"--datadir={first.data}", "--force")
    first.up(first=True)
    first.sql("CREATE DATABASE d; CREATE TABLE d.t (k INT PRIMARY KEY, v INT);")
    first.stop(signal.SIGTERM)
    shutil.copytree(first.data, second.data)
    first.up(first=True)
    second.up()
    return first, second


def chained_transaction():
    """Its last query prints the number of errors of the commit, and whether a transaction is open."""
    locked, changed = random.sample(range(ROWS), 2)
    return (
        f"START TRANSACTION;\nSELECT 'locked' FROM d.t WHERE k = {locked} FOR UPDATE;\n"
        f"INSERT INTO d.t VALUES ({changed}, 1) ON DUPLICATE KEY UPDATE v = v + 1;\n"
        "SELECT CONCAT('before:', @@in_transaction);\nCOMMIT AND CHAIN;\n"
        "SELECT CONCAT('errors:', @@error_count, ',open:', @@in_transaction);\nROLLBACK;\n"
    )


def commit_and_chain(machine):
    sessions = start_cluster(machine) * 3
    scripts = ["".join(chained_transaction() for _ in range(200)) for _ in sessions]
    with ThreadPoolExecutor(len(sessions)) as pool:
        output = " ".join(" ".join(words) for words in pool.map(Node.sql, sessions, scripts))
    chained, unchained = (output.count(f"before:1 errors:0,open:{is_open}") for is_open in (1, 0))
    if chained == 0:
        raise NotTested("no commit has succeeded")
    return f"{unchained} of {chained + unchained} successful commits open no transaction" if unchained else None


EXPERIMENTS = [commit_and_chain]
