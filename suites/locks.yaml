name: locks
description: Clients compete for one lock with a lease of 4 s, and update the data that it guards. Each cell comes from runs with one fault.
compare: true
defaults:
  on: docker
  workload: lock
  opts: {ttl: 4s, hold: 400ms} # ZooKeeper's sessions last 4 s too
  expect: any

x-situations:
  # Clients at every node want the same lock. The partition outlasts a fail-over and then a lease.
  - &leader
    keys: 1
    concurrency: 6
    plan: '{time: 14s, steps: [{fault: partition:leader, at: 2s, for: 11s}]}'
  # A holder has checked its lock, and sends its write. That write arrives when another client has come and gone.
  # The long timeout lets the holder learn its outcome.
  - &cut
    keys: 1
    concurrency: 3
    opts.timeout: 10s
    plan: '{time: 8s, steps: [{fault: request:cut-client, at: 1s, when: {holder: true}, until: {rival: left}, for: 7s}]}'
  # A holder has checked its lock, and stops before its write until another client has written.
  - &pause
    plan: '{scenario: free, steps: [{fault: request:pause-client, when: {holder: true}, until: {rival: holds}, for: 12s}]}'
  # All servers lose power as soon as the holder's write has succeeded. The lease outlasts their restart.
  - &crash
    opts.ttl: 8s
    opts.timeout: 10s
    plan: '{scenario: free, steps: [{fault: disk:lose-unsynced, when: {reply: "*", op: update, count: 2}, for: 100ms, opts: {"on": all}}]}'
  # ZooKeeper's holder needs more requests. It stops at once when its connection ends, so its session can stay short.
  - &zk-crash
    opts.first-start: false # ZooKeeper does not sync its first snapshot: docs/findings.md
    opts.timeout: 10s
    plan: '{scenario: free, steps: [{fault: disk:lose-unsynced, when: {reply: create, op: update}, for: 100ms, opts: {"on": all}}]}'

x-locks:
  - &zk-sequential {system: zookeeper, version: 3.9.6, opts: {recipe: sequential}}
  - &zk-ephemeral {system: zookeeper, version: 3.9.6, opts: {recipe: ephemeral}}
  - &zk-naive {system: zookeeper, version: 3.9.6, opts: {recipe: naive}}
  - &etcd-mutex {system: etcd, opts: {recipe: mutex}}
  - &etcd-guarded {system: etcd, opts: {recipe: guarded}}
  - &redis-single {system: redis, version: 8.8.0, nodes: 1, opts: {mode: single}}
  - &redis-sentinel {system: redis, version: 8.8.0, opts: {mode: sentinel, follow: 500ms}}
  - &redlock {system: redis, version: 8.8.0, opts: {mode: independent, recipe: redlock}}
  - &raft-lease {system: raft, opts: {recipe: lease}}
  - &raft-fenced {system: raft, opts: {recipe: fenced}}

# Redis syncs its log once a second. Its crashes run twice, since that sync can come just before one of them.
runs:
  - {name: "ZooKeeper, sequential: leader cut off", <<: [*zk-sequential, *leader]}
  - {name: "ZooKeeper, sequential: holder cut off", <<: [*zk-sequential, *cut]}
  - {name: "ZooKeeper, sequential: holder paused", <<: [*zk-sequential, *pause]}
  - {name: "ZooKeeper, sequential: crash", <<: [*zk-sequential, *zk-crash]}
  - {name: "ZooKeeper, ephemeral: leader cut off", <<: [*zk-ephemeral, *leader]}
  - {name: "ZooKeeper, ephemeral: holder cut off", <<: [*zk-ephemeral, *cut]}
  - {name: "ZooKeeper, ephemeral: holder paused", <<: [*zk-ephemeral, *pause]}
  - {name: "ZooKeeper, ephemeral: crash", <<: [*zk-ephemeral, *zk-crash]}
  - {name: "ZooKeeper, naive: leader cut off", <<: [*zk-naive, *leader]}
  - {name: "ZooKeeper, naive: holder cut off", <<: [*zk-naive, *cut]}
  - {name: "ZooKeeper, naive: holder paused", <<: [*zk-naive, *pause]}
  - {name: "ZooKeeper, naive: crash", <<: [*zk-naive, *zk-crash]}
  - {name: "etcd, mutex: leader cut off", <<: [*etcd-mutex, *leader]}
  - {name: "etcd, mutex: holder cut off", <<: [*etcd-mutex, *cut]}
  - {name: "etcd, mutex: holder paused", <<: [*etcd-mutex, *pause]}
  - {name: "etcd, mutex: crash", <<: [*etcd-mutex, *crash]}
  - {name: "etcd, guarded: leader cut off", <<: [*etcd-guarded, *leader]}
  - {name: "etcd, guarded: holder cut off", <<: [*etcd-guarded, *cut]}
  - {name: "etcd, guarded: holder paused", <<: [*etcd-guarded, *pause]}
  - {name: "etcd, guarded: crash", <<: [*etcd-guarded, *crash]}
  - {name: "Redis, one server: holder cut off", <<: [*redis-single, *cut]}
  - {name: "Redis, one server: holder paused", <<: [*redis-single, *pause]}
  - {name: "Redis, one server: crash", <<: [*redis-single, *crash], repeat: 2 of 2}
  - {name: "Redis, Sentinel: leader cut off", <<: [*redis-sentinel, *leader]}
  - {name: "Redis, Sentinel: holder cut off", <<: [*redis-sentinel, *cut]}
  - {name: "Redis, Sentinel: holder paused", <<: [*redis-sentinel, *pause]}
  - {name: "Redis, Sentinel: crash", <<: [*redis-sentinel, *crash], repeat: 2 of 2}
  - {name: "Redis, Redlock: holder cut off", <<: [*redlock, *cut]}
  - {name: "Redis, Redlock: holder paused", <<: [*redlock, *pause]}
  - {name: "Redis, Redlock: crash", <<: [*redlock, *crash], repeat: 2 of 2}
  - {name: "Raft, lease: leader cut off", <<: [*raft-lease, *leader]}
  - {name: "Raft, lease: holder cut off", <<: [*raft-lease, *cut]}
  - {name: "Raft, lease: holder paused", <<: [*raft-lease, *pause]}
  - {name: "Raft, lease: crash", <<: [*raft-lease, *crash]}
  - {name: "Raft, fenced: leader cut off", <<: [*raft-fenced, *leader]}
  - {name: "Raft, fenced: holder cut off", <<: [*raft-fenced, *cut]}
  - {name: "Raft, fenced: holder paused", <<: [*raft-fenced, *pause]}
  - {name: "Raft, fenced: crash", <<: [*raft-fenced, *crash]}
