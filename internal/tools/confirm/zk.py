"""A server of ZooKeeper, and a client that speaks its raw protocol."""

import struct

from machine import Connection, NotTested, Server, free_ports, run, wait_for

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, SYNC, CREATE_TTL = 1, 2, 3, 4, 5, 9, 21
NO_NODE = -101


def number(n):
    return struct.pack(">i", n)


def text(s):
    return number(len(s)) + s.encode()


OPEN_ACL = number(1) + number(31) + text("world") + text("anyone")


class Client(Connection):
    def __init__(self, port):
        super().__init__(port)
        self.calls = 0
        session_ms = 30_000
        self.exchange(struct.pack(">iqiq", 0, 0, session_ms, 0) + text("\0" * 16))

    def exchange(self, request):
        self.socket.sendall(number(len(request)) + request)
        return self.read(struct.unpack(">i", self.read(4))[0])

    def call(self, operation, path, rest=b""):
        """Returns the body of the reply, or None if the znode does not exist."""
        self.calls += 1
        reply = self.exchange(number(self.calls) + number(operation) + text(path) + rest)
        _, _, error = struct.unpack(">iqi", reply[:16])
        if error not in (0, NO_NODE):
            raise NotTested(f"operation {operation} on {path} has returned the error {error}")
        return None if error else reply[16:]

    def create(self, path, ttl_ms=0):
        request = text("0") + OPEN_ACL
        if ttl_ms:
            persistent_with_ttl = 5
            return self.call(CREATE_TTL, path, request + number(persistent_with_ttl) + struct.pack(">q", ttl_ms))
        return self.call(CREATE, path, request + number(0))

    def set(self, path, value):
        any_version = -1
        return self.call(SET_DATA, path, text(str(value)) + number(any_version)) is not None

    def get(self, path):
        reply = self.call(GET_DATA, path, b"\0")
        if reply is None:
            return None
        (length,) = struct.unpack(">i", reply[:4])
        return int(reply[4 : 4 + length])


class ZooKeeper(Server):
    def __init__(self, machine, folder, settings="", properties=()):
        (self.port,) = free_ports(1)
        self.data = folder / "version-2"
        config = machine.folder() / "zoo.cfg"
        config.write_text(
            f"dataDir={folder}\nclientPort={self.port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n"
            f"tickTime=500\ninitLimit=40\nsyncLimit=20\nmaxClientCnxns=0\n{settings}"
        )
        java = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", *properties]
        main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
        super().__init__(machine, [*java, "-cp", f"{machine.program}/*", main, config])

    def mode(self):
        """Returns leader, follower or standalone, or "" if the server does not serve yet."""
        connection = Connection(self.port, timeout=2)
        connection.socket.sendall(b"srvr")
        return connection.input.read().decode().partition("Mode: ")[2].partition("\n")[0]

    def client(self):
        wait_for("the server to serve", self.mode, pause=0.1)
        return Client(self.port)


def start_ensemble(machine, folder):
    """Returns three servers, the leader first."""
    ports = free_ports(6)
    peers = "".join(f"server.{i + 1}=127.0.0.1:{ports[i]}:{ports[i + 3]}\n" for i in range(3))
    servers = []
    for name in "123":
        (folder / name).mkdir()
        (folder / name / "myid").write_text(name)
        servers.append(ZooKeeper(machine, folder / name, peers))
    run("sync", "--file-system", folder)  # so that a power cut keeps myid
    for server in servers:
        server.start()
    wait_for("the ensemble", lambda: all(server.mode() for server in servers), pause=0.1)
    return sorted(servers, key=lambda server: server.mode() != "leader")
