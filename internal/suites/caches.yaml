name: caches
description: Clients set, read and delete entries in five stores while their servers fail. Three strategies keep Redis in front of etcd while their clients race or die. Each cell comes from runs in one situation.
compare: true
parallel: 2 # with more, two cores would not keep up with the clients
notes:
  - >-
    Some servers have short timers here, so that a run takes seconds. A cell that depends on such a timer also gives its result with default timers.
    ZooKeeper has a tickTime of 0.5 s instead of the 2 s of its sample configuration, and looks for expired znodes every 0.1 s instead of every 60 s.
    So by default an entry can be a minute late, which is longer than these runs. Sentinel gives up a primary after 1 s instead of 30 s.
    After a split vote it tries again after 6 s in all runs, and by default after 6 minutes.
    A Redis primary begins a full resync at once instead of after 5 s. etcd always has its default timers, with which an entry lives for at least 2 s.
  - >-
    Redis has an append-only file, which it syncs once a second. By default it has none, and a restart loses all writes since the last snapshot.
    "Replica reads" has a fixed primary, so no fail-over can undo a write, but nobody can write while that primary is away.
  - >-
    Raft is the store that comes with faultline. It needs clocks that agree within 50 ms. A real server reads the time of day only at its start,
    so it is safe from a jump only until it restarts. The simulator shows what a wrong clock does to it.
  - >-
    The runs avoid three known defects, which docs/findings.md describes. A leader of etcd that was paused can revoke leases early, and no server is paused here.
    ZooKeeper cannot start after a power cut soon after its first start, so its files are synced before the run.
    ZooKeeper can delete an expired znode just after it was modified, and here each set creates a new one.
  - >-
    In "one server lost", the leader's last messages to the other servers are lost too. Entries live for 1 to 4 s or for ever, and the clocks jump by 3 s.
    A server that still answers while it is cut off gets older with the partition, which lasts 6 to 8 s, and with default timers longer than a fail-over.
  - >-
    Some damage needs no fault, and so can appear in any column. ZooKeeper's followers and Redis's replicas answer from their own copies, and etcd and ZooKeeper look for expired entries only now and then.
  - >-
    A row without TTL keeps its entries for ever. A time to live does not prevent stale reads, but it limits how old they are.
defaults:
  on: docker
  expect: any
  retries-unknown: 1 # on a busy machine, too few operations may succeed

x-situations:
  - &entries
    workload: cache
    concurrency: 12n
    keys: 120
    rate: 300
    opts.ttl: 4s # etcd needs whole seconds, also for a quarter of this time
    opts.ops-per-key: 12 # so a key changes about every 5 s, and many entries outlive their time
    opts.timeout: 500ms
  # The other clients of a node that is cut off read only until their first write hangs.
  - &reading
    <<: *entries
    opts.readers: 3
  # Each partition lasts until the server has noticed it, and until the others have a leader.
  - &leader
    <<: *reading
    plan: '{time: 13500ms, steps: [{fault: partition:leader, at: 3s, for: 8s}]}'
  # The brief delay records who leads. The partition hits the follower that has written.
  - &follower
    <<: *reading
    plan: >-
      {time: 11s, steps: [{fault: delay:leader, at: 1s, for: 100ms, opts: {by: 10ms}},
      {fault: partition, at: 3s, when: {after: write, node: followers}, for: 6s}]}
  # The real-time clocks of all servers jump ahead by 3 s, and later back again.
  - &clocks
    <<: *entries
    plan: '{time: 15s, steps: [{fault: clock:jump, at: 3s, for: 4s, opts: {"on": all, by: 3s, way: ahead}}]}'
  # In a container, the jump never reaches the bundled store, which reads the time of day only when it starts.
  - &simulated {on: sim, seed: 1, opts.vary: false}
  # These faults undo less than a second of writes. With more writes on each key, an old value is usually there to return.
  - &busy
    <<: *entries
    opts.ops-per-key: 24
  # The leader dies before the others have its last writes. The cut outlasts its death, since the kernel would still
  # deliver what it has sent. It stays down until two sentinels that have each voted for themselves have tried again.
  - &lost
    <<: *busy
    plan: >-
      {time: 17s, steps: [{id: cut, fault: partition:leader, at: 3s, for: 3s},
      {fault: kill:leader, when: {started: cut, delay: 400ms}, for: 10s}]}
  # Redis may have synced just before a power cut, so there are two.
  - &restart
    <<: *busy
    plan: >-
      {time: 13s, steps: [{fault: disk:lose-unsynced, at: 3s, for: 100ms, opts: {"on": leader}},
      {fault: disk:lose-unsynced, at: 9500ms, for: 100ms, opts: {"on": leader}}]}
  - &crash
    <<: *busy
    plan: >-
      {time: 15s, steps: [{fault: disk:lose-unsynced, at: 3s, for: 100ms, opts: {"on": all}},
      {fault: disk:lose-unsynced, at: 10500ms, for: 100ms, opts: {"on": all}}]}
  # The leader is cut off just before it gets a set, or a delete, of a cached key. Nobody writes that key again.
  # The resets let a replica reconnect at once after the partition, instead of waiting for TCP.
  - &set
    workload: cache
    plan: '{scenario: write-read, steps: [{fault: partition:leader, when: {request: "*", op: set}, for: 8s, opts: {connections: reset}}]}'
  - &delete
    workload: cache
    plan: '{scenario: delete, steps: [{fault: partition:leader, when: {request: "*", op: delete}, for: 8s, opts: {connections: reset}}]}'
  # A client has its answer from etcd, but reaches Redis only after another client's whole write.
  - &fill
    plan: '{scenario: miss, steps: [{fault: request:hold, when: {reply: Range, op: read}, until: {rival: done}, for: 3s}]}'
  - &writers
    plan: '{scenario: write-write, steps: [{fault: request:hold, when: {reply: Put, op: write}, until: {rival: done}, for: 3s}]}'
  # etcd has the client's write, but Redis never learns of it.
  - &dies
    plan: '{scenario: write-read, steps: [{fault: request:kill-client, when: {reply: Put, op: write}, for: 100ms}]}'
  - &load
    nemesis: none
    time: 8s
    rate: 300

  # With default timers, ZooKeeper needs 10 s to notice a partition, and Sentinel 30 s.
  - &zk-leader
    <<: *reading
    plan: '{time: 18s, steps: [{fault: partition:leader, at: 3s, for: 13s}]}'
  - &zk-follower
    <<: *reading
    plan: >-
      {time: 16s, steps: [{fault: delay:leader, at: 1s, for: 100ms, opts: {by: 10ms}},
      {fault: partition, at: 3s, when: {after: write, node: followers}, for: 11s}]}
  - &zk-lost
    <<: *busy
    plan: >-
      {time: 19s, steps: [{id: cut, fault: partition:leader, at: 3s, for: 3s},
      {fault: kill:leader, when: {started: cut, delay: 400ms}, for: 14s}]}
  - &sentinel-leader
    <<: *reading
    rate: 150
    plan: '{time: 43s, steps: [{fault: partition:leader, at: 2s, for: 39s}]}'
  # The replicas keep their connections until the fail-over, so the cut must last that long to keep the last writes away.
  - &sentinel-lost
    <<: *busy
    rate: 150
    plan: >-
      {time: 43s, steps: [{id: cut, fault: partition:leader, at: 2s, for: 39s},
      {fault: kill:leader, when: {started: cut, delay: 400ms}, for: 39s}]}

x-default-timers:
  - &zk-timers {opts.tick: 2s, opts.ttl-check: 60s}
  - &sentinel-timers {opts.down-after: 30s, opts.sentinel-timers: default}
  - &replica-timers {opts.config: repl-diskless-sync-delay 5;repl-ping-replica-period 10;repl-timeout 60}

x-caches:
  - &etcd {system: etcd, opts: {heartbeat: 100ms, election: 1s}} # its defaults
  - &zookeeper {system: zookeeper, version: 3.10.0}
  - &sentinel {system: redis, version: 8.8.0, opts: {mode: sentinel, follow: 500ms}}
  - &replicas {system: redis, version: 8.8.0, opts: {mode: replicated, reads: replica}}
  - &raft {system: raft}
  - &zk-first-start {opts.first-start: false} # ZooKeeper does not sync its first snapshot: docs/findings.md
  - &aside {system: redis+etcd, version: redis=8.8.0, workload: cache-aside, opts.mark-misses: true}

runs:
  - {name: "etcd: leader cut off", <<: [*etcd, *leader]}
  - {name: "etcd: follower cut off", <<: [*etcd, *follower]}
  - {name: "etcd: wrong clocks", <<: [*etcd, *clocks]}
  - {name: "etcd: set in a fail-over", <<: [*etcd, *set]}
  - {name: "etcd: delete in a fail-over", <<: [*etcd, *delete]}
  - {name: "etcd: one server lost", <<: [*etcd, *lost]}
  - {name: "etcd: one server restarts", <<: [*etcd, *restart]}
  - {name: "etcd: crash", <<: [*etcd, *crash]}
  - {name: "ZooKeeper: leader cut off", <<: [*zookeeper, *leader]}
  - {name: "ZooKeeper: follower cut off", <<: [*zookeeper, *follower]}
  - {name: "ZooKeeper: wrong clocks", <<: [*zookeeper, *clocks]}
  - {name: "ZooKeeper: set in a fail-over", <<: [*zookeeper, *set]}
  - {name: "ZooKeeper: delete in a fail-over", <<: [*zookeeper, *delete]}
  - {name: "ZooKeeper: one server lost", <<: [*zookeeper, *lost]}
  - {name: "ZooKeeper: one server restarts", <<: [*zookeeper, *restart, *zk-first-start]}
  - {name: "ZooKeeper: crash", <<: [*zookeeper, *crash, *zk-first-start]}
  - {name: "ZooKeeper: leader cut off; with default timers", <<: [*zookeeper, *zk-leader, *zk-timers]}
  - {name: "ZooKeeper: follower cut off; with default timers", <<: [*zookeeper, *zk-follower, *zk-timers]}
  - {name: "ZooKeeper: wrong clocks; with default timers", <<: [*zookeeper, *clocks, *zk-timers]}
  - {name: "ZooKeeper: one server lost; with default timers", <<: [*zookeeper, *zk-lost, *zk-timers]}
  - {name: "ZooKeeper: one server restarts; with default timers", <<: [*zookeeper, *restart, *zk-first-start, *zk-timers]}
  - {name: "ZooKeeper: crash; with default timers", <<: [*zookeeper, *crash, *zk-first-start, *zk-timers]}
  - {name: "Redis, Sentinel: leader cut off", <<: [*sentinel, *leader]}
  - {name: "Redis, Sentinel: follower cut off", <<: [*sentinel, *follower]}
  - {name: "Redis, Sentinel: wrong clocks", <<: [*sentinel, *clocks]}
  - {name: "Redis, Sentinel: set in a fail-over", <<: [*sentinel, *set]}
  - {name: "Redis, Sentinel: delete in a fail-over", <<: [*sentinel, *delete]}
  - {name: "Redis, Sentinel: one server lost", <<: [*sentinel, *lost]}
  - {name: "Redis, Sentinel: one server restarts", <<: [*sentinel, *restart]}
  - {name: "Redis, Sentinel: crash", <<: [*sentinel, *crash]}
  - {name: "Redis, Sentinel: leader cut off; with default timers", <<: [*sentinel, *sentinel-leader, *sentinel-timers]}
  - {name: "Redis, Sentinel: one server lost; with default timers", <<: [*sentinel, *sentinel-lost, *sentinel-timers]}
  - {name: "Redis, replica reads: leader cut off", <<: [*replicas, *leader]}
  - {name: "Redis, replica reads: follower cut off", <<: [*replicas, *follower]}
  - {name: "Redis, replica reads: wrong clocks", <<: [*replicas, *clocks]}
  - {name: "Redis, replica reads: set in a fail-over", <<: [*replicas, *set]}
  - {name: "Redis, replica reads: delete in a fail-over", <<: [*replicas, *delete]}
  - {name: "Redis, replica reads: one server lost", <<: [*replicas, *lost]}
  - {name: "Redis, replica reads: one server restarts", <<: [*replicas, *restart]}
  - {name: "Redis, replica reads: crash", <<: [*replicas, *crash]}
  - {name: "Redis, replica reads: one server lost; with default timers", <<: [*replicas, *lost, *replica-timers]}
  - {name: "Raft: leader cut off", <<: [*raft, *leader]}
  - {name: "Raft: follower cut off", <<: [*raft, *follower]}
  - {name: "Raft: wrong clocks", <<: [*raft, *clocks]}
  - {name: "Raft: wrong clocks; in the simulator", <<: [*raft, *clocks, *simulated]}
  - {name: "Raft: set in a fail-over", <<: [*raft, *set]}
  - {name: "Raft: delete in a fail-over", <<: [*raft, *delete]}
  - {name: "Raft: one server lost", <<: [*raft, *lost]}
  - {name: "Raft: one server restarts", <<: [*raft, *restart]}
  - {name: "Raft: crash", <<: [*raft, *crash]}
  - {name: "cache-aside, write-through: late fill", opts.strategy: write-through, <<: [*aside, *fill]}
  - {name: "cache-aside, write-through: two writers", opts.strategy: write-through, <<: [*aside, *writers]}
  - {name: "cache-aside, write-through: no faults", opts.strategy: write-through, <<: [*aside, *load]}
  - {name: "cache-aside, write-through: client dies", opts.strategy: write-through, <<: [*aside, *dies]}
  - {name: "cache-aside, invalidate: late fill", opts.strategy: invalidate, <<: [*aside, *fill]}
  - {name: "cache-aside, invalidate: two writers", opts.strategy: invalidate, <<: [*aside, *writers]}
  - {name: "cache-aside, invalidate: no faults", opts.strategy: invalidate, <<: [*aside, *load]}
  - {name: "cache-aside, invalidate: client dies", opts.strategy: invalidate, <<: [*aside, *dies]}
  - {name: "cache-aside, invalidate, TTL 2 s: late fill", opts.strategy: invalidate, opts.entry-ttl: 2s, <<: [*aside, *fill]}
  - {name: "cache-aside, invalidate, TTL 2 s: two writers", opts.strategy: invalidate, opts.entry-ttl: 2s, <<: [*aside, *writers]}
  - {name: "cache-aside, invalidate, TTL 2 s: no faults", opts.strategy: invalidate, opts.entry-ttl: 2s, <<: [*aside, *load]}
  - {name: "cache-aside, invalidate, TTL 2 s: client dies", opts.strategy: invalidate, opts.entry-ttl: 2s, <<: [*aside, *dies]}
  - {name: "cache-aside, lease: late fill", opts.strategy: lease, <<: [*aside, *fill]}
  - {name: "cache-aside, lease: two writers", opts.strategy: lease, <<: [*aside, *writers]}
  - {name: "cache-aside, lease: no faults", opts.strategy: lease, <<: [*aside, *load]}
  - {name: "cache-aside, lease: client dies", opts.strategy: lease, <<: [*aside, *dies]}
  - {name: "cache-aside, lease, TTL 2 s: late fill", opts.strategy: lease, opts.entry-ttl: 2s, <<: [*aside, *fill]}
  - {name: "cache-aside, lease, TTL 2 s: two writers", opts.strategy: lease, opts.entry-ttl: 2s, <<: [*aside, *writers]}
  - {name: "cache-aside, lease, TTL 2 s: no faults", opts.strategy: lease, opts.entry-ttl: 2s, <<: [*aside, *load]}
  - {name: "cache-aside, lease, TTL 2 s: client dies", opts.strategy: lease, opts.entry-ttl: 2s, <<: [*aside, *dies]}
