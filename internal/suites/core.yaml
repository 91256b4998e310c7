name: core
description: Tests a lock, a register and a cache on ZooKeeper, Redis, etcd and the bundled Raft store, under partitions. Each system must keep what it promises.
parallel: auto
defaults:
  on: docker
  workload: lock,register,cache # one cluster serves all three
  nemesis: partition
  expect: documented
runs:
  - {name: zookeeper, system: zookeeper}
  - {name: redis, system: redis}
  - {name: etcd, system: etcd}
  - {name: raft, system: raft}
