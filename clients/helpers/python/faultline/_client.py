"""Connects your code to faultline's `--client`. It has no dependencies.

Subclass a kind of client, such as Operations, Lock, Register or Workload, and pass an instance to serve(). Its methods
may be async. An exception in an operation means that its outcome is unknown. Times are seconds. What the program prints
goes to standard error.
"""

from __future__ import annotations

import copy
import copyreg
import inspect
import json
import os
import queue
import random
import sys
import sysconfig
import threading
import time
import traceback
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from itertools import starmap
from numbers import Number
from types import BuiltinFunctionType, FrameType, FunctionType
from typing import Any, TypeVar, Union, overload

Value = Union[int, str, bytes, None]
"""A cached integer, also as text. None means that the key has no value."""


class Refused(Exception):
    """Raise this if an operation had no effect, and never will."""


class Store:
    """One server of the system."""

    def __init__(self, entry: dict[str, str]) -> None:
        self.url = entry["url"]
        self.address = _split(entry["address"])
        self.host, self.port = self.address


class Cluster:
    """The system under test."""

    def __init__(self, hello: dict[str, Any], lost: Callable[[], None]) -> None:
        self.url: str = hello.get("url", "")
        """The usual connection string."""
        self.address = _split(hello["address"])
        """The host and port of this program's node."""
        self.addresses = [_split(a) for a in hello.get("addresses") or []]
        self.stores = {name: Store(entry) for name, entry in (hello.get("stores") or {}).items()}
        """The servers by their names, such as "redis" and "postgres"."""
        self.sentinels = [_split(a) for a in hello.get("sentinels") or []]
        self.master: str = hello.get("master", "")
        """The primary's name at the sentinels."""
        self.ttl: float = hello.get("ttl", 0)
        """Use it for leases and session timeouts."""
        self.timeout: float = hello["timeout"]
        """The time limit of an operation."""
        self.options: dict[str, str] = hello.get("options") or {}
        self.workload: str = hello.get("workload", "")
        self.lost = lost
        """Call it from any thread as soon as the current lock may be lost."""


class Client(ABC):
    """What all kinds of clients have in common."""

    cluster: Cluster
    library = ""
    """The name and version of the library under test, for reports."""
    _loop: Any = None
    _workloads: tuple[str, ...] = ()

    @abstractmethod
    def connect(self, cluster: Cluster) -> Any:
        """Called once, before the first operation."""

    @abstractmethod
    def _describe(self) -> dict[str, Any]: ...

    @abstractmethod
    def _perform(self, f: str, key: str, value: Any) -> Any: ...

    def _finish(self, result: Any) -> Any:
        """Awaits the result of an async method. All of them share one event loop."""
        if not inspect.isawaitable(result):
            return result
        import asyncio  # it would slow the start of all other programs

        async def wait() -> Any:
            return await result

        if self._loop is None:
            self._loop = asyncio.new_event_loop()
            threading.Thread(target=self._loop.run_forever, daemon=True).start()
        return asyncio.run_coroutine_threadsafe(wait(), self._loop).result()


_Method = TypeVar("_Method", bound=Callable[..., Any])


@overload
def operation(method: _Method) -> _Method: ...


@overload
def operation(
    *, retried: bool = False, ordered: bool = False, at_least_once: bool = False
) -> Callable[[_Method], _Method]: ...


def operation(method: Any = None, *, retried: bool = False, ordered: bool = False, at_least_once: bool = False) -> Any:
    """Marks a method of Operations.

    With retried=True, its caller repeats it after an unknown outcome. With ordered=True, the order of the lists in
    its result matters. With at_least_once=True, it runs again and again, as the worker of a queue does.
    """
    return _marked(method, {"retried": retried, "ordered": ordered, "at_least_once": at_least_once})


@overload
def observer(method: _Method) -> _Method: ...


@overload
def observer(*, ordered: bool = False, final: bool = False) -> Callable[[_Method], _Method]: ...


def observer(method: Any = None, *, ordered: bool = False, final: bool = False) -> Any:
    """Marks an operation that shows the state. It is also called at the end of each run; with final=True, only then."""
    return _marked(method, {"observer": True, "ordered": ordered, "final": final})


def recovery(method: _Method) -> _Method:
    """Marks the method that does what your timers do after a fault, such as handing out the jobs of a dead worker."""
    _marked(method, {"recovery": True})
    return method


def clock(method: _Method) -> _Method:
    """Marks the method (key, seconds) that sets by how much this instance's own clock is ahead of the real one."""
    _marked(method, {"clock": True})
    return method


def _marked(method: Any, role: dict[str, bool]) -> Any:
    if method is None:
        return lambda later: _marked(later, role)
    method.__dict__["_faultline"] = role
    return method


class Operations(Client):
    """Any operations of an application. Faultline compares them with what they do one after the other.

    An operation takes the key, or the key and a small unique integer. It may be async, and may return anything that
    JSON can express. Three instances of the program run at once, so keep the state in the stores.
    """

    fixture: Any = None
    """What setup() has returned in this run, in whichever instance it was called."""
    ignored_data: Sequence[str] = ()
    """The tables and keys, such as "stats:*", that overlapping operations may leave unlike any serial order."""

    def setup(self, key: str) -> Any:
        """Override it to create the data with which each run begins."""
        raise NotImplementedError

    def invariant(self, key: str) -> Any:
        """Override it to check the state at the end of each run. It fails by returning False, or by an assert."""
        raise NotImplementedError

    def _describe(self) -> dict[str, Any]:
        roles: dict[str, dict[str, bool]] = {}
        for base in reversed(type(self).__mro__):
            methods = {name: m for name, m in vars(base).items() if inspect.isfunction(m)}
            roles.update({name: vars(m)["_faultline"] for name, m in methods.items() if "_faultline" in vars(m)})
        hooks: dict[str, str] = {
            hook: name for name, role in roles.items() for hook in ("recovery", "clock") if hook in role
        }
        return {
            **hooks,
            "ignored_data": [self.ignored_data] if isinstance(self.ignored_data, str) else list(self.ignored_data),
            "operations": [name for name in roles if name not in hooks.values()],
            "final": [name for name, role in roles.items() if role.get("final")],
            "at_least_once": [name for name, role in roles.items() if role.get("at_least_once")],
            "observers": [name for name, role in roles.items() if role.get("observer")],
            "retried": [name for name, role in roles.items() if role.get("retried")],
            "ordered": [name for name, role in roles.items() if role.get("ordered")],
            "setup": type(self).setup is not Operations.setup and "setup" not in roles,
            "invariant": type(self).invariant is not Operations.invariant and "invariant" not in roles,
        }

    def _perform(self, f: str, key: str, value: Any) -> Any:
        method = getattr(self, f)
        others = list(inspect.signature(method).parameters.values())[1:2]
        takes_value = any(p.default is p.empty or p.name == "value" for p in others)
        try:
            result = self._finish(method(key, value) if takes_value else method(key))
        except AssertionError as error:
            if f == "invariant":
                raise Refused(str(error)) from error
            raise
        if f == "invariant":
            return result is None or bool(result)
        return _jsonable(result, rows=f != "setup")


def _jsonable(value: Any, *, rows: bool = False) -> Any:
    """Converts what drivers and ORMs usually return. Other objects become text.

    With rows, a tuple becomes an object with its positions as names, so that the order of its columns is compared.
    """
    if value is None or isinstance(value, (bool, int, str)):
        return value
    if isinstance(value, float):
        return value if abs(value) < float("inf") else str(value)
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value).decode(errors="backslashreplace")
    if hasattr(value, "__dataclass_fields__"):
        return _jsonable({name: getattr(value, name) for name in value.__dataclass_fields__}, rows=rows)
    if isinstance(value, Mapping):
        return {str(_jsonable(name)): _jsonable(item, rows=rows) for name, item in value.items()}
    if isinstance(value, Iterable):
        items = [_jsonable(item, rows=rows) for item in value]
        if rows and len(items) > 1 and (isinstance(value, tuple) or hasattr(value, "_fields")):
            return dict(enumerate(items))
        return sorted(items, key=json.dumps) if isinstance(value, (set, frozenset)) else items
    return str(value)


class Lock(Client):
    """A lock, a semaphore or a read-write lock. The program holds at most one at a time."""

    promise = "exclusion"
    """Or "exclusion-within-lease", or "fenced-data", which needs token()."""
    renews = False
    """Whether the lease is renewed in the background. Otherwise a holder stops after ttl."""
    permits = 1
    """How many owners may hold the lock at once. More than 1 makes it a semaphore."""
    waits = False
    """Whether acquire() waits for at most self.wait, which is 0 unless the run has --opt acquire=wait."""
    wait = 0.0
    reentrant = False
    """Whether the holder may call acquire() again, with the same owner. Each call gets its release()."""
    _workloads = ("lock",)
    _holder: str | None = None
    _holder_shares = False

    @abstractmethod
    def acquire(self, key: str, owner: str) -> bool:
        """Returns False if the lock is taken. It may instead block, even without a time limit."""

    @abstractmethod
    def release(self, key: str, owner: str) -> object:
        """Called once after each successful acquire, even if the lock was lost."""

    def acquire_shared(self, key: str, owner: str) -> bool:
        """Override it for a read-write lock: this takes the read lock, and acquire() the write lock."""
        raise NotImplementedError

    def release_shared(self, key: str, owner: str) -> object:
        """Called once after each successful acquire_shared."""
        return self.release(key, owner)

    def held(self, key: str, owner: str) -> bool:
        """Override it if the library can say whether it still holds the lock. After False, the holder stops."""
        raise NotImplementedError

    def token(self) -> int | None:
        """Returns the fencing token of the lock that was just acquired."""
        return None

    def _describe(self) -> dict[str, Any]:
        first: dict[str, Any] = {"operations": ["acquire", "release"], "lock": self.promise, "renews": self.renews}
        if _overrides(self, "held"):
            first["operations"].append("held")
        if _overrides(self, "acquire_shared"):
            first["shared"] = True
        if self.permits != 1:
            first["permits"] = self.permits
        if self.waits is True:
            first["waits"] = True
        if self.reentrant is True:
            first["reentrant"] = True
        return first

    def _perform(self, f: str, key: str, value: Any) -> Any:
        owner = value["owner"]
        if f == "acquire":
            if self.waits is True:
                self.wait = value.get("wait", 0.0)
            shared = value.get("shared", False)
            acquire = self.acquire_shared if shared else self.acquire
            if not self._finish(acquire(key, owner)):
                raise Refused("the lock is taken")
            self._holder, self._holder_shares = owner, shared
            return self._finish(self.token())
        if f == "held":
            return owner == self._holder and bool(self._finish(self.held(key, owner)))
        if owner != self._holder:
            raise Refused("this owner does not hold the lock")
        if not value.get("nested"):
            self._holder = None
        release = self.release_shared if self._holder_shares else self.release
        self._finish(release(key, owner))
        return None


class Cache(Client):
    """A cache, for the workload cache, or for cache-aside with a store that faultline keeps."""

    expiry = "not-late"
    """When values expire: "not-late", "not-early", "exact", or "none" for no promise."""
    staleness = 0.0
    """For how long reads may still return a value that was replaced."""
    _workloads = ("cache",)

    @abstractmethod
    def get(self, key: str) -> Value:
        """Returns the key's value."""

    @abstractmethod
    def set(self, key: str, value: int, ttl: float) -> object:
        """With a ttl of 0, the value does not expire."""

    @abstractmethod
    def delete(self, key: str) -> object:
        """Removes the key, if it exists."""

    def _describe(self) -> dict[str, Any]:
        return {"operations": ["get", "set", "delete"], "expiry": self.expiry, "staleness": self.staleness}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        if f == "get":
            return _plain(self._finish(self.get(key)))
        if f == "set":
            self._finish(self.set(key, value["value"], value["ttl"]))
        else:
            self._finish(self.delete(key))
        return None


class CacheAside(Client):
    """A store behind a cache, with your own strategy, for the workload cache-aside."""

    staleness = 0.0
    """For how long reads may still return a value that was replaced."""
    _workloads = ("cache-aside",)

    @abstractmethod
    def read(self, key: str) -> Value:
        """Reads through the cache."""

    @abstractmethod
    def write(self, key: str, value: int) -> object:
        """Writes to the store, and updates or invalidates the cache."""

    @abstractmethod
    def load(self, key: str) -> Value:
        """Reads from the store alone."""

    def _describe(self) -> dict[str, Any]:
        return {"operations": ["read", "write", "load"], "staleness": self.staleness}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        if f == "write":
            self._finish(self.write(key, value))
            return None
        return _plain(self._finish(self.read(key) if f == "read" else self.load(key)))


class Counter(Client):
    """A counter, for the workload counter."""

    _workloads = ("counter",)

    @abstractmethod
    def increment(self, key: str, amount: int) -> object:
        """Adds the amount exactly once."""

    @abstractmethod
    def count(self, key: str) -> Value:
        """Returns the sum. None counts as 0."""

    def _describe(self) -> dict[str, Any]:
        return {"operations": ["increment", "count"]}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        if f == "count":
            return _plain(self._finish(self.count(key))) or 0
        self._finish(self.increment(key, value))
        return None


class Election(Client):
    """A leader election. The program has at most one candidate at a time."""

    _workloads = ("election",)

    @abstractmethod
    def campaign(self, key: str, candidate: str, wait: float) -> int | None:
        """Returns the candidate's term once it leads. After None, it is called again."""

    @abstractmethod
    def proclaim(self, key: str, candidate: str) -> bool:
        """Asks a server whether the candidate still leads."""

    @abstractmethod
    def resign(self, key: str, candidate: str) -> object:
        """Removes the candidate, whether it leads, waits or is gone."""

    @abstractmethod
    def candidates(self, key: str) -> dict[int, str]:
        """Returns all candidates by term, from a linearizable read."""

    def _describe(self) -> dict[str, Any]:
        return {"operations": ["campaign", "proclaim", "resign", "candidates"], "renews": True}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        if f == "campaign":
            return self._finish(self.campaign(key, value["candidate"], value["wait"]))
        if f == "proclaim":
            return self._finish(self.proclaim(key, value["candidate"]))
        if f == "candidates":
            return sorted(self._finish(self.candidates(key)).items())
        self._finish(self.resign(key, value["candidate"]))
        return None


class Register(Client):
    """Keys with one value each, for the workload register."""

    _workloads = ("register",)

    @abstractmethod
    def read(self, key: str) -> Value:
        """Returns the key's value."""

    @abstractmethod
    def write(self, key: str, value: int) -> object:
        """Replaces the key's value."""

    def cas(self, key: str, old: int, new: int) -> bool:
        """Override it if the store can compare and set. It returns False if the key has another value than old."""
        raise NotImplementedError

    def local_read(self, key: str) -> Value:
        """Override it if this node can answer from its own copy, so that faultline can compare the copies."""
        raise NotImplementedError

    def _describe(self) -> dict[str, Any]:
        optional = [name.replace("_", "-") for name in ("cas", "local_read") if _replaces(self, Register, name)]
        return {"operations": ["read", "write", *optional]}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        if f == "cas":
            return bool(self._finish(self.cas(key, *value)))
        if f == "write":
            self._finish(self.write(key, value))
            return None
        return _plain(self._finish(self.read(key) if f == "read" else self.local_read(key)))


class Set(Client):
    """Sets of integers, for the workload set. Override elements() or contains(), or both."""

    _workloads = ("set",)

    @abstractmethod
    def add(self, key: str, element: int) -> object:
        """Adds the element, if the set lacks it."""

    @abstractmethod
    def remove(self, key: str, element: int) -> object:
        """Removes the element, if the set has it."""

    def elements(self, key: str) -> Iterable[int | str | bytes]:
        """Returns all elements."""
        raise NotImplementedError

    def contains(self, key: str, element: int) -> bool:
        return element in map(int, self._finish(self.elements(key)))

    def _describe(self) -> dict[str, Any]:
        optional = ["elements"] if _replaces(self, Set, "elements") else []
        return {"operations": ["add", "remove", "contains", *optional]}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        if f == "elements":
            return [_plain(element) for element in self._finish(self.elements(key))]
        if f == "contains":
            return bool(self._finish(self.contains(key, value)))
        change = self.add if f == "add" else self.remove
        self._finish(change(key, value))
        return None


class Queue(Client):
    """Queues of integers, for the workload queue."""

    _workloads = ("queue",)

    @abstractmethod
    def enqueue(self, key: str, element: int) -> object:
        """Adds the element at the end."""

    @abstractmethod
    def dequeue(self, key: str) -> Value:
        """Removes and returns the oldest element, or None at once if there is none."""

    def _describe(self) -> dict[str, Any]:
        return {"operations": ["enqueue", "dequeue"]}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        if f == "dequeue":
            return _plain(self._finish(self.dequeue(key)))
        self._finish(self.enqueue(key, value))
        return None


class Transactions(Client):
    """Transactions on several keys. In the workload append, each key has a list; in rmw and long-fork, an integer."""

    isolation = "strict-serializable"
    _workloads = ("append", "rmw", "long-fork")

    @abstractmethod
    def transact(self, steps: list[tuple[str, str, Any]]) -> Iterable[Any]:
        """Performs steps like ("append", key, 7), ("w", key, 7) and ("r", key, None) in one transaction.

        It returns the results of the reads in their order, with None for a key that does not exist.
        """

    def _describe(self) -> dict[str, Any]:
        return {"operations": ["txn"], "isolation": self.isolation}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        results = _jsonable(self._finish(self.transact([tuple(step) for step in value])))
        reads = [step for step in value if step[0] == "r"]
        if len(results) != len(reads):
            raise ValueError(f"transact() has returned {len(results)} results for {len(reads)} reads")
        for i, step in enumerate(reads):
            step[2] = results[i]
        return value


class Bank(Client):
    """Accounts, for the workload bank. Each method is one transaction."""

    isolation = "strict-serializable"
    _workloads = ("bank",)

    @abstractmethod
    def open(self, balances: dict[str, int]) -> object:
        """Creates the accounts. It may be called again, and must not change accounts that exist."""

    @abstractmethod
    def transfer(self, source: str, target: str, amount: int) -> bool:
        """Moves money. It returns False if the source has less than the amount."""

    @abstractmethod
    def balances(self, accounts: list[str]) -> Mapping[str, Value]:
        """Returns the balance of each of these accounts that exists."""

    def _describe(self) -> dict[str, Any]:
        return {"operations": ["open", "transfer", "balances"], "isolation": self.isolation}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        if f == "balances":
            return _jsonable(self._finish(self.balances(value)))
        if f == "open":
            self._finish(self.open(value))
            return None
        moved = self._finish(self.transfer(value["from"], value["to"], value["amount"]))
        return None if moved is None else bool(moved)


class UniqueIds(Client):
    """A generator of ids, for the workload unique-ids."""

    _workloads = ("unique-ids",)

    @abstractmethod
    def generate(self, key: str) -> object:
        """Returns a new id."""

    def _describe(self) -> dict[str, Any]:
        return {"operations": ["generate"]}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        return _jsonable(self._finish(self.generate(key)))


class Random(random.Random):
    """The source of all choices of Workload.generate(), so that a seed gives the same operations again."""

    _used = 0

    def unique(self) -> int:
        """Returns a positive integer that no other operation of the run has."""
        self._used += 1
        return self._used


@dataclass(frozen=True)
class Op:
    """An operation of a history. Its type is "ok", "fail", or "info" if the outcome is unknown; end is then None."""

    index: int
    process: int
    node: str
    f: str
    key: str
    argument: Any
    type: str
    result: Any
    start: float
    end: float | None


@dataclass(frozen=True)
class Anomaly:
    """What Workload.check() has found: a name such as "lost-write", a sentence, and the operations that show it."""

    name: str
    explain: str
    ops: Sequence[Op]


class Workload(Client):
    """Your own operations, for the workload custom.

    An operation is a method that takes the key, or the key and the argument. Arguments and results are what JSON can
    express. Define one of two methods, which judge the history:

    - step(state, f, argument) is a sequential model. It returns the next state, and the right result. With a fourth
      parameter, it also gets the store's result, which is None if the outcome is unknown. A fifth parameter, known,
      tells that from a result that is None.
    - check(history) gets a list of Op, and returns or yields each Anomaly.

    To check a recorded history, that method is all you need.
    """

    by_key = False
    """Whether the operations on different keys never affect each other. Otherwise a run has only one key."""
    reads: Sequence[str] = ()
    """The operations that change nothing."""
    final: Sequence[str] = ()
    """The reads that each node performs on each key at the end."""
    initial: Any = None
    """The model's first state."""
    _workloads = ("custom",)

    def connect(self, cluster: Cluster) -> Any:
        """Called once, before the first operation."""

    def generate(self, random: Random) -> tuple[str, Any]:
        """Returns the name and the argument of an operation. It runs in an instance that has not connected."""
        raise NotImplementedError("a run needs the method generate")

    def _describe(self) -> dict[str, Any]:
        if hasattr(self, "step") == hasattr(self, "check"):
            sys.exit(f"{type(self).__name__} needs either the method step or the method check")
        self._judge = _Judge(self)
        reads, final = ([names] if isinstance(names, str) else list(names) for names in (self.reads, self.final))
        check = "model" if hasattr(self, "step") else "history"
        custom = {"check": check, "by_key": bool(self.by_key), "reads": reads, "final": final}
        return {"operations": [], "custom": {**custom, "initial": 0, "numbered": True}}

    def _perform(self, f: str, key: str, value: Any) -> Any:
        if f.startswith("("):
            return self._judge.answer(f, value)
        method = getattr(self, f.replace("-", "_"))
        takes_argument = len(inspect.signature(method).parameters) > 1
        return _exact(self._finish(method(key, value) if takes_argument else method(key)))


def _exact(value: Any, recorded: Any = None, *, of_model: bool = False) -> Any:
    """Is like _jsonable, but refuses what it would lose.

    For the result of a model, it gets what the store has returned. Faultline then ignores the order of a set.
    """
    if value is None or isinstance(value, (int, str, float, bytes, bytearray, memoryview)):
        return _jsonable(value)
    # A run records these two as text, but a file from elsewhere has their values.
    if isinstance(value, Enum) and of_model and recorded != str(value):
        return _exact(value.value, recorded, of_model=True)
    if isinstance(value, Number) and type(recorded) in (int, float):
        return _plain_number(value)
    if hasattr(value, "__dataclass_fields__"):
        value = {name: getattr(value, name) for name in value.__dataclass_fields__}
    if isinstance(value, Mapping):
        named = {str(_jsonable(name)): item for name, item in value.items()}
        if len(named) < len(value):
            raise TypeError(f"JSON cannot tell the keys of {value!r:.80} apart")
        return {name: _exact(item, _part(recorded, name), of_model=of_model) for name, item in named.items()}
    if isinstance(value, (set, frozenset)):
        items = sorted((_exact(item, _like(item, recorded), of_model=of_model) for item in value), key=json.dumps)
        return {"(set)": items} if of_model else items
    if isinstance(value, Iterable):
        return [_exact(item, _part(recorded, i), of_model=of_model) for i, item in enumerate(value)]
    if str(value) == object.__repr__(value):
        raise TypeError(f"JSON cannot express a {type(value).__name__}; use a dataclass or a dict")
    return str(value)


def _part(recorded: Any, name: Any) -> Any:
    """Returns a field or an element of a recorded value, or None."""
    if isinstance(recorded, dict):
        return recorded.get(name)
    is_element = isinstance(recorded, list) and isinstance(name, int) and name < len(recorded)
    return recorded[name] if is_element else None


def _like(element: Any, recorded: Any) -> Any:
    """Returns a recorded element that has the form in which to compare an element of a set."""
    is_listed = isinstance(element, Enum) and isinstance(recorded, list) and str(element) in recorded
    return str(element) if is_listed else _part(recorded, 0)


def _plain_number(value: Any) -> int | float:
    """Converts a number such as a Decimal."""
    if value == int(value):
        return int(value)
    if type(value)(repr(float(value))) != value:
        raise ValueError(f"a recorded number cannot have all digits of {value!r:.80}; round it as the store does")
    return float(value)


_CONTAINERS = frozenset({list, dict})
"""The types in JSON whose values can change."""

_Call = tuple[Sequence[Any], Any, bool, str]
"""An operation as a model gets it: the parameters of a step, the result, whether that is known, and a text.

If the parameters can change, the text has them as JSON, and each step needs its own copy. An object of a class would
take longer to create than most steps.
"""


class _Judge:
    """Answers the calls for which a Workload needs no store."""

    _SLICE = 1.0
    """The seconds after which it answers the steps so far, so that faultline's time limit applies to a single step."""
    _COMPARED = frozenset({type(None), bool, int, str})
    """The types of the results that it compares itself. Faultline compares all others."""

    def __init__(self, workload: Any) -> None:
        self._workload = workload
        self._history: list[Op] = []
        self._calls: list[_Call] = []
        if hasattr(workload, "step"):
            self._states = _States(workload.initial)
            self._arity = _arity(workload.step)

    def answer(self, f: str, value: Any) -> Any:
        try:
            return getattr(self, "_" + f.strip("()"))(value)
        except Refused:
            raise
        except Exception as error:
            raise Refused(_located(error)) from error

    def _draw(self, asked: dict[str, int]) -> dict[str, Any]:
        source = Random(asked["seed"])
        source._used = asked["unique"]
        drawn = [self._workload.generate(source) for _ in range(asked["count"])]
        pairs = [(op, None) if isinstance(op, str) else op for op in drawn]
        return {"operations": [_exact(pair) for pair in pairs], "unique": source._used}

    def _record(self, ops: list[dict[str, Any]]) -> None:
        self._history += [Op(**fields) for fields in ops]

    def _check(self, _: None) -> list[dict[str, Any]]:
        found = self._workload._finish(self._workload.check(list(self._history)))
        if found is None:
            return []
        if isinstance(found, (str, Mapping)) or not isinstance(found, Iterable):
            raise Refused(f"check has returned {found!r:.80}; expected a list of anomalies")
        anomalies = list(found)
        for anomaly in anomalies:
            if not hasattr(anomaly, "ops"):
                raise Refused(f"check has found {anomaly!r:.80}; expected a list of anomalies")
        return [{"name": a.name, "explain": a.explain, "ops": [op.index for op in a.ops]} for a in anomalies]

    def _describe(self, numbers: list[int]) -> list[str]:
        return [_spelled(self._states.all[number])[:1000] for number in numbers]

    def _call(self, f: str, argument: Any, *recorded: Any) -> _Call:
        known = bool(recorded)
        result = recorded[0] if known else None
        parameters = (f, argument, result, known)[: self._arity]
        can_change = type(argument) in _CONTAINERS or type(result) in _CONTAINERS
        return parameters, result, known, json.dumps(parameters) if can_change else ""

    def _step(self, questions: list[list[Any]]) -> list[tuple[int, Any]]:
        answers = []
        for number, *parts in questions:
            parameters, result, _, text = self._call(*parts)
            after, right = self._apply(number, parameters, text)
            answers.append((self._states.number(after), _exact(right, result, of_model=True)))
        return answers

    def _steps(self, batch: dict[str, Any]) -> dict[str, Any]:
        calls, compared, apply, number_of = self._calls, self._COMPARED, self._apply, self._states.number
        calls[batch["first"] :] = starmap(self._call, batch["operations"])
        self._states.bytes = 0
        following: list[int] = []
        results = {}
        end = time.monotonic() + self._SLICE
        for number, index in zip(batch["steps"][::2], batch["steps"][1::2]):
            parameters, result, known, text = calls[index]
            after, right = apply(number, parameters, text)
            if not known:
                following.append(number_of(after))
            elif type(right) is type(result) and type(right) in compared:
                following.append(number_of(after) if right == result else -1)
            else:
                results[len(following)] = _exact(right, result, of_model=True)
                following.append(number_of(after))
            if time.monotonic() > end:
                break
        return {"next": following, "results": results, "bytes": self._states.bytes}

    def _apply(self, number: int, parameters: Sequence[Any], text: str) -> Sequence[Any]:
        """Returns the next state, and the right result."""
        try:
            answer = self._workload.step(self._states.copy(number), *(json.loads(text) if text else parameters))
            if type(answer) is tuple and len(answer) == 2:
                return answer
            answer = self._workload._finish(answer)
            if not isinstance(answer, (tuple, list)) or len(answer) != 2:
                raise TypeError(f"step has returned {answer!r:.80}; expected the next state and the result")
        except Exception as error:
            state = _spelled(self._states.all[number])
            f, argument = parameters[:2]
            raise Refused(f"step({state:.200}, {f!r}, {argument!r:.200}): {_located(error)}") from error
        return answer


def _arity(step: Callable[..., Any]) -> int:
    """Returns how many of the parameters f, argument, result and known a model wants."""
    further = list(inspect.signature(step).parameters.values())[3:]
    if len(further) < 2:
        return 2 + len(further)
    last = further[1]
    wants_known = last.kind is last.POSITIONAL_OR_KEYWORD and (last.name == "known" or last.default is last.empty)
    return 4 if wants_known else 3


class _States:
    """Numbers the states of a model. Two states get one number only if a step cannot tell them apart."""

    _OVERHEAD = 150
    """About the bytes that the tables need for a state."""

    def __init__(self, initial: Any) -> None:
        self.all: list[Any] = []
        self.bytes = 0
        self._numbers: dict[Any, int] = {}
        self._copiers: list[Callable[[Any], Any] | None] = []
        self.number(initial)

    def number(self, state: Any) -> int:
        identity, parts = state, None
        if type(state) not in _ATOMS:
            parts = _Parts()
            identity = parts.identity(state)
        number = self._numbers.setdefault(identity, len(self.all))
        if number == len(self.all):
            self.all.append(state)
            self._copiers.append(parts.copier(state) if parts else None)
            self.bytes += self._OVERHEAD + (parts.bytes if parts else sys.getsizeof(state))
        return number

    def copy(self, number: int) -> Any:
        """Returns a state that a step may change."""
        copier = self._copiers[number]
        return copier(self.all[number]) if copier else self.all[number]


_ATOMS = frozenset({type(None), int, str, bytes})
"""The types whose values behave alike if they are equal. That excludes bool and float, since True == 1.0 == 1."""


class _Parts:
    """Looks at all parts of one state."""

    def __init__(self) -> None:
        self.bytes = 0
        self._changeable: dict[int, tuple[int, Any]] = {}  # keeps each part alive, so that its id stays unique

    def copier(self, state: Any) -> Callable[[Any], Any] | None:
        """Returns the fastest function that copies the state, or None if nothing in it can change."""
        if not self._changeable:
            return None
        is_flat = len(self._changeable) == 1 and type(state) in (list, dict, set)
        return copy.copy if is_flat else copy.deepcopy

    def identity(self, value: Any) -> Any:
        """Returns a hashable value with the types, the contents and their order, and with the parts that are shared."""
        kind = type(value)
        if kind in _ATOMS:
            return value
        if kind in (bool, float):
            return kind, repr(value)
        if kind is object or isinstance(value, (type, Enum, FunctionType, BuiltinFunctionType)):
            return kind, id(value)
        self.bytes += 2 * sys.getsizeof(value)  # for the value and its identity
        if id(value) in self._changeable:
            return "shared", self._changeable[id(value)][0]
        if not _is_frozen(value):
            self._changeable[id(value)] = len(self._changeable), value
        if kind in (tuple, list):
            return kind, self._each(value)
        if kind is dict:
            return kind, self._each(value), self._each(value.values())
        if kind in (set, frozenset):
            before = len(self._changeable)
            elements = self._each(value)
            is_plain = len(self._changeable) == before and len(set(elements)) == len(elements)
            return kind, frozenset(elements) if is_plain else elements
        return kind, self._each(self._recipe(value))

    def _each(self, values: Iterable[Any]) -> tuple[Any, ...]:
        return tuple(values) if _ATOMS.issuperset(map(type, values)) else tuple(map(self.identity, values))

    @staticmethod
    def _recipe(value: Any) -> list[Any]:
        """Returns all from which copy.deepcopy would build the value."""
        try:
            recipe = copyreg.dispatch_table.get(type(value), lambda v: v.__reduce_ex__(4))(value)
        except TypeError as error:
            raise TypeError(f"a state cannot contain a {type(value).__name__}, since that has no copy") from error
        if isinstance(recipe, str):  # the name of a constant
            return [recipe]
        if _is_frozen(value) and hasattr(value, "__dict__"):  # its dictionary cannot change either
            return [*recipe[1], *sorted(vars(value).items())]
        maker = getattr(recipe[0], "__qualname__", "")
        return [maker, *(tuple(part) if isinstance(part, Iterator) else part for part in recipe[1:])]


def _is_frozen(value: Any) -> bool:
    if isinstance(value, (tuple, frozenset)):
        return not hasattr(value, "__dict__")
    return bool(getattr(getattr(value, "__dataclass_params__", None), "frozen", False))


def _spelled(value: Any) -> str:
    """Is like repr(), but sorts sets, and shows the fields of any object."""
    if isinstance(value, (set, frozenset)):
        return "{" + ", ".join(sorted(map(_spelled, value))) + "}" if value else "set()"
    if type(value) is dict:
        return "{" + ", ".join(f"{_spelled(name)}: {_spelled(item)}" for name, item in value.items()) + "}"
    if type(value) in (list, tuple):
        return ("[{}]" if type(value) is list else "({})").format(", ".join(map(_spelled, value)))
    if hasattr(value, "__dict__") and not isinstance(value, (Iterable, type)) and "_value_" not in vars(value):
        return type(value).__name__ + _spelled(vars(value))
    return repr(value)


def _located(error: Exception) -> str:
    """Returns an error with the line that has raised it."""
    frame = traceback.extract_tb(error.__traceback__)[-1]
    if frame.filename == __file__:
        return repr(error)
    return f"{os.path.basename(frame.filename)}:{frame.lineno}: {error!r}"


def serve(client: Client, *others: Client) -> None:
    """Performs faultline's operations until it closes standard input, with the client that has the run's workload."""
    out = _Output()
    # A forked child closes sys.stdin, and would hang if a thread of its parent was reading that.
    lines = os.fdopen(os.dup(0), encoding="utf-8")
    first = lines.readline()
    if not first:
        sys.exit("start this program with: faultline run --client")
    hello = json.loads(first)
    client = next((c for c in (client, *others) if hello.get("workload") in c._workloads), client)
    library = client.library if isinstance(client.library, str) else ""
    real_threads = "gevent" not in sys.modules and "eventlet" not in sys.modules
    out.send({**client._describe(), "library": library, "keep": True, "connects": True, "stacks": real_threads})
    client.cluster = Cluster(hello, out.lost)
    if not (hello.get("probe") and isinstance(client, Workload)):
        client._finish(client.connect(client.cluster))
        out.send({"ready": True})
    for request in _Tracer(client, out).operations(map(json.loads, lines)):
        f, value = request["f"], request["value"]
        if isinstance(client, Operations):
            client.fixture = request.get("fixture")
        elif isinstance(client, Lock) and f in ("acquire", "release") and not value.get("nested"):
            out.begin(value["owner"] if f == "acquire" else None)
        try:
            answer = {"type": "ok", "value": client._perform(f, request.get("key", ""), value)}
        except Refused as error:
            answer = {"type": "fail", "error": str(error)}
        except Exception as error:
            answer = {"type": "info", "error": repr(error)}
            if isinstance(client, Operations):
                traceback.print_exc()
        out.answer({"id": request["id"], **answer})


class _Output:
    """Owns standard output. It reports the loss of a lock once, and only after its grant."""

    def __init__(self) -> None:
        self._file = os.fdopen(os.dup(1), "w", encoding="utf-8")
        self._file.write("\n")  # the program may have printed half a line
        os.dup2(2, 1)
        sys.stdout = sys.stderr
        self._mutex = threading.RLock()
        self._owner: str | None = None
        self._acquiring = self._lost = False

    def send(self, message: dict[str, Any]) -> None:
        with self._mutex:
            print(json.dumps(message), file=self._file, flush=True)

    def begin(self, owner: str | None) -> None:
        with self._mutex:
            self._owner, self._acquiring, self._lost = owner, owner is not None, False

    def answer(self, message: dict[str, Any]) -> None:
        with self._mutex:
            self.send(message)
            if self._acquiring and message["type"] != "ok":
                self._owner = None
            self._acquiring = False
            if self._lost:
                self.lost()

    def lost(self) -> None:
        with self._mutex:
            self._lost = True
            if self._owner is not None and not self._acquiring:
                self.send({"lost": self._owner})
                self._owner = None


class _Tracer:
    """Tells faultline at which lines of your code an operation waits for a store."""

    def __init__(self, client: Client, out: _Output) -> None:
        self._client = client
        self._out = out
        self._thread = threading.get_ident()
        self._older_tasks: set[Any] = set()

    def operations(self, requests: Iterator[dict[str, Any]]) -> Iterator[dict[str, Any]]:
        """From the first operation with "trace" on, a thread reads the requests, and answers those for a stack."""
        later: queue.SimpleQueue[dict[str, Any]] = queue.SimpleQueue()
        for request in requests:
            if request.get("trace"):
                later.put(request)
                break
            yield request
        threading.Thread(target=self._read, args=(requests, later), daemon=True).start()
        while request := later.get():
            self._older_tasks = self._tasks()
            yield request

    def _read(self, requests: Iterator[dict[str, Any]], later: queue.SimpleQueue[dict[str, Any]]) -> None:
        try:
            for request in requests:
                if "stack" in request:
                    frames = [{"file": f.f_code.co_filename, "line": f.f_lineno} for f in self._stack()]
                    self._out.send({"stack": request["stack"], "frames": frames})
                else:
                    later.put(request)
        finally:
            later.put({})

    def _tasks(self) -> set[Any]:
        loop = self._client._loop
        return set(sys.modules["asyncio"].all_tasks(loop)) if loop else set()

    def _stack(self) -> list[FrameType]:
        threads = {thread: _callers(frame) for thread, frame in sys._current_frames().items()}
        operation = threads.pop(self._thread)
        alone = not any(_is_own(frame) for stack in threads.values() for frame in stack)
        if alone and operation and _is_own(operation[0]):  # a driver in C has no frames
            return [frame for frame in operation if _is_own(frame)]
        stacks = [operation, *map(_awaiters, self._tasks() - self._older_tasks)]
        waiting = [own for own in map(_callers_of_driver, stacks) if own]
        return waiting[0] if len(waiting) == 1 else []


def _callers(frame: FrameType | None) -> list[FrameType]:
    """Returns the frames of a thread up to this helper, the innermost first."""
    frames = []
    while frame and frame.f_globals is not globals():
        frames.append(frame)
        frame = frame.f_back
    return frames


def _awaiters(task: Any) -> list[FrameType]:
    """Returns the frames of a suspended task, the innermost first."""
    frames: list[FrameType] = []
    coroutine = task.get_coro()
    while frame := getattr(coroutine, "cr_frame", None):
        frames.insert(0, frame)
        coroutine = coroutine.cr_await
    return frames


def _callers_of_driver(stack: list[FrameType]) -> list[FrameType]:
    """Returns your frames, unless they wait for something else, such as a timer or another thread."""
    own = [frame for frame in stack if _is_own(frame)]
    called = stack[: stack.index(own[0])] if own else []
    return own if any(map(_is_driver, called)) else []


def _is_driver(frame: FrameType) -> bool:
    installed = {"site-packages", "dist-packages"}.intersection(frame.f_code.co_filename.split(os.sep))
    return bool(installed) or frame.f_globals.get("__name__") in ("socket", "asyncio.streams")


def _is_own(frame: FrameType) -> bool:
    standard = frame.f_code.co_filename.startswith(("<", sysconfig.get_path("stdlib")))
    return not standard and not _is_driver(frame) and frame.f_globals is not globals()


def _overrides(lock: Lock, name: str) -> bool:
    """Whether the lock has its own method name(key, owner). It may use the name for something else."""
    method = getattr(type(lock), name)
    try:
        inspect.signature(method).bind(lock, "key", "owner")
    except (TypeError, ValueError):
        return False
    return method is not getattr(Lock, name)


def _replaces(client: Client, base: type, name: str) -> bool:
    return getattr(type(client), name) is not getattr(base, name)


def _split(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host.strip("[]"), int(port)


def _plain(value: Value) -> int | str | None:
    return value.decode(errors="replace") if isinstance(value, bytes) else value
