"""Usual races on PostgreSQL that one key, one switch and fresh data do not show: everyday.py CLASS [BUG]."""

import sys
import time

import faultline
import psycopg

BUG = "".join(sys.argv[2:])


class Database(faultline.Operations):
    table = ""

    def connect(self, cluster):
        self.db = psycopg.connect(cluster.stores["postgres"].url, autocommit=True)
        self.db.execute("CREATE TABLE IF NOT EXISTS " + self.table)

    def one(self, sql, *values):
        return self.db.execute(sql, values).fetchone()[0]

    def changes(self, sql, *values):
        return self.db.execute(sql, values).rowcount > 0


class LastSeat(Database):
    table = "tickets (customer text)"

    @faultline.operation
    def buy(self, key):
        with self.db.transaction():
            self.one("SELECT pg_advisory_xact_lock(hashtext(%s))", key if BUG == "locks-customer" else "")
            return self.sold(key) == 0 and self.changes("INSERT INTO tickets VALUES (%s)", key)

    @faultline.observer
    def sold(self, key):
        return self.one("SELECT count(*) FROM tickets")


class Signups(Database):
    """Without parameters, the driver uses the simple protocol."""

    table = "users (name text)" if BUG else "users (name text UNIQUE)"

    @faultline.operation
    def sign_up(self, key):
        name, values = ("'ann'", []) if BUG == "simple-protocol" else ("%s::text", ["ann"])
        sql = f"INSERT INTO users SELECT {name} WHERE NOT EXISTS (SELECT FROM users) ON CONFLICT DO NOTHING"
        return self.changes(sql, *values)

    @faultline.observer
    def users(self, key):
        return self.one("SELECT count(*) FROM users")


class Settings(Database):
    """The observer cannot see a second row, but each later call fails at it."""

    table = "settings (id int)" if BUG == "second-row" else "settings (id int UNIQUE)"

    @faultline.operation
    def load(self, key):
        if self.one("SELECT (SELECT id FROM settings)") is None:
            self.changes("INSERT INTO settings VALUES (1) ON CONFLICT DO NOTHING")

    @faultline.observer
    def exists(self, key):
        return self.one("SELECT EXISTS (SELECT FROM settings)")


class Renewals(Database):
    table = "plans (charges int, paid timestamptz, seconds float)"
    due = "paid < now() - interval '1 year'"
    ahead = 0

    def setup(self, key):
        self.changes("INSERT INTO plans VALUES (0, now(), %s)", time.time())

    @faultline.operation
    def renew(self, key):
        now = time.time() + self.ahead
        due = self.due.format(now=int(now))
        if self.one(f"SELECT {due} FROM plans"):
            still_due = "true" if BUG == "checks-once" else due
            self.changes(f"UPDATE plans SET charges = charges + 1, paid = now(), seconds = %s WHERE {still_due}", now)

    @faultline.observer
    def charges(self, key):
        return self.one("SELECT charges FROM plans")


class OwnClock(Renewals):
    due = "seconds < {now} - 3600"

    @faultline.clock
    def move_clock(self, key, seconds):
        self.ahead = seconds


class Outbox(Database):
    table = "outbox (id int)"

    def setup(self, key):
        self.changes("INSERT INTO outbox VALUES (1), (2)")

    @faultline.operation
    def send(self, key):
        with self.db.transaction():
            self.changes("DELETE FROM outbox WHERE id = (SELECT id FROM outbox LIMIT 1 FOR UPDATE SKIP LOCKED)")

    @faultline.observer
    def unsent(self, key):
        return self.one("SELECT array_agg(id) FROM outbox")


class Deposits(Database):
    table = "pots (name text, amount int)"

    def setup(self, key):
        self.changes("INSERT INTO pots VALUES (%s, 0)", key)

    @faultline.operation
    def deposit(self, key):
        for _ in range(2):
            old = self.amount(key)
            if self.changes("UPDATE pots SET amount = %s WHERE name = %s AND amount = %s", old + 1, key, old):
                return
        if BUG != "gives-up-silently":
            raise faultline.Refused

    @faultline.observer
    def amount(self, key):
        return self.one("SELECT amount FROM pots WHERE name = %s", key)


faultline.serve(globals()[sys.argv[1]]())
