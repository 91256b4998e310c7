"""Correct locks, caches and counters on Redis. The first argument names one, and the second plants a mistake."""

import hashlib
import socket
import sys
import threading
import time

import faultline

KIND, MISTAKE = [*sys.argv, ""][1:3]
DELETE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"
EXTEND = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end"
ADD = EXTEND.replace("ARGV[2]", "redis.call('pttl', KEYS[1]) + ARGV[2]")
RETAKE = """if (redis.call('get', KEYS[1]) or ARGV[1]) == ARGV[1] then
return redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2]) end"""
# The members of a sorted set are the holders, with the ends of their leases.
EXPIRE = """local t = redis.call('time') local now = t[1] * 1000 + t[2] / 1000
redis.call('zremrangebyscore', KEYS[1], 0, now) """
ENTER = "return redis.call('zadd', KEYS[1], now + ARGV[2], ARGV[1])"


class Redis:
    """Sends each command once, on a connection of the calling thread."""

    def connect(self, cluster):
        self.local, self.ms = threading.local(), int(cluster.ttl * 1000)

    def send(self, *words):
        file, self.local.file = getattr(self.local, "file", None), None
        file = file or socket.create_connection(self.cluster.address, timeout=1).makefile("rw", newline="")
        file.write(f"*{len(words)}\r\n" + "".join(f"${len(str(w))}\r\n{w}\r\n" for w in words))
        file.flush()
        line = file.readline().strip()
        if not line or line[0] == "-":
            raise ConnectionError(line)
        reply = line[1:]
        if line[0] == "$":
            reply = None if line == "$-1" else file.readline().strip()
        self.local.file = file
        return int(reply) if line[0] == ":" else reply


class Lock(Redis, faultline.Lock):
    promise = "exclusion-within-lease"

    def acquire(self, key, owner):
        if "late-expiry" in sys.argv:  # it can accompany another bug
            return self.send("SETNX", key, owner) and self.send("PEXPIRE", key, self.ms)
        if MISTAKE == "check-then-set":
            return not self.send("EXISTS", key) and self.send("SET", key, owner, "PX", self.ms)
        try:
            return self.send("SET", key, self.value(owner), "NX", "PX", self.ms)
        except OSError:
            if MISTAKE == "blind-cleanup":
                self.send("DEL", key)
            raise

    def value(self, owner):
        return id(self) if MISTAKE == "constant-owner" else owner

    def release(self, key, owner):
        if MISTAKE != "check-then-delete":
            self.send("EVAL", DELETE, 1, key, self.value(owner))
        elif self.send("GET", key) == owner:
            self.send("DEL", key)


class Blocking(Lock):
    def acquire(self, key, owner):
        began = time.monotonic()
        while not super().acquire(key, owner):
            if time.monotonic() > began + 10 and MISTAKE == "tired":
                break
            time.sleep(0.05)
        return True


class Waiting(Lock):
    waits = True

    def acquire(self, key, owner):
        end = time.monotonic() + self.wait
        while not super().acquire(key, owner):
            if time.monotonic() >= end:
                return MISTAKE == "grants-at-timeout" and self.wait > 0
            time.sleep(0.05)
        return True


class Notified(Lock):
    """A waiter sleeps until the next release, or until the lease ends."""

    def acquire(self, key, owner):
        careless = MISTAKE == "misses-release"
        while not super().acquire(key, owner):
            releases = self.send("GET", "releases:" + key)
            left = self.send("PTTL", key) / 1000  # negative if the lock has just been released
            # It can miss only the first release. It would miss later ones by chance, which no replay repeats.
            end = time.monotonic() + (3600 if left < 0 and careless and releases == "1" else left)
            careless = False
            while time.monotonic() < end and self.send("GET", "releases:" + key) == releases:
                time.sleep(0.05)
        return True

    def release(self, key, owner):
        super().release(key, owner)
        self.send("INCR", "releases:" + key)


class Fenced(Lock):
    promise = "fenced-data"

    def acquire(self, key, owner):
        script = "return redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]) and redis.call('incr', KEYS[2])"
        self.fence = self.send("EVAL", script, 2, key, key + ":fence", owner, self.ms)
        if self.fence and MISTAKE == "expiring-counter":
            self.send("PEXPIRE", key + ":fence", self.ms)
        return self.fence

    def token(self):
        return self.fence


class Stamped(Lock):
    """The value has the end of the lease, and the next client removes an expired one."""

    def acquire(self, key, owner):
        old = self.send("GET", key)
        if old and float(old) < time.time():
            self.send(*(["DEL", key] if MISTAKE == "blind-takeover" else ["EVAL", DELETE, 1, key, old]))
        self.end = time.time() + self.cluster.ttl
        return self.send("SETNX", key, self.end)

    def value(self, owner):
        return self.end


class Renewing(Lock):
    promise, renews = "exclusion", True
    period = 0.25

    def acquire(self, key, owner):
        self.released = threading.Event()
        try:
            if not super().acquire(key, owner):
                return False
        except OSError:
            if MISTAKE == "no-renewal-after-error":
                return self.send("GET", key) == owner
            raise
        threading.Thread(target=self.renew, args=(key, owner, self.released), daemon=True).start()
        return True

    def renew(self, key, owner, released):
        while not released.wait(self.cluster.ttl * self.period):
            try:
                if not self.send("EVAL", ADD if MISTAKE == "growing-lease" else EXTEND, 1, key, owner, self.ms):
                    break
            except OSError:
                if MISTAKE == "silent-error":
                    return
                break
        if not released.is_set():
            self.cluster.lost()

    def release(self, key, owner):
        if MISTAKE != "renews-after-error":
            self.released.set()
        super().release(key, owner)
        self.released.set()


class Queued(Renewing):
    """Each client draws a number and renews its place. It enters when all earlier places are gone."""

    DRAW = "local n = redis.call('incr', KEYS[1]) redis.call('set', KEYS[1]..':'..n, ARGV[1], 'px', ARGV[2]) return n"

    def acquire(self, key, owner):
        number = self.send("EVAL", self.DRAW, 1, key, owner, self.ms)
        self.place, self.released = f"{key}:{number}", threading.Event()
        ahead = [f"{key}:{n}" for n in range(number)]
        if MISTAKE == "watches-only-one":
            ahead = ahead[-1:]
        while True:
            first = not self.send("EXISTS", *ahead)
            if not self.send("EVAL", EXTEND, 1, self.place, owner, self.ms):
                return False
            if first:
                threading.Thread(target=self.renew, args=(self.place, owner, self.released), daemon=True).start()
                return True
            time.sleep(0.1)

    def release(self, key, owner):
        super().release(self.place, owner)


class Retrying(Renewing):
    """It waits for the lock, and for servers that refuse its connections."""

    def acquire(self, key, owner):
        failures = 0
        while failures < 35:  # more than a restart takes, and less than two leases
            try:
                if super().acquire(key, owner):
                    return True
            except OSError:
                failures += 1
            time.sleep(0.1)
        return MISTAKE == "fails-open"


class RarelyRenewing(Renewing):
    period = 0.65


class Persistent(Renewing):
    """It renews late, and tries again until the server answers."""

    period = 0.75

    def renew(self, key, owner, released):
        pause = self.cluster.ttl * self.period
        while not released.wait(pause):
            try:
                if not self.send("EVAL", EXTEND, 1, key, owner, self.ms):
                    self.cluster.lost()
                    return
                pause = self.cluster.ttl * self.period
            except OSError:
                pause = 0.05


class Patient(Renewing):
    """It waits for its lock, and renews it only within the lease. A renewal that finds no key ends the hold."""

    promise = "exclusion-within-lease"

    def acquire(self, key, owner):
        began = time.monotonic()
        while True:
            asked = time.monotonic()
            if Lock.acquire(self, key, owner):
                break
            if asked > began + self.cluster.ttl and MISTAKE == "impatient":
                raise RuntimeError("the lock should have expired by now")
            if asked > began + 10 and MISTAKE == "tired":
                break
            time.sleep(0.05)
        self.released = threading.Event()
        since = began if MISTAKE == "counts-from-call" else asked
        threading.Thread(target=self.keep, args=(key, owner, self.released, since), daemon=True).start()
        return True

    def keep(self, key, owner, released, since):
        script = RETAKE if MISTAKE == "retakes" else EXTEND
        while not released.wait(self.cluster.ttl * self.period):
            asked = time.monotonic()
            too_late = asked > since + self.cluster.ttl * 0.9 and MISTAKE != "retakes"
            try:
                if too_late or MISTAKE == "gives-up" or not self.send("EVAL", script, 1, key, owner, self.ms):
                    break
            except OSError:
                break
            since = asked
        if not released.is_set():
            self.cluster.lost()


class Reentrant(Renewing):
    promise, reentrant = "exclusion-within-lease", True
    holder, depth = None, 0

    def acquire(self, key, owner):
        if owner != self.holder:
            if not super().acquire(key, owner):
                return False
            self.holder, self.depth = owner, 0
        self.depth += 1
        return True

    def release(self, key, owner):
        self.depth = 0 if MISTAKE == "inner-release-frees" else self.depth - 1
        if self.depth == 0:
            super().release(key, owner)


class CachedScripts(Renewing):
    """It names each script by its hash, and sends the source only if the server lacks it."""

    def send(self, *words):
        if words[0] != "EVAL":
            return super().send(*words)
        try:
            return super().send("EVALSHA", hashlib.sha1(words[1].encode()).hexdigest(), *words[2:])
        except ConnectionError as error:
            if "NOSCRIPT" not in str(error):
                raise
        return super().send(*words)


class Semaphore(Lock):
    permits = 2

    def acquire(self, key, owner):
        free = f"redis.call('zcard', KEYS[1]) < {self.permits}"
        if MISTAKE == "count-then-add" and owner.startswith("A"):  # the others would also race by chance
            return self.script(f"return {free}", key, owner) and self.script(ENTER, key, owner)
        return self.script(f"if {free} then {ENTER} end", key, owner)

    def script(self, text, key, owner):
        return self.send("EVAL", EXPIRE + text, 1, key, owner, 10**9 if MISTAKE == "no-lease" else self.ms)

    def release(self, key, owner):
        self.send("ZREM", key, owner, "r" + owner)


class ReadWrite(Semaphore):
    permits = 1

    def acquire_shared(self, key, owner):
        first = "(redis.call('zrange', KEYS[1], 0, 0)[1] or 'r')"
        return self.script(f"if {first}:sub(1, 1) == 'r' then {ENTER} end", key, "r" + owner)

    def release_shared(self, key, owner):
        return self.send("DEL", key) if MISTAKE == "frees-all-readers" else self.release(key, owner)


class Cache(Redis, faultline.CacheAside):
    def load(self, key):
        return self.send("GET", "store:" + key)

    def read(self, key):
        value = self.send("GET", key)
        if value is None and MISTAKE == "late-fill":
            value = self.load(key)
            return value and self.send("SET", key, value) and value
        fill = "local v = redis.call('get', KEYS[1]) if v then redis.call('set', KEYS[2], v) end return v"
        return value or self.send("EVAL", fill, 2, "store:" + key, key)

    def write(self, key, value):
        steps = [("SET", "store:" + key, value), ("DEL", key)]
        for step in reversed(steps) if MISTAKE == "invalidates-first" else steps:
            self.send(*step)


class Bounded(Cache):
    """It promises a bound, but its entries never expire."""

    staleness = 1


faultline.serve(globals()[KIND]())
