"""A workload of your own: each key of the bundled store hands out numbered tickets."""

from __future__ import annotations

import json
from typing import Any
from urllib.request import urlopen

import faultline


class Tickets(faultline.Workload):
    by_key = True  # the keys do not affect each other
    final = ("last",)  # this operation only reads, and each node performs it at the end
    initial = 0

    def generate(self, random: faultline.Random) -> tuple[str, Any]:
        return random.choice([("take", random.randint(1, 3)), ("last", None)])

    def step(self, last: int, f: str, count: Any) -> tuple[int, int]:
        """The model returns the next state, and the right result."""
        if f == "take":
            last += count
        return last, last

    def connect(self, cluster: faultline.Cluster) -> None:
        self.url = "http://{}:{}/v1/".format(*cluster.address)

    def take(self, key: str, count: int) -> int:
        return self.ask("add", key=key, delta=count)

    def last(self, key: str) -> int:
        return self.ask("read", key=key, reads=self.cluster.options["reads"])

    def ask(self, path: str, **request: object) -> int:
        with urlopen(self.url + path, json.dumps(request).encode(), self.cluster.timeout) as answer:
            return int(json.load(answer)["value"] or 0)


faultline.serve(Tickets())
