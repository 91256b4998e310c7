# Three systems on Kubernetes, four tests at a time:
#   faultline suite --parallel 4 examples/kubernetes/suite.yaml
name: kubernetes
description: etcd, Redis and the bundled Raft store in pods, under partitions, delays, kills and pauses.
defaults:
  on: kubernetes
  workload: register
  nemesis: [partition, delay, kill, pause]
  time: 60s
  rate: 200
  retries-unknown: 2 # on a busy machine, too few operations may succeed
runs:
  - name: linearizable
    matrix:
      system: [etcd, raft]
    expect: valid
  - name: etcd's serializable reads
    system: etcd
    opts: {reads: serializable}
    expect:
      anomalies: stale-read
  - name: Redis with sentinels loses writes
    system: redis
    nemesis: ["partition:leader", delay, kill, pause]
    repeat: at least 1 of 2
    expect:
      anomalies: stale-read|lost-write|nonlinearizable
