# Correct configurations under faults that they must tolerate. Any anomaly would be a bug in
# faultline. Run this suite with `make controls`.
name: controls
description: Correct configurations under partition, kill, pause and pause:clients, 5 runs of 30 s each; any anomaly would be a false alarm.
defaults:
  on: docker
  time: 30s
  interval: 7s
  rate: 400 # low enough for a busy machine
  nemesis: [partition, kill, pause, pause:clients]
  opts: {min-ok: 10}
  repeat: 5 of 5
  expect: valid
runs:
  - name: etcd, linearizable registers
    system: etcd
    workload: register
  - name: etcd, the guarded lock
    system: etcd
    workload: lock
    keys: 3
    opts: {recipe: guarded, ttl: 2s, hold: 600ms, min-ok: 5}
  - name: registers of
    workload: register
    matrix:
      system: [raft, paxos]
  - name: locks of
    workload: lock
    keys: 3
    matrix:
      system: [raft, paxos]
      opts.recipe: [fenced, lease]
  - name: cache of
    workload: cache
    matrix:
      system: [raft, paxos]
    nemesis: [partition, kill, pause] # pause:clients does not apply to the cache workload
