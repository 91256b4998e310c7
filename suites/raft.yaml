# Checks the bundled Raft store. It needs no Docker.
name: raft
description: >-
  The bundled Raft store's registers, locks and caches under partitions, kills and pauses, on real processes and in
  the simulator. The simulator also tests watches, sessions, elections and power cuts.
defaults:
  system: raft
  on: local
  rate: 400
  retries-unknown: 1 # on a busy machine, too few operations may succeed

x-faults: &faults
  nemesis: ["partition:leader", "kill:leader", "pause:leader"]
  time: 15s
  interval: 6s

# The simulator also checks Raft's invariants inside the store. With fixed seeds, it always gives the same result.
x-simulated: &simulated
  on: sim
  seed: 1
  time: 20s
  keys: 3
  rate: 0
  retries-unknown: 0
  opts.vary: "false"

runs:
  - name: simulated registers
    <<: *simulated
    workload: register
    nemesis: [partition, kill, pause]
    interval: 3s
    repeat: 10
  - name: simulated registers, quick restarts
    <<: *simulated
    workload: register
    nemesis: [partition, "restart:leader", "restart:all", "disk:lose-unsynced"]
    interval: 4s
    opts: {partition.interval: 700ms}
    repeat: 5
  - name: simulated registers, a bad network
    <<: *simulated
    workload: register
    nemesis: ["duplicate:all", "reorder:all", "loss:all", "kill:leader"]
    interval: 4s
    opts: {duplicate.for: 3s, duplicate.p: 0.5, reorder.for: 3s, reorder.p: 0.3, kill.interval: 1500ms}
    repeat: 5
  - name: simulated registers, changing members
    <<: *simulated
    workload: register
    nemesis: [member, partition]
    opts: {member.on: majority}
    repeat: 5
  - name: simulated locks
    <<: *simulated
    workload: lock
    nemesis: [partition, kill, "pause:clients"]
    matrix: {opts.recipe: [fenced, lease]}
    repeat: 3
  - name: simulated caches
    <<: *simulated
    workload: cache
    nemesis: [partition, "kill:leader", pause]
    interval: 3s
    repeat: 3
  - name: simulated registers, all nodes restart
    <<: *simulated
    workload: register
    nemesis: ["restart:all"] # afterwards, no node knows which entries are committed
    interval: 1500ms
    repeat: 5
  - name: simulated registers, power cuts
    <<: *simulated
    workload: register
    nemesis: ["disk:lose-unsynced", "disk:torn", kill]
    interval: 3s
    repeat: 5
  - name: simulated registers, many elections
    <<: *simulated
    workload: register
    nemesis: ["restart:leader", partition, "delay:all"]
    interval: 1s
    opts: {delay.by: 50ms, delay.for: 8s, delay.interval: 10s} # with slow messages, candidates overlap
    repeat: 10
  - name: simulated registers, lost messages
    <<: *simulated
    workload: register
    nemesis: ["restart:leader", "loss:all"]
    interval: 1s
    opts: {loss.p: 0.2, loss.for: 8s, loss.interval: 10s} # many requests are unanswered when their leader restarts
    repeat: 10
  - name: simulated watches
    <<: *simulated
    workload: watch
    nemesis: [partition, kill, "admin:compact"]
    interval: 4s
    opts: {watchers: 10} # few enough for short runs
    repeat: 10
  - name: simulated sessions
    <<: *simulated
    workload: session
    nemesis: [partition, "kill:leader", restart]
    interval: 4s
    repeat: 10
  - name: simulated elections
    <<: *simulated
    workload: election
    nemesis: [partition, kill, "pause:clients"]
    interval: 5s
    opts: {ttl: 500ms} # shorter than a fault
    matrix: {opts.hold: [1s, 20s]} # leaders that resign often, and leaders that stay until a fault
    repeat: 10
  - name: registers are linearizable
    <<: *faults
    workload: register
    opts: {level: linearizable} # the case then passes only if reads have reached a node that lags
  - name: a fenced lock loses no update
    <<: *faults
    workload: lock
    nemesis: ["partition:leader", "kill:leader", "pause:leader", "pause:clients"]
    keys: 3
    opts: {recipe: fenced}
  - name: a lock has one holder within its lease
    <<: *faults
    workload: lock
    keys: 3
    opts: {recipe: lease}
  - name: keys expire on time
    <<: *faults
    workload: cache
  - name: paused clients leave cache-aside fresh
    workload: cache-aside
    nemesis: pause:clients # no strategy is correct if a write cannot reach the cache
    time: 8s
    keys: 3
    opts: {strategy: lease}
  - name: partitions in rounds lose no write
    workload: set
    nemesis: [partition, kill]
    time: 20s
    opts: {plan: rounds}
  - name: "control: local reads are stale"
    workload: register
    nemesis: partition:one
    time: 30s
    interval: 8s
    keys: 3
    opts: {reads: local}
    expect: {anomalies: stale-read}
