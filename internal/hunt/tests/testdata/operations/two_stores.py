"""PostgreSQL is the truth, and Redis its cache. The first argument says whether it is a CacheAside or has Operations.

With `swallows`, a writer whose Redis request fails only logs that, and reports success.
"""

import sys
import uuid

import faultline
import psycopg
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

KIND, BUG = [*sys.argv, ""][1:3]
CREATE = "SELECT pg_advisory_xact_lock(0); CREATE TABLE IF NOT EXISTS prices (key text PRIMARY KEY, price bigint)"
PUT = "INSERT INTO prices VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET price = excluded.price"
FILL = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('set', KEYS[2], ARGV[2]) end"


class Prices:
    def connect(self, cluster):
        self.redis = redis.Redis.from_url(cluster.stores["redis"].url, socket_timeout=1, retry=Retry(NoBackoff(), 0))
        self.db = None
        self.sql(CREATE)

    def sql(self, statement, *values):
        if self.db is None or self.db.closed:
            self.db = psycopg.connect(self.cluster.stores["postgres"].url, autocommit=True, connect_timeout=2)
        return self.db.execute(statement, values or None)

    @faultline.observer
    def load(self, key):
        return (self.sql("SELECT price FROM prices WHERE key = %s", key).fetchone() or [None])[0]

    @faultline.observer
    def read(self, key):  # a ticket guards the fill, so that only the write can be wrong
        cached = self.redis.get(key)
        if cached is not None:
            return int(cached)
        ticket = uuid.uuid4().hex
        self.redis.set("ticket:" + key, ticket)
        price = self.load(key)
        if price is not None:
            self.redis.eval(FILL, 2, "ticket:" + key, key, ticket, price)
        return price

    @faultline.operation
    def write(self, key, value):
        self.sql(PUT, key, value)
        try:
            self.redis.delete(key, "ticket:" + key)
        except redis.RedisError as error:
            if BUG != "swallows":
                raise
            print("could not invalidate", key, error)


class CacheAside(Prices, faultline.CacheAside):
    pass


class Operations(Prices, faultline.Operations):
    pass


faultline.serve(globals()[KIND]())
