name: locks
description: Clients compete for one lock, and update the data that it guards. These data are outside the lock service, as rows in your database would be. Each cell comes from runs in one situation.
compare: true
parallel: 3 # the runs mostly wait for leases to end
notes:
  - >-
    A case passes if it has shown what the vendor's documentation predicts, which can be a lost update. Raft is the store that comes with faultline.
    docs/reference/workloads.md describes each recipe, such as "guarded".
  - >-
    Leases and ZooKeeper's sessions last 4 s if someone is cut off or paused. If servers fail or clocks jump, they last 8 s, and a holder works for 4 s without looking at its lock.
    "Safe" depends on that: a holder that works for longer than its lease, or ignores that its session is lost, is like a paused one.
  - >-
    Some servers have short timers here, so that a run takes seconds. Sentinel gives up a primary after 1 s instead of 30 s, and ZooKeeper has a tickTime of 0.5 s
    instead of the 2 s of its sample configuration. So the cells of a fail-over also give a result with default timers; the other locks of ZooKeeper have the same sessions.
    A lost primary admits a second holder only if the first one works for longer than the fail-over, so with default timers that holder works for 36 s.
    With a tickTime of 2 s, a session ends up to 2 s late. After a split vote, Sentinel tries again after 6 s in all runs, and by default after 6 minutes.
    etcd always has its default timers. ZooKeeper notices at once that a server's process has died, but needs five ticks if its machine falls silent.
  - >-
    Redis has an append-only file, which it syncs once a second. By default it has none, and a restart forgets every lock since the last snapshot.
    With appendfsync always, a restart forgets no lock and no token, but a fail-over still can.
  - >-
    The restarts break a condition of Redlock. Redis's documentation asks for appendfsync always, or that a server which has crashed stays away for longer than a lease,
    as in "one server lost". It also warns that a jump of the clock can admit a second holder.
  - >-
    Raft needs clocks that agree within 50 ms. A real server reads the time of day only at its start, so it is safe from a jump only until it restarts.
    The simulator shows what a wrong clock does to it.
  - >-
    The runs avoid two known defects, which docs/findings.md describes. A leader of etcd that was paused can revoke leases early, and no server is paused here.
    ZooKeeper cannot start after a power cut soon after its first start, so its files are synced before the run.
  - >-
    Each lock meets a situation at its worst moment. With Sentinel, the lost primary has not yet sent the lock to its replicas.
    With Redlock, the holder has reached only two of the three servers, and the fault hits one of these.
defaults:
  on: docker
  workload: lock
  opts: {ttl: 4s, hold: 400ms, data: outside} # ZooKeeper's sessions last 4 s too
  expect: any
  retries-unknown: 1 # on a busy machine, too few operations may succeed

x-situations:
  # Clients at every node want the same lock. The partition outlasts a fail-over and then a lease.
  - &leader
    keys: 1
    concurrency: 6
    opts.work: 100ms # two holders lose an update only if their work overlaps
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

  # The other faults hit the servers when a holder has read the data. Its work outlasts a restart or a fail-over, and
  # ends well within its lease. So an update is lost only if the servers give that lock to another client too early.
  - &working
    opts.ttl: 8s
    opts.work: 4s
    opts.min-ok: 1 # a run would otherwise go on until it has many of these slow updates
    opts.timeout: 10s
  - &zk-long
    opts.session: 8s
    opts.first-start: false # ZooKeeper does not sync its first snapshot: docs/findings.md
  # Each node has a client here, since the one other client of a scenario could be that of the leader.
  - &at-each-node
    <<: *working
    keys: 1
    concurrency: 3
    opts.timeout: 1s # a request that was forwarded to the dead leader must be tried again
  - &lost
    <<: *at-each-node
    plan: '{time: 17s, steps: [{fault: kill:leader, at: 1s, when: {holder: true}, for: 5s}]}'
  - &restart
    <<: *at-each-node
    plan: '{time: 17s, steps: [{fault: disk:lose-unsynced, at: 1s, when: {holder: true}, for: 100ms, opts: {"on": leader}}]}'
  - &crash
    <<: *working
    plan: '{scenario: free, steps: [{fault: disk:lose-unsynced, when: {holder: true}, for: 100ms, opts: {"on": all}}]}'
  - &clock
    <<: *working
    plan: '{scenario: free, steps: [{fault: clock:jump, when: {holder: true}, for: 3s, opts: {"on": leader, by: 10s, way: ahead}}]}'

  # A single server has no leader, so these schedules name it.
  - &single-lost
    <<: *working
    plan: '{scenario: free, steps: [{fault: kill, targets: [n1], when: {holder: true}, for: 5s}]}'
  - &single-clock
    <<: *working
    plan: '{scenario: free, steps: [{fault: clock:jump, targets: [n1], when: {holder: true}, for: 3s, opts: {by: 10s, way: ahead}}]}'
  # Redis answers before it replicates. Cutting off the primary just before a grant makes that short window certain.
  # Now and then, the two other sentinels each vote for themselves, and try again only after the holder's work. So this
  # case runs twice, and the primary stays down for longer than a second election takes.
  - &sentinel-lost
    <<: *working
    repeat: 2
    plan: >-
      {scenario: free, steps: [{fault: partition:leader, when: {request: "*", op: acquire}, for: 1s},
      {fault: kill, targets: [n1], when: {holder: true}, for: 10s}]}
  # Under a load, the two primaries would give the same token to two working holders only by chance.
  - &sentinel-leader
    <<: *working
    plan: '{scenario: free, steps: [{fault: partition:leader, when: {request: "*", op: acquire}, for: 5s}]}'
  # The holder's request to n3 is lost. So it has the lock on n1 and n2, and n2 decides whether another client can get it.
  - &redlock-lost
    <<: *working
    plan: >-
      {scenario: free, steps: [{fault: request:reset, when: {request: SET, op: acquire, count: 3}, for: 100ms},
      {fault: kill, targets: [n2], when: {holder: true}, for: 5s}]}
  - &redlock-restart
    <<: *working
    plan: >-
      {scenario: free, steps: [{fault: request:reset, when: {request: SET, op: acquire, count: 3}, for: 100ms},
      {fault: disk:lose-unsynced, targets: [n2], when: {holder: true}, for: 100ms}]}
  - &redlock-clock
    <<: *working
    plan: >-
      {scenario: free, steps: [{fault: request:reset, when: {request: SET, op: acquire, count: 3}, for: 100ms},
      {fault: clock:jump, targets: [n2], when: {holder: true}, for: 3s, opts: {by: 10s, way: ahead}}]}
  # In a container, the jump never reaches the bundled store, which reads the time of day only when it starts.
  - &simulated-clock
    <<: *working
    on: sim
    seed: 1
    keys: 1
    concurrency: 3
    rate: 50
    opts.vary: false
    plan: '{time: 17s, steps: [{fault: clock:jump, at: 2s, for: 3s, opts: {"on": leader, by: 10s, way: ahead}}]}'

  # With default timers, ZooKeeper needs 10 s to notice a partition, and Sentinel 30 s.
  - &zk-slow-leader
    <<: *leader
    opts.tick: 2s
    plan: '{time: 23s, steps: [{fault: partition:leader, at: 2s, for: 20s}]}'
  - &sentinel-timers {opts.down-after: 30s, opts.sentinel-timers: default}
  - &sentinel-slow-leader
    <<: [*leader, *sentinel-timers]
    plan: '{time: 42s, steps: [{fault: partition:leader, at: 1s, for: 40s}]}'
  # A shorter lease would end before the fail-over, and so rightly admit the next holder. The partition outlasts the
  # fail-over too, or the kernel could still deliver the lock that the dead primary had sent.
  - &sentinel-slow-lost
    <<: [*working, *sentinel-timers]
    opts.ttl: 45s
    opts.work: 36s
    plan: >-
      {scenario: free, steps: [{fault: partition:leader, when: {request: "*", op: acquire}, for: 40s},
      {fault: kill, targets: [n1], when: {holder: true}, for: 40s}]}

x-locks:
  - &zk-sequential {system: zookeeper, version: 3.10.0, opts: {recipe: sequential}}
  - &zk-fenced {system: zookeeper, version: 3.10.0, opts: {recipe: sequential, data: fenced}}
  - &zk-ephemeral {system: zookeeper, version: 3.10.0, opts: {recipe: ephemeral}}
  - &zk-naive {system: zookeeper, version: 3.10.0, opts: {recipe: naive}}
  - &etcd-mutex {system: etcd, opts: {recipe: mutex, heartbeat: 100ms, election: 1s}} # its default timers
  - &etcd-guarded {system: etcd, opts: {recipe: guarded, data: fenced, heartbeat: 100ms, election: 1s}}
  - &redis-single {system: redis, version: 8.8.0, nodes: 1, opts: {mode: single}}
  - &redis-sentinel {system: redis, version: 8.8.0, opts: {mode: sentinel, follow: 500ms}}
  - &redis-fenced {system: redis, version: 8.8.0, opts: {mode: sentinel, follow: 500ms, data: fenced}}
  - &redlock {system: redis, version: 8.8.0, opts: {mode: independent, recipe: redlock}}
  - &raft-lease {system: raft, opts: {recipe: lease}}
  - &raft-fenced {system: raft, opts: {recipe: fenced, data: fenced}}

# Redis syncs its log once a second. Its power cuts run twice, since that sync can come just before one of them.
# The first situation has every lock, and so gives the rows their order.
runs:
  - {name: "ZooKeeper, sequential: holder cut off", <<: [*zk-sequential, *cut]}
  - {name: "ZooKeeper, fenced: holder cut off", <<: [*zk-fenced, *cut]}
  - {name: "ZooKeeper, ephemeral: holder cut off", <<: [*zk-ephemeral, *cut]}
  - {name: "ZooKeeper, naive: holder cut off", <<: [*zk-naive, *cut]}
  - {name: "etcd, mutex: holder cut off", <<: [*etcd-mutex, *cut]}
  - {name: "etcd, guarded: holder cut off", <<: [*etcd-guarded, *cut]}
  - {name: "Redis, one server: holder cut off", <<: [*redis-single, *cut]}
  - {name: "Redis, Sentinel: holder cut off", <<: [*redis-sentinel, *cut]}
  - {name: "Redis, Sentinel, fenced: holder cut off", <<: [*redis-fenced, *cut]}
  - {name: "Redis, Redlock: holder cut off", <<: [*redlock, *cut]}
  - {name: "Raft, lease: holder cut off", <<: [*raft-lease, *cut]}
  - {name: "Raft, fenced: holder cut off", <<: [*raft-fenced, *cut]}

  # These runs are the longest, so they begin early.
  - {name: "Redis, Sentinel: one server lost; with default timers", <<: [*redis-sentinel, *sentinel-slow-lost]}
  - {name: "Redis, Sentinel, fenced: one server lost; with default timers", <<: [*redis-fenced, *sentinel-slow-lost]}
  - {name: "Redis, Sentinel: leader cut off; with default timers", <<: [*redis-sentinel, *sentinel-slow-leader]}
  - {name: "ZooKeeper, sequential: leader cut off; with default timers", <<: [*zk-sequential, *zk-slow-leader]}
  - {name: "ZooKeeper, sequential: one server lost; with default timers", <<: [*zk-sequential, *lost, *zk-long], opts.tick: 2s}

  - {name: "ZooKeeper, sequential: leader cut off", <<: [*zk-sequential, *leader]}
  - {name: "ZooKeeper, fenced: leader cut off", <<: [*zk-fenced, *leader]}
  - {name: "ZooKeeper, ephemeral: leader cut off", <<: [*zk-ephemeral, *leader]}
  - {name: "ZooKeeper, naive: leader cut off", <<: [*zk-naive, *leader]}
  - {name: "etcd, mutex: leader cut off", <<: [*etcd-mutex, *leader]}
  - {name: "etcd, guarded: leader cut off", <<: [*etcd-guarded, *leader]}
  - {name: "Redis, Sentinel: leader cut off", <<: [*redis-sentinel, *leader]}
  - {name: "Redis, Sentinel, fenced: leader cut off", <<: [*redis-fenced, *sentinel-leader]}
  - {name: "Raft, lease: leader cut off", <<: [*raft-lease, *leader]}
  - {name: "Raft, fenced: leader cut off", <<: [*raft-fenced, *leader]}

  - {name: "ZooKeeper, sequential: holder paused", <<: [*zk-sequential, *pause]}
  - {name: "ZooKeeper, fenced: holder paused", <<: [*zk-fenced, *pause]}
  - {name: "ZooKeeper, ephemeral: holder paused", <<: [*zk-ephemeral, *pause]}
  - {name: "ZooKeeper, naive: holder paused", <<: [*zk-naive, *pause]}
  - {name: "etcd, mutex: holder paused", <<: [*etcd-mutex, *pause]}
  - {name: "etcd, guarded: holder paused", <<: [*etcd-guarded, *pause]}
  - {name: "Redis, one server: holder paused", <<: [*redis-single, *pause]}
  - {name: "Redis, Sentinel: holder paused", <<: [*redis-sentinel, *pause]}
  - {name: "Redis, Sentinel, fenced: holder paused", <<: [*redis-fenced, *pause]}
  - {name: "Redis, Redlock: holder paused", <<: [*redlock, *pause]}
  - {name: "Raft, lease: holder paused", <<: [*raft-lease, *pause]}
  - {name: "Raft, fenced: holder paused", <<: [*raft-fenced, *pause]}

  - {name: "ZooKeeper, sequential: one server lost", <<: [*zk-sequential, *lost, *zk-long]}
  - {name: "ZooKeeper, fenced: one server lost", <<: [*zk-fenced, *lost, *zk-long]}
  - {name: "ZooKeeper, ephemeral: one server lost", <<: [*zk-ephemeral, *lost, *zk-long]}
  - {name: "ZooKeeper, naive: one server lost", <<: [*zk-naive, *lost, *zk-long]}
  - {name: "etcd, mutex: one server lost", <<: [*etcd-mutex, *lost]}
  - {name: "etcd, guarded: one server lost", <<: [*etcd-guarded, *lost]}
  - {name: "Redis, one server: one server lost", <<: [*redis-single, *single-lost]}
  - {name: "Redis, Sentinel: one server lost", <<: [*redis-sentinel, *sentinel-lost]}
  - {name: "Redis, Sentinel, fenced: one server lost", <<: [*redis-fenced, *sentinel-lost]}
  - {name: "Redis, Redlock: one server lost", <<: [*redlock, *redlock-lost]}
  - {name: "Raft, lease: one server lost", <<: [*raft-lease, *lost]}
  - {name: "Raft, fenced: one server lost", <<: [*raft-fenced, *lost]}

  - {name: "ZooKeeper, sequential: one server restarts", <<: [*zk-sequential, *restart, *zk-long]}
  - {name: "ZooKeeper, fenced: one server restarts", <<: [*zk-fenced, *restart, *zk-long]}
  - {name: "ZooKeeper, ephemeral: one server restarts", <<: [*zk-ephemeral, *restart, *zk-long]}
  - {name: "ZooKeeper, naive: one server restarts", <<: [*zk-naive, *restart, *zk-long]}
  - {name: "etcd, mutex: one server restarts", <<: [*etcd-mutex, *restart]}
  - {name: "etcd, guarded: one server restarts", <<: [*etcd-guarded, *restart]}
  - {name: "Redis, Sentinel: one server restarts", <<: [*redis-sentinel, *restart], repeat: 2 of 2}
  - {name: "Redis, Sentinel, fenced: one server restarts", <<: [*redis-fenced, *restart], repeat: 2 of 2}
  - {name: "Redis, Redlock: one server restarts", <<: [*redlock, *redlock-restart], repeat: 2 of 2}
  - {name: "Raft, lease: one server restarts", <<: [*raft-lease, *restart]}
  - {name: "Raft, fenced: one server restarts", <<: [*raft-fenced, *restart]}

  - {name: "ZooKeeper, sequential: crash", <<: [*zk-sequential, *crash, *zk-long]}
  - {name: "ZooKeeper, fenced: crash", <<: [*zk-fenced, *crash, *zk-long]}
  - {name: "ZooKeeper, ephemeral: crash", <<: [*zk-ephemeral, *crash, *zk-long]}
  - {name: "ZooKeeper, naive: crash", <<: [*zk-naive, *crash, *zk-long]}
  - {name: "etcd, mutex: crash", <<: [*etcd-mutex, *crash]}
  - {name: "etcd, guarded: crash", <<: [*etcd-guarded, *crash]}
  - {name: "Redis, one server: crash", <<: [*redis-single, *crash], repeat: 2 of 2}
  - {name: "Redis, Sentinel: crash", <<: [*redis-sentinel, *crash], repeat: 2 of 2}
  - {name: "Redis, Sentinel, fenced: crash", <<: [*redis-fenced, *crash], repeat: 2 of 2}
  - {name: "Redis, Redlock: crash", <<: [*redlock, *crash], repeat: 2 of 2}
  - {name: "Raft, lease: crash", <<: [*raft-lease, *crash]}
  - {name: "Raft, fenced: crash", <<: [*raft-fenced, *crash]}

  - {name: "ZooKeeper, sequential: clock jumps", <<: [*zk-sequential, *clock, *zk-long]}
  - {name: "ZooKeeper, fenced: clock jumps", <<: [*zk-fenced, *clock, *zk-long]}
  - {name: "ZooKeeper, ephemeral: clock jumps", <<: [*zk-ephemeral, *clock, *zk-long]}
  - {name: "ZooKeeper, naive: clock jumps", <<: [*zk-naive, *clock, *zk-long]}
  - {name: "etcd, mutex: clock jumps", <<: [*etcd-mutex, *clock]}
  - {name: "etcd, guarded: clock jumps", <<: [*etcd-guarded, *clock]}
  - {name: "Redis, one server: clock jumps", <<: [*redis-single, *single-clock]}
  - {name: "Redis, Sentinel: clock jumps", <<: [*redis-sentinel, *clock]}
  - {name: "Redis, Sentinel, fenced: clock jumps", <<: [*redis-fenced, *clock]}
  - {name: "Redis, Redlock: clock jumps", <<: [*redlock, *redlock-clock]}
  - {name: "Raft, lease: clock jumps", <<: [*raft-lease, *clock]}
  - {name: "Raft, fenced: clock jumps", <<: [*raft-fenced, *clock]}
  - {name: "Raft, lease: clock jumps; in the simulator", <<: [*raft-lease, *simulated-clock]}
  - {name: "Raft, fenced: clock jumps; in the simulator", <<: [*raft-fenced, *simulated-clock]}
