"""The models of conformance_test.go. The argument names one."""

from __future__ import annotations

import itertools
import sys
from collections.abc import Iterator
from decimal import Decimal
from enum import Enum
from fractions import Fraction
from typing import Any

import faultline

Step = tuple[Any, Any]
MANY_ANOMALIES = 20_000


class Swap(faultline.Workload):
    def step(self, held: Any, f: str, value: Any) -> Step:
        assert f == "swapIt"
        return value, held


class Successor(faultline.Workload):
    def step(self, state: None, f: str, n: int) -> Step:
        return state, n + 1


class Rising(faultline.Workload):
    initial = 0

    def step(self, top: int, f: str, argument: None, got: int | None, known: bool) -> Step:
        if not known:
            return top, None
        return (got, got) if got is not None and got > top else (top, "a higher number")


class Recent(faultline.Workload):
    def __init__(self) -> None:
        self.initial = {}

    def step(self, used: dict[str, bool], f: str, name: str) -> Step:
        if f == "oldest":
            return used, next(iter(used))
        used.pop(name, None)
        used[name] = True
        return used, None


class Cards:
    __slots__ = ("cards",)

    def __init__(self) -> None:
        self.cards: list[int] = []

    def __repr__(self) -> str:
        return f"a pile of {len(self.cards)}"


class Pile(faultline.Workload):
    initial = Cards()

    def step(self, pile: Cards, f: str, card: int) -> Step:
        if f == "draw":
            return pile, pile.cards.pop()
        pile.cards.append(card)
        return pile, None


class Seats(faultline.Workload):
    initial = (0, 1)

    def step(self, seats: tuple[int, int], f: str, argument: None) -> Step:
        sold, room = seats
        return (sold + 1, room), sold < room


class Room(faultline.Workload):
    initial = frozenset[int]()

    def step(self, room: frozenset[int], f: str, guest: int) -> Step:
        return (room | {guest}, None) if f == "enter" else (room, room)


class Line(faultline.Workload):
    final, initial = ("serve",), ()

    def step(self, line: tuple[str, ...], f: str, name: str) -> Step:
        return ((*line, name), None) if f == "join" else (line[1:], line[0] if line else None)


class Twins(faultline.Workload):
    def step(self, lists: Any, f: str, argument: None) -> Step:
        if f == "push":
            lists[0].append(0)
            return lists, len(lists[1])
        first: list[int] = []
        return (first, first if f == "join" else []), None


class Word(Enum):
    OK = "ok"


class Natural(faultline.Workload):
    def step(self, state: None, f: str, argument: None) -> Step:
        return state, {"list": range(5, 6), "number": Decimal("0.1") + Decimal("0.2"), "word": Word.OK}


class Slips(faultline.Workload):
    counter = itertools.count(1)

    def step(self, state: None, f: str, argument: None) -> Any:
        if f == "raise":
            raise ValueError("out of tickets")
        if f == "third":
            return state, Fraction(1, 3)
        return {"opaque": (state, object()), "count": (state, next(self.counter)), "bare": "ab"}[f]


class Async(faultline.Workload):
    initial = 0

    async def step(self, n: int, f: str, argument: None) -> Step:
        return n + 1, n


class Unique(faultline.Workload):
    def check(self, history: list[faultline.Op]) -> Iterator[faultline.Anomaly]:
        a, b = history
        if a.result == b.result or a.argument == 4:
            for i in range(MANY_ANOMALIES):
                yield faultline.Anomaly("same-id", f"copy {i} of {a.result}", history)


class SaysFalse(faultline.Workload):
    def check(self, history: list[faultline.Op]) -> bool:
        return False


models = {model.__name__.lower(): model for model in faultline.Workload.__subclasses__()}
faultline.serve({**models, "false": SaysFalse}[sys.argv[1]]())
