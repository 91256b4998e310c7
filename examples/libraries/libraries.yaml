# `make libraries` builds these adapters, hunts each, and writes docs/scores/libraries.md.
# It needs Docker, Go, Python, Java 25 and Maven. The adapters for ZooKeeper stop their holder when the connection is
# suspended. Keep such a listener in your own code, because the locks alone report no loss.
- {name: redis-py Lock, system: redis, client: python/.venv/bin/python python/redis_lock.py}
- {name: sherlock 0.4.0, system: redis, mode: single, client: env PYTHONPATH=python/lib/sherlock-0.4.0 python/.venv/bin/python python/sherlock_lock.py}
- {name: sherlock 0.4.1, system: redis, mode: single, client: env PYTHONPATH=python/lib/sherlock-0.4.1 python/.venv/bin/python python/sherlock_lock.py}
- {name: Redisson RLock, system: redis, client: "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp redisson/classes:redisson/lib/* RedissonLock"}
- {name: redsync, system: redis, mode: independent, client: go/adapters redsync}
- {name: kazoo Lock, system: zookeeper, client: python/.venv/bin/python python/kazoo_lock.py exclusion}
- {name: kazoo Lock with a fencing token, system: zookeeper, client: python/.venv/bin/python python/kazoo_lock.py fenced-data}
- {name: kazoo 2.8.0 read-write lock, system: zookeeper, client: env PYTHONPATH=python/lib/kazoo-2.8.0 python/.venv/bin/python python/kazoo_read_write.py}
- {name: kazoo 2.9.0 read-write lock, system: zookeeper, client: env PYTHONPATH=python/lib/kazoo-2.9.0 python/.venv/bin/python python/kazoo_read_write.py}
- {name: go-zookeeper Lock, system: zookeeper, client: go/adapters zk-lock}
- {name: Curator 5.7.0 InterProcessMutex, system: zookeeper, client: "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp curator/classes:curator/lib/5.7.0/* Mutex"}
- {name: Curator 5.6.0 LeaderLatch, system: zookeeper, client: "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp curator/classes:curator/lib/5.6.0/* Latch"}
- {name: Curator 5.7.0 LeaderLatch, system: zookeeper, client: "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp curator/classes:curator/lib/5.7.0/* Latch"}
- {name: etcd Mutex, system: etcd, client: go/adapters etcd-mutex}
- {name: etcd Election, system: etcd, client: go/adapters etcd-election, flags: [--nemesis, "pause:clients,client:cut", --for, 90s, --shrink, 0s]}
- {name: redis-py client-side cache, system: redis, client: python/.venv/bin/python python/redis_cache.py, flags: [--version, 7.4.7, --opt, "level=bounded-staleness:1s"]}
- {name: go-redis client-side cache, system: redis, mode: single, client: go/adapters go-redis-cache, flags: [--version, 7.4.7, --opt, "level=bounded-staleness:1s"]}
