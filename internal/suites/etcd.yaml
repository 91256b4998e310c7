# Checks what etcd documents.
name: etcd
description: >-
  etcd's registers, locks, caches, leases and watches, across elections, snapshots, restarts and power cuts.
parallel: auto # the cases start in their order, so those that reject most come first, and the short ones last

promises:
  - name: registers
    text: Reads, writes and transactions are linearizable.
    source: https://etcd.io/docs/v3.6/learning/api_guarantees/
    workloads: [register, append]
  - name: durability
    text: An acknowledged write stays, all members have the same data, and each member starts again after a crash.
    source: https://etcd.io/docs/v3.6/learning/api_guarantees/
    workloads: [set]
    anomalies: [lost, lost-write, resurrected, diverged, digest-mismatch, version-conflict, version-regression,
      no-recovery, panic, fatal, corruption]
  - name: locks
    text: A lock whose writes are guarded loses no update, and becomes free when its holder is gone.
    source: https://etcd.io/docs/v3.6/learning/why/#notes-on-the-usage-of-lock-and-lease
    workloads: [lock, election]
  - name: caches
    text: A key lasts as long as its lease, or until it is deleted.
    source: https://etcd.io/docs/v3.6/learning/api/#lease-api
    workloads: [cache]
  - name: cache-aside
    text: A cache that is filled by compare-and-set returns no value that the store has replaced.
    workloads: [cache-aside]
    anomalies: [diverged]
  - name: leases
    text: A lease lasts while it is renewed. Then it expires, all its keys disappear together, and no member accepts it.
    source: https://etcd.io/docs/v3.6/learning/api/#lease-api
    workloads: [session]
  - name: watches
    text: A watcher gets each event once, and in order.
    source: https://etcd.io/docs/v3.6/learning/api_guarantees/#watch-apis
    workloads: [watch]
  - name: progress
    text: A majority whose members can all reach each other takes writes.
    source: https://etcd.io/docs/v3.6/op-guide/failures/
    workloads: [register]
    anomalies: [outage, no-recovery]

defaults:
  system: etcd
  on: docker
  rate: 200
  retries-unknown: 1 # on a busy machine, too few operations may succeed
  expect: {known-bugs: unfixed}

x-opts: &opts
  form: mixed
  register:ops-per-key: 40 # nothing replaces the last value of an old key, so its loss shows in the end
  recipe: guarded # etcd documents that its mutex alone protects no data
  lock:ttl: 3s
  hold: 3s
  contention: 1
  session:ttl: 3s
  refusals: true
  bulk: 12000 # a member restores and defragments 10,000 records at a time
  cache:ttl: 4s
  cache:ops-per-key: 20 # with more, values would be replaced before they have travelled
  await-expiry: true
  without: mixed-transactions # etcd#18667
  watchers: 10
  min-ok: 10 # locks and cached values last for seconds here

# Many cases have these three rounds, after which a node leads that has just caught up:
#   {away: [follower1]}   a follower misses writes;
#   {away: [follower1]}   it returns and catches up, while the other follower leaves and falls behind;
#   {away: [leader]}      the other one returns, and only the first can win the election.
x-all: &all
  workload: register,lock,session,cache,set,watch
  concurrency: 6
  keys: 24
  rate: 600

x-races: &races
  form: mixed
  check-replies: true
  races: true
  refusals: true
  session:ttl: 2s
  register:ops-per-key: 40

runs:
  - name: requests race with each other and with the end of their lease
    tests: {registers: [], leases: [], watches: []}
    workload: register,session,append,watch
    concurrency: 9
    keys: 2
    rate: 0
    nemesis: none
    time: 5s
    opts: {<<: *races, register:ops-per-key: 400, min-ok: 10, without: mixed-transactions, watchers: 10, burst: 0, snapshot-count: 100000}
  - name: watchers get every event
    tests: {watches: []}
    workload: watch
    nemesis: ["admin:compact"]
    time: 10s
    rate: 0
    opts: {without: mixed-transactions}
  # The workloads session and watch make a member keep only 100 entries. A release that always keeps 5,000 gets a
  # burst of writes from the workload watch.
  - name: members catch up from a snapshot
    tests:
      registers: &snapshots [election, snapshot, partition]
      durability: *snapshots
      locks: *snapshots
      caches: *snapshots
      leases: *snapshots
      watches: *snapshots
    <<: *all
    # Locks and entries must outlast the snapshot and the election after it, which take seconds on a busy machine.
    opts: {<<: *opts, hold: 6s, cache:ttl: 8s}
    plan:
      rounds:
        - {for: 2s, then: "admin:bulk"}
        - {for: 500ms}
        - {away: [follower1], for: 2s}
        - {away: [follower1], for: 500ms}
        - {away: [leader], for: 4s}
        - {for: 2s}
        - {away: [follower1], for: 2s}
        - {away: [follower1], for: 500ms}
        - {away: [leader], for: 3s}
  - name: members restart
    tests:
      registers: &restarts [restart, power-cut, reconnect]
      durability: *restarts
      locks: *restarts
      caches: *restarts
      leases: *restarts
      watches: *restarts
    <<: *all
    opts: {<<: *opts, burst: 0, snapshot-count: 1000, catchup-entries: "", cache:ttl: 8s, cache:ops-per-key: 48}
    plan:
      rounds:
        - {for: 2s}
        - {away: [leader], silent: true, for: 500ms}
        - {for: 1500ms}
        - {away: [follower1], fault: kill, for: 500ms}
        - {away: [follower1], fault: stop, for: 500ms}
        - {away: [leader], fault: kill, for: 2s}
        - {for: 500ms, then: "admin:compact"}
        - {for: 200ms, then: "admin:bulk"} # after the compaction, so that it separates the revisions of keys
        - {for: 300ms, then: "admin:defragment"}
        - {away: [leader, follower1, follower2], fault: kill}
        - {for: 3s}
        - {away: [leader, follower1, follower2], fault: "disk:lose-unsynced"}
        - {for: 3s}
  - name: members catch up from the log
    tests:
      registers: &logs [election, log, truncation, compaction]
      durability: *logs
      locks: *logs
      caches: *logs
      leases: *logs
      watches: *logs
    <<: *all
    opts: {<<: *opts, burst: 0, snapshot-count: 100000, catchup-entries: ""} # "" is etcd's own value
    plan:
      rounds:
        - {for: 2500ms}
        - {away: [leader], silent: true, for: 1s}
        - {away: [follower1], for: 500ms, then: "admin:bulk"} # the follower then needs several messages
        - {away: [leader], for: 2s}
        - {for: 1s, then: "admin:compact"}
        - {for: 1s, then: "admin:defragment"}
        - {away: [follower1], for: 1s, then: "admin:compact"}
        - {away: [follower1], for: 500ms}
        - {away: [leader], for: 4s}
  # No snapshot repairs what a crash has left behind. The second crash hits a member that replays its log, or catches up.
  - name: members crash twice in a row
    tests: {registers: &crashes [interrupt, restart, power-cut], durability: *crashes, leases: *crashes}
    <<: *all
    workload: register,set,session,append
    rate: 400
    opts: {<<: *races, snapshot-count: 300, catchup-entries: ""}
    plan:
      rounds:
        - {for: 1s}
        - {away: [follower1], fault: kill, for: 200ms}
        - {for: 100ms, interrupt: {fault: kill, when: {node: absent1, after: sync, path: db, count: 4}}}
        - {for: 500ms}
        - {away: [follower1], fault: "disk:lose-unsynced", for: 200ms}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: absent1, before: sync, path: "*.wal", count: 2}}}
        - {for: 500ms}
        - {away: [leader], fault: kill, for: 200ms}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: absent1, after: create, path: "*.snap"}}}
        - {for: 500ms}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: leader, after: sync, path: "*.snap"}}}
        - {for: 500ms}
        - {for: 100ms, interrupt: {fault: "disk:torn", when: {node: follower1, after: write, path: db, count: 10}}}
        - {for: 500ms}
        - {for: 100ms, interrupt: {fault: "disk:torn", when: {node: follower1, after: write, path: "*.wal", count: 10}}}
        - {for: 1s}
  - name: registers are linearizable
    tests: {registers: [election, partition], progress: [election, partition]}
    expect: {known-bugs: unfixed, max-outage: 15s}
    workload: register
    concurrency: 12
    keys: 4
    rate: 800
    opts: {form: mixed, level: linearizable, snapshot-count: 100000}
    plan:
      rounds:
        - {for: 1s}
        - {away: [follower1], for: 1s}
        - {away: [follower1], silent: true, for: 1s}
        - {for: 1s}
        - {away: [leader], silent: true, for: 1s}
        - {for: 1s}
        - {away: [leader], fault: pause, for: 500ms}
        - {for: 1s}
        - {away: [follower1], fault: pause, for: 1s}
        - {for: 500ms}
        - {away: [leader], fault: kill, for: 500ms}
        - {for: 1s, then: "admin:transfer"}
        - {cut: "leader|follower1", silent: true, for: 3s} # long enough for that follower to call elections
        - {for: 1s}
  - name: members are interrupted while they install a snapshot
    tests: {registers: &installs [interrupt], durability: *installs, leases: *installs}
    <<: *all
    workload: register,set,session,watch
    rate: 400
    opts: {<<: *races, snapshot-count: 50, without: mixed-transactions, watchers: 10}
    plan:
      rounds:
        - {for: 1s}
        - {away: [n3], for: 2s}
        - {for: 300ms, interrupt: {fault: kill, when: {node: n3, after: write, path: "tmp*"}}}
        - {for: 300ms, interrupt: {fault: "disk:lose-unsynced", when: {node: n3, after: rename, path: "*.snap.db"}}}
        - {for: 300ms, interrupt: {fault: "disk:lose-unsynced", when: {node: n3, after: sync, path: "*.snap"}}}
        - {for: 300ms, interrupt: {fault: kill, when: {node: n3, before: rename, path: db}}}
        - {for: 300ms, interrupt: {fault: kill, when: {node: n3, after: rename, path: db}}}
        - {for: 500ms}
        - {away: [follower1], for: 2s}
        - {away: [follower1], for: 1s}
        - {for: 300ms, interrupt: {fault: kill, when: {node: leader, message: 30}}}
        - {for: 1s}
  # Only two members get the writes, and the sync of one is held. After the power cut, only that one returns
  # beside the third. So it must have all that it has acknowledged, first as a follower, and then as the leader.
  - name: a power cut loses no acknowledged write
    tests: {registers: [power-cut], durability: [power-cut]}
    workload: register,set
    concurrency: 12
    rate: 600
    opts: {form: mixed, register:ops-per-key: 40, snapshot-count: 200}
    plan:
      rounds:
        - {away: [follower2], for: 1s}
        - {away: [absent1], for: 300ms, interrupt: {fault: "call:hold", when: {node: follower1, before: sync, path: "*.wal"}}}
        - {away: [absent1, leader, follower1], fault: "disk:lose-unsynced"}
        - {away: [absent2], for: 1s}
        - {away: [absent1], for: 300ms, interrupt: {fault: "call:hold", when: {node: leader, before: sync, path: "*.wal"}}}
        - {away: [absent1, leader, follower1], fault: "disk:lose-unsynced"}
        - {away: [absent3], for: 1s}
        - {for: 1s}
        - {away: [leader, follower1, follower2], fault: "disk:torn"}
        - {for: 1s}
  - name: partitions in rounds lose no write
    tests: {durability: [election]}
    workload: set
    nemesis: [partition, kill]
    time: 30s
    opts: {plan: rounds}
  # Locks and elections rest on leases, so they meet the same faults here. A renewed lease can expire early if the leader
  # is paused: docs/findings.md.
  - name: unrenewed leases do not expire early, and a guarded lock loses no update
    tests: {caches: [election], leases: [election], locks: [partition]}
    workload: cache,session,lock,election
    concurrency: 9
    keys: 20
    rate: 400
    opts:
      form: mixed
      session:ttl: 2s
      refusals: true
      cache:ops-per-key: 60
      await-expiry: true
      recipe: guarded
      campaign: checked
      acquire: wait
      lock:ttl: 2s
      election:ttl: 2s
      hold: 500ms
      contention: 3
    plan:
      rounds:
        - {for: 3s}
        - {away: [leader], silent: true, for: 1500ms}
        - {for: 2s}
        - {away: [leader], fault: pause, for: 1500ms}
        - {for: 2s}
        - {away: [leader], fault: kill, for: 1500ms}
        - {for: 2s, then: "admin:transfer"}
        - {for: 2s}
  - name: dozens of transfers, compactions and defragmentations lose nothing
    tests: {registers: &tasks [election, compaction], durability: *tasks, watches: *tasks}
    <<: *all
    workload: register,set,watch
    rate: 800
    opts: {form: mixed, register:ops-per-key: 40, without: mixed-transactions, watchers: 10, burst: 0, snapshot-count: 100000, catchup-entries: ""}
    plan:
      time: 12s
      steps:
        - {fault: "admin:defragment", at: 500ms, for: 11s, opts: {on: all, every: 100ms}}
        - {fault: "admin:compact", at: 500ms, for: 4s, opts: {every: 100ms}} # a later one would remove a damaged revision
        - {fault: "admin:transfer", at: 1s, for: 7s, opts: {every: 200ms}}
  - name: a member is killed again and again while it compacts
    tests: {registers: [restart], watches: []}
    workload: register,watch
    rate: 600
    # The database commits after each change, so a kill can fall between any two.
    opts:
      backend-batch: 1
      compaction-batch: 1
      snapshot-count: 100000
      catchup-entries: ""
      register:ops-per-key: 40
      without: mixed-transactions
      watchers: 0
      burst: 0
    plan:
      time: 18s
      steps:
        - {fault: "admin:compact", at: 500ms, for: 15s}
        # A value counts as restarted only if it was written before its step began. So the loop has two steps.
        - {fault: restart, targets: [n1], at: 1s, for: 6500ms, opts: {every: 1500ms}}
        - {fault: restart, targets: [n1], at: 8500ms, for: 6500ms, opts: {every: 1500ms}}
  # Under a steady load, later writes commit the database, and hide what a compaction or a restart has left behind.
  - name: a member is killed while clients are silent
    tests: {watches: []}
    workload: watch
    rate: 150
    keys: 4
    opts: {compaction-batch: 1, backend-interval: 1m, lull: 900ms, watchers: 0, burst: 0, without: "transactions,past,future"}
    plan:
      time: 18s
      steps:
        - {fault: "admin:compact", at: 500ms, for: 17s, opts: {every: 40ms}} # it reaches the last write early in each lull
        - {fault: restart, targets: [n3], at: 1s, for: 16s, opts: {every: 1500ms}}
  - name: reads stay fresh on slow links and disks
    tests: {registers: []}
    workload: register
    concurrency: 18
    keys: 3
    rate: 600
    opts: {form: mixed}
    plan:
      time: 12s
      steps:
        - {fault: "loss:all", at: 1s, for: 5s, opts: {p: 0.05}}
        - {fault: "disk:slow", at: 7s, for: 3s, opts: {on: followers, by: 50ms}}
  - name: a member is killed in a defragmentation
    tests: {registers: [restart, compaction]}
    workload: register
    opts: {backend-interval: 1m, register:ops-per-key: 40}
    plan:
      time: 13s
      steps:
        - {fault: "admin:defragment", at: 2s, for: 10s, opts: {on: all, every: 500ms}}
        - {fault: kill, for: 1s, when: {after: create, path: "db.tmp.*"}}
        - &cut {fault: "disk:lose-unsynced", at: 5s, for: 200ms, when: {before: rename, path: "db.tmp.*"}}
        - {<<: *cut, at: 7500ms, when: {after: rename, path: "db.tmp.*"}}
        - {<<: *cut, at: 10s, when: {after: rename, path: "db.tmp.*", delay: 20ms}}
  - name: the same, with paused holders
    tests: {locks: []}
    workload: lock
    nemesis: pause:clients
    time: 12s
    keys: 3
    opts: {recipe: guarded, ttl: 2s, hold: 500ms}
  # The pause stops the leader's timers. So it still believes that it leads when its successor has already written.
  - name: a deposed leader returns no old value
    tests: {registers: [election, partition]}
    workload: register
    keys: 3
    opts: {form: mixed, timeout: 300ms, ops-per-key: 40} # old keys keep values from before the election
    plan:
      time: 8s
      steps:
        - {id: cut, fault: "partition:leader", at: 1s, for: 4500ms}
        - {fault: pause, for: 2500ms, when: {started: cut}}
  - name: "control: serializable reads are stale"
    workload: register
    plan:
      rounds:
        - {for: 1s}
        - {away: [follower1], silent: true, for: 2s}
        - {for: 1s}
        - {away: [follower1], silent: true, for: 2s}
    keys: 3
    opts: {reads: serializable}
    expect: {anomalies: stale-read}
  - name: paused clients leave cache-aside fresh
    tests: {cache-aside: []}
    workload: cache-aside
    nemesis: pause:clients # no strategy is correct if a write cannot reach the cache
    time: 8s
    keys: 3
    opts: {strategy: lease}
  - name: a single member loses no acknowledged write
    tests: {durability: [power-cut]}
    workload: set
    nodes: 1
    opts: {remove: 0, backend-interval: 1m} # only the log then has the writes
    plan:
      time: 6s
      steps:
        - {id: hold, fault: "call:hold", at: 1s, for: 1s, when: {before: sync, path: "*.wal"}}
        - {fault: "disk:lose-unsynced", for: 500ms, when: {started: hold, delay: 300ms}}
