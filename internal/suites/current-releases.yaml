# An anomaly here is a false alarm or a new bug. docs/findings.md has the known bugs that these
# settings avoid.
name: current-releases
description: Watches, sessions, elections and durability of current releases, under faults that they must tolerate.
defaults:
  on: docker
  time: 15s
  rate: 150
  repeat: 20 of 20
  retries-unknown: 1
  expect: valid
runs:
  - name: etcd, watches
    system: etcd
    version: 3.7.5
    workload: watch
    nemesis: [admin:compact, partition, kill, pause]
  - name: etcd, leases
    system: etcd
    version: 3.7.5
    workload: session
    time: 24s
    nemesis: [partition, kill, pause:clients]
  - name: etcd, elections
    system: etcd
    version: 3.7.5
    workload: election
    time: 24s
    nemesis: [partition, kill, pause:clients]
    opts: {campaign: checked}
  - name: ZooKeeper, watches
    system: zookeeper
    version: 3.10.0
    workload: watch
    time: 20s
    nemesis: [partition, kill, pause]
  - name: ZooKeeper,
    system: zookeeper
    version: 3.10.0
    time: 24s
    nemesis: [partition, kill, pause:clients]
    matrix:
      workload: [session, election]
  - name: Redis, tracking
    system: redis
    version: 8.8.0
    workload: watch
    nemesis: [partition, kill, pause]
  - name: Redis, durability
    system: redis
    version: 8.8.0
    workload: durability
    time: 12s
  - name: Valkey, tracking
    system: valkey
    version: 9.1.0
    workload: watch
    nemesis: [partition, kill, pause]
  - name: Valkey, durability
    system: valkey
    version: 9.1.0
    workload: durability
    time: 12s
    opts: {fsync: always}
