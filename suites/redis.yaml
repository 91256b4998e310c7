# Checks what Redis documents.
name: redis
description: Redis's registers, locks and caches under partitions, kills and pauses, checked against what it promises.
defaults:
  system: redis
  version: 8.8.0
  on: docker
  rate: 200
  retries-unknown: 1 # on a busy machine, too few operations may succeed
  expect: {known-bugs: unfixed}
  opts: {fsync: always} # with the default, everysec, Redis allows a crash to lose writes

x-faults: &faults
  nemesis: [partition, "kill:leader", "pause:leader"]
  time: 20s
  interval: 9s

runs:
  # Redis promises most if no fail-over can happen: one primary executes all commands in turn.
  # All reads go to that primary, so none can reach a node that lags, and its report says so.
  - name: registers at the primary are linearizable
    <<: *faults
    workload: register
    opts: {mode: replicated}
  - name: with Sentinel, the nodes converge
    workload: register
    plan:
      time: 29s
      steps:
        - {fault: "partition:leader", at: 2s, for: 5s}
        - {fault: "kill:leader", at: 11s, for: 4s}
        - {fault: "pause:leader", at: 20s, for: 4s}
    opts: {mode: sentinel, level: promised, reads: replica} # otherwise the primary answers for all nodes
  - name: Redlock has one holder
    workload: lock
    nemesis: ["partition:clients", "kill:one", "pause:one"] # its servers never talk to each other
    time: 20s
    interval: 9s
    keys: 3
    opts: {mode: independent, recipe: redlock, ttl: 2s, hold: 300ms} # Redlock assumes that holders finish in time
  - name: keys expire on time
    <<: *faults
    workload: cache
    keys: 4
    opts: {mode: replicated}
  - name: paused clients leave cache-aside fresh
    workload: cache-aside
    nodes: 1
    nemesis: pause:clients # no strategy is correct if a write cannot reach the cache
    time: 8s
    keys: 3
    opts: {mode: single, strategy: lease}
  - name: after partitions in rounds, nodes converge
    workload: register
    time: 45s
    opts: {plan: rounds, mode: sentinel, level: promised, reads: replica}
  - name: "control: a replica that is cut off is stale"
    workload: register
    nemesis: partition:leader
    time: 30s
    interval: 8s
    keys: 3
    opts: {mode: replicated, reads: replica}
    expect: {anomalies: stale-read}
