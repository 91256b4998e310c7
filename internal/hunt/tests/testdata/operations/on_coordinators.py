"""A counter on etcd or ZooKeeper. With the second argument `blind`, it writes without comparing the version."""

import sys

import faultline

KIND, BUG = [*sys.argv, ""][1:3]


class Etcd(faultline.Operations):
    def connect(self, cluster):
        import etcd3gw

        self.etcd = etcd3gw.client(*cluster.stores["etcd"].address, timeout=5, api_path="/v3/")

    def setup(self, key):
        self.etcd.put(key, "0")

    @faultline.operation
    def increment(self, key):
        while True:
            old = self.count(key)
            if self.etcd.put(key, str(old + 1)) if BUG == "blind" else self.etcd.replace(key, str(old), str(old + 1)):
                return old + 1

    @faultline.observer
    def count(self, key):
        return int(self.etcd.get(key)[0])


class ZooKeeper(faultline.Operations):
    def connect(self, cluster):
        from kazoo.client import KazooClient

        self.zk = KazooClient(cluster.stores["zookeeper"].url)
        self.zk.start()

    def setup(self, key):
        self.zk.create(f"/counters/{key}", b"0", makepath=True)

    @faultline.operation
    def increment(self, key):
        from kazoo.exceptions import BadVersionError

        while True:
            data, stat = self.zk.get(f"/counters/{key}")
            try:
                self.zk.set(f"/counters/{key}", b"%d" % (int(data) + 1), -1 if BUG == "blind" else stat.version)
                return int(data) + 1
            except BadVersionError:
                continue

    @faultline.observer
    def count(self, key):
        return int(self.zk.get(f"/counters/{key}")[0])


faultline.serve(globals()[KIND]())
