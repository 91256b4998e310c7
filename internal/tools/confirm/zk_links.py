"""An ensemble of ZooKeeper whose servers reach each other through relays, which can be cut."""

import contextlib
import itertools
import socket
import threading

from machine import Machine, NotTested, free_ports, wait_for
from zk import ZooKeeper

QUORUM, ELECTION = 0, 1


class Relay:
    """Carries the connections of one server to one port of another."""

    def __init__(self, machine: Machine, port: int, target: int) -> None:
        self.port, self.target = port, target
        self.open = True
        self.drops = self.drops_replies = False
        # A server that connects for an election names its own address, and the other one may call that back.
        self.own_address = self.relayed_address = b""
        self.sockets: list[socket.socket] = []
        self.listener = machine.cleanup.enter_context(socket.create_server(("127.0.0.1", port)))
        machine.cleanup.callback(self.listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                self.connect(self.listener.accept()[0])

    def connect(self, client: socket.socket) -> None:
        server = None
        if self.open:
            # A follower would retry a leader that does not listen yet, but the relay has already accepted it.
            with contextlib.suppress(NotTested):
                server = wait_for("the port", lambda: socket.create_connection(("127.0.0.1", self.target)), seconds=2)
        if server is None:
            client.close()
            return
        self.sockets += [client, server]
        for direction in (client, server, False), (server, client, True):
            threading.Thread(target=self.copy, args=direction, daemon=True).start()

    def copy(self, source: socket.socket, sink: socket.socket, replies: bool) -> None:
        with contextlib.suppress(OSError):
            while (data := source.recv(65536)) and self.open:
                if not self.drops and not (replies and self.drops_replies):
                    sink.sendall(data.replace(self.own_address, self.relayed_address))
        hang_up(source, sink)

    def set_open(self, is_open: bool) -> None:
        """Opens or closes the relay. Connections that may have lost data end in any case."""
        self.open = is_open
        if self.drops or not is_open:
            hang_up(*self.sockets)
        self.drops = False


def hang_up(*connections: socket.socket) -> None:
    for connection in connections:
        with contextlib.suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)


class Ensemble:
    """Running servers with the numbers 1 to size."""

    def __init__(self, machine: Machine, size: int, settings: str = "") -> None:
        numbers = range(1, size + 1)
        links = list(itertools.product(numbers, numbers, (QUORUM, ELECTION)))
        # ports[a, b, kind] is where a reaches b. Each server listens where it would reach itself.
        ports = dict(zip(links, free_ports(len(links))))
        self.relays: dict[tuple[int, int, int], Relay] = {}
        for a, b, kind in links:
            if a != b:
                self.relays[a, b, kind] = Relay(machine, ports[a, b, kind], ports[b, b, kind])
        for a, b in itertools.permutations(numbers, 2):
            relay = self.relays[a, b, ELECTION]
            relay.own_address = b"127.0.0.1:%d" % ports[a, a, ELECTION]
            relay.relayed_address = b"127.0.0.1:%d" % ports[b, a, ELECTION]
        self.servers: dict[int, ZooKeeper] = {}
        for a in numbers:
            folder = machine.folder()
            (folder / "myid").write_text(str(a))
            peers = "".join(f"server.{b}=127.0.0.1:{ports[a, b, QUORUM]}:{ports[a, b, ELECTION]}\n" for b in numbers)
            self.servers[a] = ZooKeeper(machine, folder, f"{peers}fastleader.maxNotificationInterval=200\n{settings}")
        self.connect()
        for server in self.servers.values():
            server.start()

    def connect(self, *numbers: int, only_votes: bool = False) -> None:
        """Connects these servers with each other, and cuts all other links first."""
        wanted = {(a, b, ELECTION) for a, b in itertools.permutations(numbers, 2)}
        if not only_votes:
            wanted |= {(a, b, QUORUM) for a, b in itertools.permutations(numbers, 2)}
        for link in sorted(self.relays, key=lambda link: link in wanted):
            self.relays[link].set_open(link in wanted)

    def elect(self, *numbers: int) -> int:
        """Connects these servers, waits until they serve, and returns their leader."""
        self.connect(*numbers)

        def leader() -> int:
            modes = [self.servers[number].mode() for number in numbers]
            return numbers[modes.index("leader")] if all(modes) and "leader" in modes else 0

        return int(wait_for(f"a leader among {numbers}", leader, pause=0.1))

    def write_alone(self, leader: int, path: str) -> None:
        """Lets the leader log the creation of a znode, of which no other server learns."""
        client = self.servers[leader].client()
        client.socket.settimeout(1)
        for (a, b, _), relay in self.relays.items():
            relay.drops = leader in (a, b)
        with contextlib.suppress(TimeoutError):
            client.create(path)

    def holders(self, path: str) -> list[int]:
        """Returns the servers that have a znode. Each has applied a later write, so none is merely behind."""
        found = []
        for number, server in self.servers.items():
            client = server.client()
            client.create(f"{path}-asked-at-{number}")
            if client.get(path) is not None:
                found.append(number)
        return found
