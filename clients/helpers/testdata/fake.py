"""In-memory clients for the test of the helpers. The key of an acquire says how it ends."""

from __future__ import annotations

import sys

import faultline


class Lock(faultline.Lock):
    promise, renews, permits = "fenced-data", True, 2
    held = False  # type: ignore[assignment]  # a program may use the name for something else

    def connect(self, cluster: faultline.Cluster) -> None:
        print("noise")
        assert (cluster.url, cluster.ttl, cluster.sentinels) == ('a"\u00e9<', 1.5, [("n1", 26379)])

    async def acquire(self, key: str, owner: str) -> bool:  # type: ignore[override]
        if key.startswith("lost"):
            self.cluster.lost()
            self.cluster.lost()
        if key == "error":
            raise OSError("broken\n\u00e9")
        return not key.endswith("taken")

    def release(self, key: str, owner: str) -> None:
        self.cluster.lost()
        if key == "error":
            raise OSError("broken")

    def token(self) -> int:
        return 2**53 + 1


class Memory:
    def connect(self, cluster: faultline.Cluster) -> None:
        self.values: dict[str, bytes] = {}


class ReadWrite(Memory, faultline.Lock):
    waits, library = True, "fake"

    def acquire(self, key: str, owner: str) -> bool:
        return True

    def release(self, key: str, owner: str) -> None:
        pass

    def acquire_shared(self, key: str, owner: str) -> bool:
        return self.wait == 0.5

    def release_shared(self, key: str, owner: str) -> None:
        raise OSError("reader")

    def held(self, key: str, owner: str) -> bool:
        self.cluster.lost()
        return True


class Reentrant(Memory, faultline.Lock):
    reentrant = True

    def acquire(self, key: str, owner: str) -> bool:
        return True

    def release(self, key: str, owner: str) -> None:
        self.cluster.lost()


class Counter(Memory, faultline.Counter):
    sum: int | None = None

    def increment(self, key: str, amount: int) -> None:
        self.sum = amount

    def count(self, key: str) -> faultline.Value:
        return self.sum


class Cache(Memory, faultline.Cache):
    staleness = 0.5

    def get(self, key: str) -> faultline.Value:
        return self.values.get(key)

    def set(self, key: str, value: int, ttl: float) -> None:
        self.values[key] = b"%d%d" % (value, ttl * 1000)

    def delete(self, key: str) -> None:
        del self.values[key]


class CacheAside(Memory, faultline.CacheAside):
    staleness = 1.5

    def read(self, key: str) -> faultline.Value:
        return self.values.get(key)

    def write(self, key: str, value: int) -> None:
        self.values[key] = b"%d" % value

    def load(self, key: str) -> faultline.Value:
        return "1"


class Election(Memory, faultline.Election):
    def campaign(self, key: str, candidate: str, wait: float) -> int | None:
        return int(wait * 1000) or None

    def proclaim(self, key: str, candidate: str) -> bool:
        return candidate == "a"

    def resign(self, key: str, candidate: str) -> None:
        raise faultline.Refused(candidate)

    def candidates(self, key: str) -> dict[int, str]:
        return {7: "b", 3: "a"}


class Operations(Memory, faultline.Operations):
    def setup(self, key: str) -> bytes:
        return self.cluster.stores["redis"].url.encode()

    @faultline.operation
    async def acquire(self, key: str) -> bool:
        return False

    @faultline.operation(retried=True)
    def pay(self, key: str) -> None:
        raise faultline.Refused("busy")

    @faultline.observer(ordered=True)
    def show(self, key: str, value: int) -> object:
        return {"fixture": self.fixture, b"values": {value}}

    def invariant(self, key: str) -> bool:
        return False


clients = {
    "operations": Operations(),
    "lock": Lock(),
    "read-write": ReadWrite(),
    "reentrant": Reentrant(),
    "counter": Counter(),
    "cache": Cache(),
    "cache-aside": CacheAside(),
    "election": Election(),
}
faultline.serve(clients[sys.argv[1]])
