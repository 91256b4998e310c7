"""Finds races in code that uses PostgreSQL, Redis, etcd or ZooKeeper.

Subclass Operations, Lock or Cache, and pass the class to hunt() in a test.
"""

from faultline._client import (
    Cache,
    CacheAside,
    Client,
    Cluster,
    Counter,
    Election,
    Lock,
    Operations,
    Refused,
    Store,
    Value,
    clock,
    observer,
    operation,
    recovery,
    serve,
)
from faultline._hunt import HuntError, hunt

__all__ = [
    "Cache",
    "CacheAside",
    "Client",
    "Cluster",
    "Counter",
    "Election",
    "HuntError",
    "Lock",
    "Operations",
    "Refused",
    "Store",
    "Value",
    "clock",
    "hunt",
    "observer",
    "operation",
    "recovery",
    "serve",
]
