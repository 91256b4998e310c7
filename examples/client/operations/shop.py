"""A shop on PostgreSQL and Redis, with a bug. Replace the operations by your own; see help(faultline)."""

import faultline
import psycopg
from redis import Redis


class Shop(faultline.Operations):
    def connect(self, cluster: faultline.Cluster) -> None:
        self.redis = Redis.from_url(cluster.stores["redis"].url)
        self.db = psycopg.connect(cluster.stores["postgres"].url, autocommit=True)
        self.db.execute("CREATE TABLE IF NOT EXISTS vouchers (code text PRIMARY KEY, uses int)")

    def setup(self, key: str) -> None:
        self.db.execute("INSERT INTO vouchers VALUES (%s, 1)", [key])

    @faultline.operation
    def redeem(self, key: str) -> bool:
        if self.redis.exists("spent:" + key) or self.uses(key) < 1:
            return False
        # Two clients can both get here. The fix is to add "AND uses > 0" to this statement.
        updated = self.db.execute("UPDATE vouchers SET uses = uses - 1 WHERE code = %s", [key])
        self.redis.set("spent:" + key, 1, ex=60)
        return updated.rowcount == 1

    @faultline.observer
    def uses(self, key: str) -> int:
        [(uses,)] = self.db.execute("SELECT uses FROM vouchers WHERE code = %s", [key])
        return int(uses)


if __name__ == "__main__":
    faultline.serve(Shop())
