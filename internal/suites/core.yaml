name: core
description: Tests a lock, a register and a cache on ZooKeeper, Redis, etcd and the bundled Raft store, under partitions. Each system must keep what it promises.
parallel: auto
defaults:
  on: docker
  workload: lock,register,cache # one cluster serves all three
  nemesis: partition # dense: at least ten partitions, and five changes of the leader
  concurrency: 5n # with fewer clients, etcd's locks would change hands less than 1,000 times
  retries-unknown: 1
  expect: {verdict: documented, known-bugs: unfixed}
runs:
  - {name: zookeeper, system: zookeeper}
  - {name: redis, system: redis}
  - {name: etcd, system: etcd}
  - {name: raft, system: raft, time: 22s} # more elections than in a default run, since some bugs show in only a few of them
