"""Works only with the init scripts and the preloaded library of this folder's image. It also logs to its output."""

import faultline
import psycopg

print('{"level": "info", "id": 1}\nstarting', end="", flush=True)


class Items(faultline.Operations):
    def connect(self, cluster):
        self.db = psycopg.connect(cluster.stores["postgres"].url, autocommit=True)
        setting = "SELECT setting FROM pg_settings WHERE name = 'pg_stat_statements.max'"
        assert self.db.execute(setting).fetchone() == ("777",)

    @faultline.operation
    def add(self, key):
        self.db.execute("UPDATE items SET n = n + 1")

    @faultline.observer
    def count(self, key):
        return self.db.execute("SELECT n FROM items WHERE name = 'TEA'").fetchone()[0]


faultline.serve(Items())
