# Checks what etcd documents.
name: etcd
description: etcd's registers, locks and caches under partitions, kills and pauses, checked against what it promises.
defaults:
  system: etcd
  on: docker
  rate: 200
  retries-unknown: 1 # on a busy machine, too few operations may succeed
  expect: {known-bugs: unfixed}

# Each fault outlasts an election, and the 2 s of the shortest lease.
x-faults: &faults
  nemesis: ["partition:leader", "kill:leader", "pause:leader"]
  time: 30s
  interval: 14s

runs:
  - name: registers are linearizable
    <<: *faults
    workload: register
    opts: {level: linearizable} # the case then passes only if reads have reached a node that lags
  - name: a guarded lock loses no update
    <<: *faults
    workload: lock
    keys: 3
    # etcd documents that its mutex alone protects no data: each write must check that the lock is still held.
    opts: {recipe: guarded, ttl: 2s, hold: 500ms}
  - name: the same, with paused holders
    workload: lock
    nemesis: pause:clients
    time: 15s
    keys: 3
    opts: {recipe: guarded, ttl: 2s, hold: 500ms}
  - name: unrenewed leases do not expire early # renewed ones can: docs/findings.md
    <<: *faults
    workload: cache
    keys: 20
  - name: paused clients leave cache-aside fresh
    workload: cache-aside
    nemesis: pause:clients # no strategy is correct if a write cannot reach the cache
    time: 8s
    keys: 3
    opts: {strategy: lease}
  - name: partitions in rounds lose no write
    workload: set
    time: 40s
    opts: {plan: rounds}
  - name: "control: serializable reads are stale"
    workload: register
    nemesis: partition:one
    time: 30s
    interval: 8s
    keys: 3
    opts: {reads: serializable}
    expect: {anomalies: stale-read}
