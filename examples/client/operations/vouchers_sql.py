"""Vouchers on PostgreSQL, with a bug. Replace the operations by your own; the module faultline documents them."""

import faultline
import psycopg


class Vouchers(faultline.Operations):
    def connect(self, cluster: faultline.Cluster) -> None:
        self.db = psycopg.connect(cluster.stores["postgres"].url, autocommit=True)
        self.db.execute("CREATE TABLE IF NOT EXISTS vouchers (code text PRIMARY KEY, uses int)")

    def setup(self, key: str) -> None:
        self.db.execute("INSERT INTO vouchers VALUES (%s, 1)", [key])

    @faultline.operation
    def redeem(self, key: str) -> bool:
        if self.uses(key) < 1:
            return False
        # Two clients can both get here. The fix is to add "AND uses > 0" to this statement.
        updated = self.db.execute("UPDATE vouchers SET uses = uses - 1 WHERE code = %s", [key])
        return updated.rowcount == 1

    @faultline.observer
    def uses(self, key: str) -> int:
        [(uses,)] = self.db.execute("SELECT uses FROM vouchers WHERE code = %s", [key])
        return int(uses)


if __name__ == "__main__":
    faultline.serve(Vouchers())
