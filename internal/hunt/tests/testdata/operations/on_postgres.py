"""Applications on PostgreSQL. The first argument names one. It is correct unless the second argument plants a bug."""

import sys

import faultline
import psycopg

KIND, BUG = [*sys.argv, ""][1:3]
SCHEMA = """
CREATE TABLE IF NOT EXISTS accounts (key text PRIMARY KEY, balance bigint NOT NULL);
CREATE TABLE IF NOT EXISTS items (
    id serial PRIMARY KEY, token uuid DEFAULT gen_random_uuid(), created timestamptz DEFAULT clock_timestamp(),
    account text REFERENCES accounts, name text UNIQUE, label text GENERATED ALWAYS AS (upper(name)) STORED)"""


class Application(faultline.Operations):
    def connect(self, cluster):
        self.db = psycopg.connect(cluster.stores["postgres"].url, autocommit=True)
        self.db.execute(SCHEMA)

    def sql(self, statement, *values):
        return self.connection().execute(statement, values)

    def connection(self):
        if self.db.closed:
            self.db = psycopg.connect(self.cluster.stores["postgres"].url, autocommit=True)
        return self.db

    def read_balance(self, key, suffix=""):
        return (self.sql("SELECT balance FROM accounts WHERE key = %s " + suffix, key).fetchone() or [0])[0]


class Accounts(Application):
    """With `overdraft`, a withdrawal checks the balance and then subtracts, so that it can go below zero."""

    @faultline.operation
    def deposit(self, key):
        upsert = "INSERT INTO accounts VALUES (%s, 1) ON CONFLICT (key) DO UPDATE SET balance = accounts.balance + 1"
        self.sql(upsert, key)

    @faultline.operation
    def withdraw(self, key):
        subtract = "UPDATE accounts SET balance = balance - 1 WHERE key = %s"
        if BUG == "overdraft":
            return self.read_balance(key) >= 1 and self.sql(subtract, key).rowcount == 1
        return self.sql(subtract + " AND balance >= 1", key).rowcount == 1

    @faultline.observer
    def balance(self, key):
        return self.read_balance(key)


class Shop(Application):
    """Each operation is correct in its own way, and returns generated ids and times."""

    def setup(self, key):
        self.sql("INSERT INTO accounts VALUES (%s, 1)", key)

    def take(self, key, suffix):
        balance = self.read_balance(key, suffix)
        if balance < 1:
            return None
        self.sql("UPDATE accounts SET balance = %s WHERE key = %s", balance - 1, key)
        return self.sql("INSERT INTO items (account) VALUES (%s) RETURNING id, token, created", key).fetchone()

    @faultline.operation
    def buy_locking(self, key):
        if BUG == "no-transaction":
            if self.sql("UPDATE accounts SET balance = balance - 1 WHERE key = %s AND balance > 0", key).rowcount == 0:
                return None
            return self.sql("INSERT INTO items (account) VALUES (%s) RETURNING id, token, created", key).fetchone()
        with self.connection().transaction():
            return self.take(key, "" if BUG == "no-lock" else "FOR UPDATE")

    @faultline.operation
    def buy_serializable(self, key):
        while True:
            try:
                with self.connection().transaction():
                    self.sql("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
                    return self.take(key, "")
            except psycopg.errors.SerializationFailure:
                if BUG == "no-retry":
                    raise

    @faultline.operation
    def register(self, key):
        """The upsert uses up an id even if the row exists."""
        with self.connection().pipeline():
            self.sql("INSERT INTO items (account, name) VALUES (%s, %s) ON CONFLICT DO NOTHING", key, key)
            found = self.sql("SELECT id FROM items WHERE name = %s", key)
        return found.fetchone()[0]

    @faultline.observer
    def state(self, key):
        items = "SELECT json_agg(json_build_object('id', id, 'token', token, 'created', created)) FROM items"
        query = f"SELECT json_build_object('balance', balance, 'items', ({items})) FROM accounts WHERE key = %s"
        return self.sql(query, key).fetchone()[0]


class Slots(Application):
    """With `no-lock`, one of two swaps is lost. Only the order of a row's columns shows that."""

    def setup(self, key):
        self.sql("CREATE TABLE slots AS SELECT 'blue' AS live, 'green' AS standby")

    @faultline.operation
    def swap(self, key):
        with self.connection().transaction():
            row = self.sql("SELECT standby, live FROM slots" + ("" if BUG == "no-lock" else " FOR UPDATE")).fetchone()
            self.sql("UPDATE slots SET live = %s, standby = %s", *row)

    @faultline.observer
    def slots(self, key):
        return self.sql("SELECT live, standby FROM slots").fetchone()


class Invoices(Application):
    """Its numbers have six digits, so they repeat if their sequence is advanced too far."""

    @faultline.operation
    def bill(self, key):
        self.sql("INSERT INTO items DEFAULT VALUES")

    def invariant(self, key):
        return self.sql("SELECT count(*) = count(DISTINCT lpad(id::text, 6, '0')) FROM items").fetchone()[0]


faultline.serve(globals()[KIND]())
