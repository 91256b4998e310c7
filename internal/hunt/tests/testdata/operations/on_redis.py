"""Applications on Redis. The first argument names one. It is correct unless the second argument plants a bug."""

import json
import random
import sys
import time
import uuid

import faultline
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

KIND, BUG = [*sys.argv, ""][1:3]


class Application(faultline.Operations):
    def connect(self, cluster):
        retries = Retry(NoBackoff(), 1 if BUG == "driver-retries" else 0)
        address = cluster.stores["redis"].address
        self.redis = redis.Redis(*address, db=1, socket_timeout=5, retry=retries, decode_responses=True)


class Sessions(Application):
    """With `revived`, a request saves its session after a logout has deleted it."""

    @faultline.operation
    def login(self, key):
        return self.redis.set(key, "user", ex=600)

    @faultline.operation
    def visit(self, key):
        if BUG != "revived":
            return self.redis.getex(key, ex=600)
        user = self.redis.get(key)
        if user:
            self.redis.set(key, user, ex=600)
        return user

    @faultline.operation
    def logout(self, key):
        self.redis.delete(key)

    @faultline.observer
    def whoami(self, key):
        return self.redis.get(key)


class Limiter(Application):
    """A rate limiter with a fixed window."""

    MOST, WINDOW = 10, 3600
    COUNT = "local n = redis.call('incr', KEYS[1]) if n == 1 then redis.call('expire', KEYS[1], ARGV[1]) end return n"

    @faultline.operation
    def allow(self, key):
        if BUG == "get-set":
            used = int(self.redis.get(key) or 0)
            return used < self.MOST and self.redis.set(key, used + 1, ex=self.WINDOW)
        if BUG == "check-then-count":  # it loses no count, and goes wrong only at the limit
            return int(self.redis.get(key) or 0) < self.MOST and self.redis.eval(self.COUNT, 1, key, self.WINDOW) > 0
        if BUG == "create-then-count":  # the window can end between the two requests
            self.redis.set(key, 0, nx=True, ex=self.WINDOW)
            return self.redis.incr(key) <= self.MOST
        if BUG == "late-expiry":
            used = self.redis.incr(key)
            if used == 1:
                self.redis.expire(key, self.WINDOW)
            return used <= self.MOST
        return self.redis.eval(self.COUNT, 1, key, self.WINDOW) <= self.MOST

    @faultline.observer
    def remaining(self, key):
        return max(0, self.MOST - int(self.redis.get(key) or 0))


class Jobs(Application):
    """With `pop-then-work`, a job is lost if its worker fails before it has recorded the result."""

    FINISH = """if redis.call('lindex', KEYS[1], 0) == ARGV[1] then
        redis.call('lpop', KEYS[1]) return redis.call('sadd', KEYS[2], ARGV[1]) end"""

    @faultline.operation
    def enqueue(self, key, value):
        self.redis.rpush(key, value)

    @faultline.operation
    def dequeue(self, key):
        while BUG != "pop-then-work":  # a job stays in the list until it has a result
            job = self.redis.lindex(key, 0)
            if job is None or self.redis.eval(self.FINISH, 2, key, "done:" + key, job) is not None:
                return job
        job = self.redis.lpop(key)
        if job is not None:
            self.redis.sadd("done:" + key, job)
        return job

    @faultline.observer
    def finished(self, key):
        """Works off the rest, and lists the jobs with a result."""
        while self.dequeue(key) is not None:
            pass
        return self.redis.smembers("done:" + key)


class Cart(Application):
    """A WATCH loop around a document with generated ids and timestamps. With `unwatched`, it loses updates."""

    @faultline.operation
    def add(self, key, value):
        item = {"id": self.redis.incr("next-item"), "token": str(uuid.uuid4()), "price": value, "at": time.time()}
        while True:
            with self.redis.pipeline() as pipe:
                pipe.watch("other" if BUG == "unwatched" else key)
                items = json.loads(pipe.get(key) or "[]")
                pipe.multi()
                pipe.set(key, json.dumps([*items, item]), ex=600)
                try:
                    pipe.execute()
                    return item
                except redis.WatchError as error:
                    if "ConnectionError" in str(error):  # the transaction may have been executed
                        raise

    @faultline.observer
    def show(self, key):
        items, ttl = self.redis.pipeline().get(key).ttl(key).execute()
        return {"items": items, "ttl": ttl, "now": int(time.time())}


class Wallet(Application):
    """A lock with a lease guards each change. One operation waits for it, and the other one refuses."""

    def setup(self, key):
        name = f"wallet:{uuid.uuid4()}"
        self.redis.set(name, 3)
        return name

    def change(self, key, amount, blocking):
        lock = self.redis.lock("lock:" + key, timeout=60, sleep=0.01)
        if not lock.acquire(blocking=blocking):
            raise faultline.Refused("busy")
        try:
            balance = int(self.redis.get(self.fixture))
            return balance + amount >= 0 and self.redis.set(self.fixture, balance + amount)
        finally:
            lock.release()

    @faultline.operation
    def pay(self, key):
        return self.change(key, -2, blocking=True)

    @faultline.operation
    def refund(self, key):
        return self.change(key, 1, blocking=False)

    @faultline.observer
    def balance(self, key):
        return int(self.redis.get(self.fixture))

    def invariant(self, key):
        assert self.balance(key) >= (2 if BUG == "wrong-invariant" else 0), "the balance is too low"


class Payments(Application):
    """The caller repeats a payment after an error. With `mark-first`, that skips a payment that was never made."""

    @faultline.operation(retried=True)
    def pay(self, key):
        if BUG == "mark-first":
            return bool(self.redis.set("seen:" + key, 1, nx=True) and self.redis.sadd("paid:" + key, "order"))
        self.redis.sadd("paid:" + key, "order")
        return bool(self.redis.set("seen:" + key, 1, nx=True))

    @faultline.operation(retried=True)
    def look(self, key):
        return self.redis.exists("seen:" + key)

    @faultline.observer
    def settled(self, key):
        return self.redis.exists("seen:" + key) == 0 or self.redis.scard("paid:" + key)


class Remembering(Application):
    """It ignores the key, and counts its calls in memory. So a reset of the stores is not enough."""

    calls = 0

    @faultline.operation
    def hit(self, key):
        self.calls += 1
        self.redis.incr("hits")
        return self.calls

    @faultline.observer
    def hits(self, key):
        return self.redis.get("hits")


class Lottery(Application):
    """Its results depend on chance, so serial runs cannot say what is right."""

    @faultline.operation
    def draw(self, key):
        won = random.random() < 0.5
        self.redis.rpush(key, "won" if won else "lost")
        return won

    @faultline.observer
    def draws(self, key):
        return [entry == "won" for entry in self.redis.lrange(key, 0, -1)]


class Claims(Application):
    """A queue that hands a job out again five minutes after its claim, by the server's clock. `drops` forgets it."""

    CLAIM = """local job = redis.call('lpop', KEYS[1])
    if job then redis.call('zadd', KEYS[2], redis.call('time')[1], job) end
    return job"""
    RELEASE = """for _, job in ipairs(redis.call('zrangebyscore', KEYS[2], 0, redis.call('time')[1] - 300)) do
      redis.call('zrem', KEYS[2], job)
      if ARGV[1] ~= 'drops' then redis.call('rpush', KEYS[1], job) end
    end"""

    def setup(self, key):
        self.redis.rpush("jobs", "mail")

    @faultline.operation(at_least_once=True)
    def work(self, key):
        if job := self.redis.eval(self.CLAIM, 2, "jobs", "claims"):
            self.redis.pipeline().sadd("done", job).zrem("claims", job).execute()

    @faultline.recovery
    def release(self, key):
        self.redis.eval(self.RELEASE, 2, "jobs", "claims", BUG)

    @faultline.observer(final=True)
    def done(self, key):
        return self.redis.smembers("done")


class StreamClaims(Claims):
    """The same on a stream, whose pending entries have an idle time."""

    def setup(self, key):
        self.redis.xgroup_create("jobs", "workers", "0", mkstream=True)
        self.redis.xadd("jobs", {"job": "mail"})

    def finish(self, entries):
        for entry, fields in entries:
            self.redis.pipeline().sadd("done", fields["job"]).xack("jobs", "workers", entry).execute()

    @faultline.operation(at_least_once=True)
    def work(self, key):
        for _, entries in self.redis.xreadgroup("workers", "first", {"jobs": ">"}, count=1):
            self.finish(entries)

    @faultline.recovery
    def release(self, key):
        self.finish(self.redis.xautoclaim("jobs", "workers", "second", 300_000)[1])


faultline.serve(globals()[KIND]())
