"""Vouchers on Redis, with a bug. Replace the operations by those of your application; see help(faultline)."""

import faultline
from redis import Redis
from redis.backoff import NoBackoff
from redis.retry import Retry


class Vouchers(faultline.Operations):
    def connect(self, cluster: faultline.Cluster) -> None:
        self.redis = Redis.from_url(cluster.stores["redis"].url, retry=Retry(NoBackoff(), 0))

    def setup(self, key: str) -> None:
        self.redis.sadd("vouchers", key)

    @faultline.operation
    def redeem(self, key: str) -> bool:
        # Two clients can both see the voucher. The fix is: return self.redis.srem("vouchers", key) == 1
        if not self.redis.sismember("vouchers", key):
            return False
        self.redis.srem("vouchers", key)
        return True

    @faultline.observer
    def valid(self, key: str) -> bool:
        return bool(self.redis.sismember("vouchers", key))


if __name__ == "__main__":
    faultline.serve(Vouchers())
