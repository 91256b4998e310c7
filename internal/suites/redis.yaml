# Checks what Redis documents.
name: redis
description: >-
  Redis's registers, locks, caches and invalidations, alone, with Sentinel and as a Cluster, across fail-overs, resyncs,
  restarts and power cuts.
parallel: auto # the cases start in their order, so those that reject most come first, and the short ones last

promises:
  - name: registers
    text: A primary executes all commands in turn, and its replicas end with the same data.
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
    workloads: [register, append]
  - name: durability
    text: A crash loses only writes that were not synced, and a fail-over only those that the new primary had not received.
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
    workloads: [set, counter, durability]
    anomalies: [lost, lost-write, lost-synced-write, lost-earlier-write, no-recovery, fatal, corruption]
    after: [restart, election]
  - name: locks
    text: A lock has one holder until it expires, and then becomes free.
    source: https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/
    workloads: [lock]
  - name: caches
    text: A key lasts for its time to live, and no server returns it afterwards.
    source: https://redis.io/docs/latest/commands/expire/
    workloads: [cache]
  - name: cache-aside
    text: A cache that is filled by compare-and-set returns no value that the store has replaced.
    workloads: [cache-aside]
  - name: tracking
    text: A client that has cached a key gets an invalidation when the key changes.
    source: https://redis.io/docs/latest/develop/reference/client-side-caching/
    workloads: [watch]
  - name: safeguards
    text: With WAIT, with min-replicas-to-write and in a Cluster, a primary that is cut off stops acknowledging writes.
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
    workloads: [register]
    anomalies: [unsafe-acknowledgement]
  - name: progress
    text: If a majority of the sentinels cannot reach the primary, a replica takes its place.
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
    workloads: [register]
    anomalies: [outage]
  - name: promotion
    text: Sentinel promotes the replica with the best priority, then the one with most data, and never one with the priority 0.
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
    workloads: [register]
    anomalies: [wrong-promotion]

defaults:
  system: redis
  version: 8.8.0
  on: docker
  rate: 200
  retries-unknown: 1 # on a busy machine, too few operations may succeed
  expect: {known-bugs: unfixed}
  opts: {fsync: always, form: mixed} # with the default, everysec, Redis allows a crash to lose writes

x-lasting: &lasting
  register:ops-per-key: 40 # nothing replaces the last value of an old key, so its loss shows in the end
  check-replies: true

x-opts: &opts
  <<: *lasting
  cache:ttl: 4s
  cache:ops-per-key: 30 # with more, values would be replaced before they have travelled
  renew-keys: true
  min-ok: 10 # locks and cached values last for seconds here

# Redis reads and sends in blocks of 16 KiB, and has other code for arguments from 32 KiB on.
x-large: &large
  value-size: 0..40KiB

x-all: &all
  concurrency: 6
  keys: 24
  rate: 600

runs:
  # Keys expire all the time, while other clients watch, renew, replace or lock them.
  - name: requests race with each other and with expiry
    tests: {registers: [], caches: [], locks: []}
    workload: register,cache,lock,counter,append
    nodes: 1
    concurrency: 6
    keys: 8
    rate: 0
    nemesis: none
    time: 4s
    opts: {mode: single, check-replies: true, renew-keys: true, cache:ttl: 200ms, cache:ops-per-key: 30, lock:level: promised}
  # At this speed, a read often comes before the server's own search for expired keys.
  - name: cached reads race with writes and with expiry
    tests: {tracking: []}
    workload: watch
    nodes: 1
    concurrency: 6
    keys: 4
    rate: 0
    nemesis: none
    time: 3s
    opts: {mode: single}
  - name: a power cut loses no confirmed write
    tests: {durability: []}
    workload: durability
    time: 12s
    rate: 0
    opts: {fsync: everysec, check-replies: true} # WAITAOF then confirms writes
  # Redis promises most if no fail-over can happen: one primary executes all commands in turn.
  - name: registers at the primary are linearizable
    tests:
      registers: &restarts [restart, power-cut, compaction, reconnect]
      durability: *restarts
      tracking: *restarts
      caches: [restart, compaction]
    <<: *all
    workload: register,cache,set,counter,watch
    opts: {<<: *opts, mode: replicated, rdb-preamble: "no", save-delay: 2ms}
    plan:
      rounds:
        - {for: 2s}
        - {away: [leader], end: at-once, for: 500ms}
        - {for: 500ms}
        - {away: [leader], fault: pause, end: at-once, for: 1s}
        - {for: 2s, then: "admin:rewrite"}
        - {for: 500ms}
        - {away: [leader], fault: kill, end: at-once, for: 500ms}
        - {for: 3s}
        - {for: 200ms, interrupt: {fault: "call:hold", when: {node: n1, before: sync, path: "*.aof"}}}
        - {away: [n1], fault: "disk:lose-unsynced", end: at-once}
        - {for: 2s}
  - name: replicas catch up
    tests:
      registers: &catch-ups [log, snapshot, partition]
      durability: *catch-ups
      caches: *catch-ups
      tracking: *catch-ups
    <<: *all
    workload: register,cache,set,counter,watch
    opts: {<<: [*opts, *large], mode: replicated, reads: replica, level: promised, stray-requests: true, backlog: 2048} # n3 misses 1 MB
    plan:
      rounds:
        - {for: 2s}
        - {away: [n2], for: 1s}
        - {for: 1s}
        - {away: [n3], for: 4s} # its keys expire, and no DEL reaches it
        - {for: 1s}
        - {away: [n1], end: at-once, for: 2s}
        - {writes: 1}
        - {for: 2s}
        - {away: [n2], fault: kill, for: 500ms} # it then gets a full resync
        - {for: 2s}
  # After its restart, a replica gets a full resync. It is promoted, since the other one lags.
  # Then it must start from its own files.
  - name: a fail-over loses only the last writes
    tests:
      registers: &fail-overs [election, snapshot, power-cut]
      durability: *fail-overs
      caches: *fail-overs
    <<: *all
    workload: register,cache,set,counter
    opts: {<<: [*opts, *large], mode: sentinel, level: "linearizable:until-failover", follow: 500ms, cache:ttl: 16s, cache:ops-per-key: 80}
    plan:
      rounds:
        - {for: 1s}
        - {away: [follower1], fault: kill, for: 3s}
        - {away: [follower1], for: 500ms}
        - {away: [leader], fault: kill, for: 3s}
        - {away: [absent1, leader, follower1], fault: "disk:lose-unsynced", end: at-once}
        - {away: [absent1], for: 4s}
        - {for: 1s}
  - name: keys expire on time
    tests:
      registers: *restarts
      caches: *restarts
      locks: *restarts
    <<: *all
    workload: register,lock,cache
    keys: 120
    rate: 1500
    opts: {<<: *opts, mode: replicated, lock:level: promised, lock:ttl: 4s, hold: 3s, contention: 1}
    plan:
      rounds:
        - {for: 3s}
        - {away: [n1], fault: kill, end: at-once, for: 500ms}
        - {for: 3s, then: "admin:rewrite"}
        - {for: 2s}
        - {away: [n1], fault: "disk:lose-unsynced", end: at-once, for: 500ms}
        - {for: 3s, then: "admin:rewrite"}
        - {away: [n1], fault: stop, end: at-once, for: 500ms}
        - {for: 4s}
  # The first messages of a link are its handshake. The later ones end somewhere in a command or a transaction.
  - name: replicas are interrupted while they catch up
    tests: {registers: &interrupts [interrupt, log], durability: *interrupts}
    <<: *all
    workload: register,set,append
    opts: {<<: [*lasting, *large], mode: replicated, reads: replica, level: promised, backlog: 32768, min-length: 4, read-only: 30}
    plan:
      rounds:
        - {for: 500ms}
        # After each crash, n3 needs a full resync.
        - {away: [n3], fault: kill, end: at-once, for: 100ms}
        - {for: 100ms, interrupt: {fault: kill, when: {node: n3, after: write, path: "temp-*.rdb"}}}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: n3, after: rename, path: dump.rdb}}}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: n3, after: rename, path: "*.manifest"}}}
        - {for: 100ms, interrupt: {when: {node: n3, message: 14}}}
        - {for: 500ms}
        # From here on, no full resync repairs a replica.
        - {away: [n2, n3], for: 300ms, end: at-once}
        - &tear2 {away: [n3], for: 100ms, interrupt: {when: {node: n2, message: 13, half: true}}}
        - &tear3 {away: [n2], for: 100ms, interrupt: {when: {node: n3, message: 15, half: true}}}
        - *tear2
        - *tear3
        - *tear2
        - *tear3
        - *tear2
        - *tear3
        - *tear2
        - *tear3
        - *tear2
        - *tear3
        - {for: 1s}
  # Redis syncs its folders itself, so it must survive a file system that keeps only what POSIX promises.
  - name: power cuts in a rewrite lose no write
    tests: {durability: &rewrites [power-cut, compaction], registers: *rewrites}
    <<: *all
    nodes: 1
    workload: register,set,counter,append
    opts: {<<: *lasting, mode: single, first-start: false, save-delay: 200us}
    plan:
      time: 15s
      steps:
        - {fault: "admin:rewrite", at: 200ms, for: 14s, opts: {every: 200ms}}
        - &cut {fault: "disk:lose-unsynced", at: 1s, for: 100ms, opts: {names: posix}, when: {after: create, path: "*.incr.aof"}}
        - {<<: *cut, at: 2500ms, when: {before: rename, path: "*.manifest"}}
        - {<<: *cut, at: 4s, when: {after: rename, path: "*.manifest"}}
        - {<<: *cut, at: 5500ms, when: {before: sync, path: "temp-rewriteaof-*"}}
        - {<<: *cut, at: 7s, when: {after: rename, path: "*.base.*"}}
        - {<<: *cut, at: 8500ms, when: {after: rename, path: "*.base.*", delay: 30ms}}
        - {<<: *cut, at: 10s, when: {after: delete, path: "*.aof"}}
        - {<<: *cut, at: 11500ms, when: {after: create, path: "*.incr.aof", delay: 10ms}}
        - {<<: *cut, at: 13s, when: {before: sync, path: "*.incr.aof", count: 50}}
  - name: a Cluster moves slots and primaries without a loss
    tests: {registers: [migration, election], caches: [migration], locks: []}
    <<: *all
    nodes: 6
    concurrency: 12
    keys: 12
    workload: register,lock,cache
    opts: {<<: *opts, mode: cluster, register:ops-per-key: 0, lock:level: promised, lock:ttl: 4s, hold: 2s, contention: 1, stray-requests: true}
    plan:
      time: 18s
      steps:
        - {fault: "delay:all", at: 1s, for: 1500ms, opts: {by: 200ms}} # a replica that answered a read would be stale
        - {fault: "admin:reshard", at: 3s, for: 9s, opts: {every: 10ms}}
        - {fault: "admin:failover", at: 14s, for: 1s, opts: {every: 1h}} # a second one can lose writes: docs/findings.md
  # Slow links widen the moment in which both nodes could take writes.
  - name: manual fail-overs lose no write
    tests: {durability: [election]}
    <<: *all
    nodes: 6
    concurrency: 12
    workload: set,counter
    rate: 300
    # With a gap of less than four node timeouts, Redis loses writes: docs/findings.md. The old primary pauses only the
    # writes, so it may answer a read after its successor has written.
    opts: {mode: cluster, failover-gap: 8500ms, level: "eventual:durable"}
    plan:
      time: 22s
      steps:
        - {fault: "delay:all", at: 500ms, for: 21s, opts: {by: 10ms}}
        - {fault: "admin:failover", at: 1s, for: 20s, opts: {every: 200ms}}
  - name: a Cluster stops a primary that is cut off
    tests: {safeguards: [partition], registers: [election], durability: [election], caches: []}
    <<: *all
    nodes: 6
    concurrency: 12
    workload: register,cache,set
    opts: {<<: *opts, mode: cluster, level: "linearizable:until-failover", stray-requests: true}
    plan:
      rounds:
        - {for: 2s}
        - {away: [leader], silent: true, for: 3s}
        - {for: 2s}
        - {away: [leader], fault: kill, for: 1s}
        - {for: 2s}
  - name: with appendfsync everysec, a power cut loses only seconds
    tests: {durability: [power-cut]}
    workload: set
    nodes: 2
    keys: 1 # its set outgrows its compact form of 512 elements, and a rewrite needs many commands for it
    opts: {mode: replicated, fsync: everysec, level: promised, elements: 2000, rdb-preamble: "no", check-replies: true}
    plan: # an overloaded machine may lose 9 s, so the work and the silence last longer
      rounds:
        - {for: 10s}
        - {away: [n1], fault: "disk:lose-unsynced", end: at-once}
        - {for: 200ms, then: "admin:rewrite"}
        - {for: 1s, quiet: 9500ms}
        - {away: [n1], fault: "disk:lose-unsynced", end: at-once}
  - name: a deposed primary discards its writes
    tests:
      registers: &deposed [election, truncation]
      durability: *deposed
      caches: *deposed
      progress: [election]
    expect: {known-bugs: unfixed, max-outage: 20s}
    <<: *all
    workload: register,cache,set,counter
    opts: {<<: *opts, mode: sentinel, level: promised, reads: replica, stray-requests: true, cache:ttl: 16s, cache:ops-per-key: 80}
    plan:
      rounds:
        - {for: 2s}
        - {away: [leader], silent: true, for: 1s}
        - {for: 1s}
        - {cut: "leader|follower1", silent: true, for: 2s}
  # Only n4 may replace n1. The priority of n2 forbids that, n3 has less data, and n5 has most data but a worse priority.
  - name: with Sentinel, the nodes converge
    tests: {registers: [election], progress: [election], promotion: [election]}
    workload: register
    nodes: 5
    plan:
      rounds:
        - {cut: "n1|n3", for: 1s}
        - {cut: "n1|n3+n4", for: 1500ms}
        - {away: [n1], fault: kill, for: 500ms}
        - {away: [leader], fault: pause, for: 500ms}
    opts:
      mode: sentinel
      down-after: 2s # replicas then stay fit for a promotion for 20 s, even if the sentinels must vote twice
      priorities: 100 0 10 10 100
      level: promised
      reads: replica # otherwise the primary answers for all nodes
      stray-requests: true
  - name: after partitions in rounds, nodes converge
    tests: {registers: []}
    workload: register
    time: 15s
    opts: {plan: rounds, mode: sentinel, level: promised, reads: replica}
  - name: Redlock has one holder
    tests: {locks: []}
    workload: lock
    keys: 3
    opts: {mode: independent, recipe: redlock, level: promised, ttl: 2s, hold: 300ms} # Redlock assumes that holders finish in time
    nemesis: ["partition:clients", "kill:one", "pause:one"] # its servers never talk to each other
    time: 20s
    interval: 9s
  - name: power cuts after a rewrite lose no confirmed write
    tests: {durability: []}
    workload: durability
    rate: 400
    opts: {fsync: everysec, check-replies: true, first-start: false, save-delay: 2ms}
    plan:
      time: 13s
      steps:
        - {fault: "admin:rewrite", at: 200ms, for: 12s, opts: {every: 600ms}}
        - {<<: *cut, at: 1s, when: {after: rename, path: "*.base.*", delay: 20ms}}
        - {<<: *cut, at: 3s, when: {after: rename, path: "*.base.*", delay: 200ms}}
        - {<<: *cut, at: 5s, when: {after: create, path: "*.incr.aof", delay: 10ms}}
        - {<<: *cut, at: 7s, when: {after: rename, path: "*.base.*", delay: 50ms}}
        - {<<: *cut, at: 9s, when: {after: rename, path: "*.manifest"}}
        - {<<: *cut, at: 11s, when: {after: rename, path: "*.base.*", delay: 100ms}}
  - name: min-replicas-to-write stops a lone primary
    tests: {safeguards: [partition], registers: []}
    workload: register
    rate: 60 # more writes would fill the connections to the replicas, which can stop a primary too
    opts: {mode: replicated, ops-together: 2, config: "min-replicas-to-write 1;min-replicas-max-lag 1"}
    plan: {time: 11s, steps: [{fault: "partition:leader", at: 1s, for: 8500ms}]}
  - name: WAIT counts only replicas that have the write
    tests: {safeguards: [partition], registers: []}
    workload: register
    opts: {mode: replicated, wait: 1}
    plan: {time: 7s, steps: [{fault: "partition:leader", at: 1s, for: 2s}, {fault: "pause:followers", at: 4500ms, for: 1500ms}]}
  - name: "control: a replica that is cut off is stale"
    workload: register
    plan:
      rounds:
        - {for: 1s}
        - {away: [follower1], silent: true, for: 2s}
        - {for: 1s}
        - {away: [follower1], silent: true, for: 2s}
    keys: 3
    opts: {mode: replicated, reads: replica}
    expect: {anomalies: stale-read}
  - name: paused clients leave cache-aside fresh
    tests: {cache-aside: []}
    workload: cache-aside
    nodes: 1
    nemesis: pause:clients # no strategy is correct if a write cannot reach the cache
    time: 8s
    keys: 3
    opts: {mode: single, strategy: lease}
  - name: of two compare-and-sets, one wins
    tests: {registers: [], durability: []}
    workload: register,counter
    nodes: 1
    keys: 2
    rate: 2000
    nemesis: pause
    time: 5s
    opts: {mode: single, ops-together: 4, check-replies: true}
