# Checks what ZooKeeper documents.
name: zookeeper
description: >-
  ZooKeeper's registers, locks, caches, sessions and watches, across elections, snapshots, restarts and power cuts.
parallel: auto # the cases start in their order, so those that reject most come first, and the short ones last

promises:
  - name: registers
    text: All clients see the writes in one order, and none sees an older state than before.
    source: https://zookeeper.apache.org/doc/r3.9.3/zookeeperProgrammers.html#ch_zkGuarantees
    workloads: [register, append, api]
  - name: durability
    text: An acknowledged write stays, all servers have the same data, and each server starts again after a crash.
    source: https://zookeeper.apache.org/doc/r3.9.3/zookeeperProgrammers.html#ch_zkGuarantees
    workloads: [set]
    anomalies: [lost, lost-write, resurrected, diverged, digest-mismatch, version-conflict, version-regression,
      no-recovery, fatal, corruption]
  - name: locks
    text: A lock has one holder, and becomes free when its holder is gone.
    source: https://zookeeper.apache.org/doc/r3.9.3/recipes.html#sc_recipes_Locks
    workloads: [lock, election]
  - name: caches
    text: A TTL znode lasts for its TTL after its last change, and is then deleted.
    source: https://zookeeper.apache.org/doc/r3.9.3/zookeeperProgrammers.html#TTL+Nodes
    workloads: [cache]
  - name: cache-aside
    text: A cache that is filled by compare-and-set returns no value that the store has replaced.
    workloads: [cache-aside]
    anomalies: [diverged]
  - name: sessions
    text: A session lasts while its client is active. Then it expires, its ephemeral znodes disappear together, and no server accepts it.
    source: https://zookeeper.apache.org/doc/r3.9.3/zookeeperProgrammers.html#ch_zkSessions
    workloads: [session]
  - name: watches
    text: A client gets the event of its watch before it sees the change.
    source: https://zookeeper.apache.org/doc/r3.9.3/zookeeperProgrammers.html#sc_WatchGuarantees
    workloads: [watch]
  - name: progress
    text: A majority whose servers can all reach each other takes writes.
    source: https://zookeeper.apache.org/doc/current/zookeeperAdmin.html#sc_zkMulitServerSetup
    workloads: [register]
    anomalies: [outage, no-recovery]

defaults:
  system: zookeeper
  version: 3.10.0
  on: docker
  rate: 200
  retries-unknown: 1 # on a busy machine, too few operations may succeed
  expect: {known-bugs: unfixed}

x-safe: &safe
  form: mixed
  reads: quorum # after a sync, a read can still be stale (ZOOKEEPER-1675); after a write it cannot
  first-start: false # ZooKeeper does not sync its first snapshot: docs/findings.md
  log-sync-share: -1 # ZOOKEEPER-2846
  register:ops-per-key: 40 # nothing replaces the last value of an old key, so its loss shows in the end

x-opts: &opts
  <<: *safe
  tick: 500ms
  sync-limit: 5
  session: 10s # it outlasts a restart
  timeout: 3s # a fresh JVM is slow, and a request that times out can block a lock for a whole session
  refusals: true
  lock:level: promised # no session protects a write that arrives after its end
  hold: 3s
  contention: 2
  cache:ttl: 8s
  cache:ops-per-key: 32 # with more, values would be replaced before they have travelled
  await-expiry: true
  min-ok: 10 # locks and cached values last for seconds here

# Many cases have these three rounds, after which a node leads that has just caught up:
#   {away: [follower1]}   a follower misses writes;
#   {away: [follower1]}   it returns and catches up, while the other follower leaves and falls behind;
#   {away: [leader]}      the other one returns, and only the first can win the election.
x-all: &all
  workload: register,lock,session,cache,set,watch
  concurrency: 12 # with fewer, too few locks are held while a server catches up
  keys: 48
  rate: 420

x-leader-faults: &leader-faults
  plan:
    rounds:
      - {for: 3s}
      - {away: [leader], silent: true, for: 1s}
      - {for: 1s}
      - {away: [leader], fault: pause, for: 1s}
      - {for: 1s}
      - {away: [leader], fault: kill, for: 1s}
      - {for: 2s}

x-lone-followers: &lone-followers
  workload: register
  keys: 3
  plan:
    rounds:
      - {for: 1s}
      - {away: [follower1], silent: true, for: 2s}
      - {for: 1s}
      - {away: [follower1], silent: true, for: 2s}

x-rounds: &rounds
  workload: set
  opts: {reads: local, level: promised}

runs:
  - name: requests race with each other and with the end of their session
    tests: {registers: [], sessions: []}
    workload: register,session,append
    concurrency: 9
    keys: 2
    rate: 0
    nemesis: none
    time: 5s
    opts: {form: mixed, reads: quorum, races: true, refusals: true, session: 2s, timeout: 3s, versions: znode, register:ops-per-key: 400, min-ok: 10}
  # With few clients, a server often applies the write of another one while it answers a read, and has none of its own.
  - name: reads and watches race with the writes of other servers
    tests: {watches: []}
    workload: watch
    concurrency: 6
    keys: 1
    rate: 0
    nemesis: none
    time: 4s
  - name: servers catch up from a snapshot
    tests:
      registers: &snapshots [election, snapshot, partition]
      durability: *snapshots
      locks: *snapshots
      caches: *snapshots
      sessions: *snapshots
      watches: *snapshots
    <<: *all
    opts: {<<: *opts, bulk: 3000} # the snapshot then fills many buffers, and overlaps more writes
    plan:
      rounds:
        - {for: 200ms, then: "admin:bulk"}
        - {for: 3300ms}
        - {away: [follower1], for: 2500ms}
        - {away: [follower1], for: 500ms}
        - {away: [leader], for: 5s}
  - name: servers restart
    tests:
      registers: &restarts [restart, power-cut, compaction, reconnect]
      durability: *restarts
      locks: *restarts
      caches: *restarts
      sessions: *restarts
      watches: *restarts
    <<: *all
    opts: {<<: *opts, snap-count: 600, cache:ttl: 16s, cache:ops-per-key: 64}
    plan:
      rounds:
        - {for: 6s}
        - {away: [leader, follower1, follower2], fault: "disk:lose-unsynced"} # the snapshots are lost, and the log is replayed
        - {for: 5s, then: "admin:purge"}
        - {for: 500ms}
        - {away: [leader, follower1, follower2], fault: kill}
        - {for: 4s}
  - name: servers catch up from the log
    tests:
      registers: &logs [election, log]
      durability: *logs
      locks: *logs
      caches: *logs
      sessions: *logs
      watches: *logs
    <<: *all
    opts: {<<: *opts, config: commitLogCount=100000}
    plan:
      rounds:
        - {for: 3s}
        - {away: [follower1], for: 2s}
        - {away: [follower1], for: 1500ms}
        - {away: [leader], for: 2s}
        - {for: 1s}
        - {away: [follower1], fault: kill, for: 500ms}
        - {away: [follower1], for: 500ms}
        - {away: [leader], for: 4s}
  # With more than 500 writes behind, a follower gets a snapshot. The epoch stays the same while a server crashes,
  # since ZooKeeper may not start after a crash in a new one: docs/findings.md.
  - name: servers are interrupted while they catch up
    tests: {registers: &installs [interrupt, snapshot], durability: *installs}
    workload: register,set
    concurrency: 12
    rate: 600
    opts: {<<: *safe, timeout: 3s, ops-together: 4}
    plan:
      rounds:
        - {for: 1s}
        - {away: [follower1], for: 1500ms}
        - {for: 100ms, interrupt: {when: {node: absent1, message: 4, half: true, port: 2888}}}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: follower2, after: write, path: "snapshot.*"}}}
        - {for: 100ms, interrupt: {fault: kill, when: {node: follower2, before: rename, path: currentEpoch.tmp}}}
        - {for: 300ms}
        - {away: [follower1], for: 1500ms}
        - {for: 300ms}
        - {away: [follower2], fault: "disk:lose-unsynced", for: 100ms}
        - {for: 500ms}
        - {away: [follower1], for: 200ms}
        - {for: 100ms, interrupt: {when: {node: absent1, message: 5, port: 2888}}}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: follower2, before: sync, path: "log.*"}}}
        - {for: 500ms}
        # From here on, no restart repairs what a broken catch-up has left in memory.
        - &lag {away: [follower1], for: 200ms}
        - {for: 100ms, interrupt: {when: {node: absent1, message: 4, half: true, port: 2888}}}
        - {for: 300ms}
        - *lag
        - {for: 100ms, interrupt: {when: {node: absent1, message: 5, port: 2888}}}
        - {for: 1s}
  - name: registers are sequentially consistent
    tests: {registers: [election, partition], watches: [election, partition]}
    workload: register,watch
    concurrency: 9
    keys: 6
    rate: 400
    opts: {form: mixed, reads: local, level: promised, move: on-error, log-sync-share: -1, config: commitLogCount=100000}
    plan:
      rounds:
        - {for: 2s}
        - {away: [follower1], silent: true, for: 1500ms}
        - {for: 1s}
        - {away: [leader], silent: true, for: 1s}
        - {for: 1s}
        - {away: [leader], fault: pause, for: 1s}
        - {for: 1s}
        - {away: [leader], fault: kill, for: 1s}
        - {for: 1s}
  # Only two servers get the writes, and the sync of one is held. After the power cut, only that one returns
  # beside the third. So it must have all that it has acknowledged, first as a follower, and then as the leader.
  - name: a power cut loses no acknowledged write
    tests: {registers: [power-cut], durability: [power-cut]}
    workload: register,set
    concurrency: 12
    rate: 400
    opts: *safe
    plan:
      rounds:
        - {away: [follower2], for: 1s}
        - {away: [absent1], for: 300ms, interrupt: {fault: "call:hold", when: {node: follower1, before: sync, path: "log.*"}}}
        - {away: [absent1, leader, follower1], fault: "disk:lose-unsynced"}
        - {away: [absent2], for: 1s}
        - {away: [absent1], for: 300ms, interrupt: {fault: "call:hold", when: {node: leader, before: sync, path: "log.*"}}}
        - {away: [absent1, leader, follower1], fault: "disk:lose-unsynced"}
        - {away: [absent3], for: 1s}
        - {for: 1s}
        - {away: [leader, follower1, follower2], fault: "disk:lose-unsynced"}
        - {for: 1s}
  - name: a lock has one holder
    tests: {locks: [partition], sessions: [election]}
    <<: *leader-faults
    workload: lock,election,session
    concurrency: 9
    rate: 300
    opts: {recipe: sequential, lock:level: promised, acquire: wait, hold: 500ms, contention: 3, refusals: true, log-sync-share: -1, min-ok: 10}
  # A former leader gets a TRUNC only if its successor has had no write, and otherwise a snapshot.
  - name: a server discards uncommitted writes
    tests: {registers: [truncation], durability: [truncation]}
    workload: register,set
    opts: {reads: quorum, log-sync-share: -1}
    plan:
      rounds:
        - {writes: 2}
        - {away: [leader], last-writes: nobody, end: ready}
        - {writes: 2}
        - {away: [follower2], writes: 2} # the former leader lags, and would win by its number
        - {away: [leader], writes: 2}
        - {writes: 2}
        - {away: [follower1], writes: 2}
        - {away: [leader], writes: 2}
        - {writes: 2}
        - {away: [leader], last-writes: nobody, writes: 2}
        - {writes: 2}
        - {away: [leader], last-writes: nobody, end: ready}
        - {writes: 2}
        - {away: [leader, follower1, follower2], fault: kill}
        - {writes: 2}
  - name: a dozen elections lose no write
    tests: {registers: &elections [election], durability: *elections, sessions: *elections}
    workload: register,set,session
    concurrency: 9
    rate: 450
    opts: {<<: *safe, config: commitLogCount=100000, races: true, refusals: true, session: 4s, timeout: 3s}
    plan:
      rounds: [{for: 1s}, &depose {away: [leader], for: 200ms}, *depose, *depose, *depose, *depose, *depose,
        *depose, *depose, *depose, *depose, *depose, *depose, {for: 1s}]
  - name: random partitions in rounds
    tests: {durability: []}
    workload: set
    time: 15s
    seed: 1 # other seeds can meet a known bug after which a server stays down, which takes minutes to prove
    opts: {plan: rounds, reads: local, level: promised, log-sync-share: -1} # ZOOKEEPER-2846 would end the rounds early
  - name: the rounds of ZOOKEEPER-2846
    tests: {durability: []}
    <<: *rounds
    nodes: 5
    plan:
      leader: n5 # among equal servers, the highest number wins
      rounds:
        - {away: [follower1, leader], last-writes: nobody, writes: 3}
        - {away: [absent1], writes: 3}
        - {away: [leader], end: ready}
        - {for: 1s} # a comparison would end the case at the known bug, and leave the rest untested
  - name: the rounds of a snapshot before TRUNC
    tests: {durability: []}
    <<: *rounds
    plan:
      rounds:
        - {away: [follower1], last-writes: nobody, interrupt: {when: {node: follower2, message: 2, port: 2888}}}
        - {away: [leader], end: ready}
        - {end: ready}
        - {for: 1s}
  - name: unrenewed TTL znodes do not expire early
    tests: {caches: [partition]}
    workload: cache
    keys: 100
    rate: 400
    opts: {reads: quorum, ttl: 4s, ops-per-key: 40, ttl-znode: young, await-expiry: true, log-sync-share: -1}
    plan:
      rounds:
        - {for: 4s}
        - {away: [leader], silent: true, for: 500ms}
        - {for: 2s}
        - {away: [leader], fault: pause, for: 500ms}
        - {for: 1s}
  # A server does not sync its own snapshots, so after a power cut its logs must have everything.
  - name: power cuts while a server begins a log lose no write
    tests: {registers: &rolls [power-cut], durability: *rolls}
    workload: register,set
    nodes: 1
    concurrency: 12
    rate: 600
    opts: {<<: *safe, snap-count: 100, ops-together: 8, timeout: 3s}
    plan:
      rounds:
        - {for: 1500ms}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: n1, after: create, path: "log.*"}}}
        - {for: 1s}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: n1, after: write, path: "snapshot.*"}}}
        - {for: 1s}
        - {for: 100ms, interrupt: {fault: kill, when: {node: n1, after: create, path: "snapshot.*"}}}
        - {for: 1s}
        - {for: 100ms, interrupt: {fault: "disk:lose-unsynced", when: {node: n1, after: sync, path: "log.*", count: 20}}}
        - {for: 1s}
  - name: clients move between servers that lag
    tests: {registers: [], sessions: [], watches: []}
    workload: register,session,watch
    concurrency: 9
    keys: 4
    rate: 450
    opts: {form: mixed, reads: sync, move: on-request, timeout: 3s}
    # The lag is longer than ZOOKEEPER-1675 can explain.
    plan: {time: 10s, steps: [{fault: delay, targets: [n1], at: 1s, for: 7s, opts: {by: 350ms}}]}
  - name: a majority takes writes when links are cut
    tests: {progress: [election, partition]}
    workload: register
    # Many writes to one znode overlap, and each must get its own version.
    concurrency: 15
    keys: 1
    rate: 600
    opts: {cas: 0, write: 6, ops-together: 12, versions: znode, level: promised}
    plan:
      rounds:
        - {for: 1s}
        - {cut: leader|follower1, for: 3s}
        - {for: 1s}
        - {away: [leader], silent: true, for: 2s}
    expect: {known-bugs: unfixed, max-outage: 20s}
  - name: the rounds of ZOOKEEPER-4643
    tests: {durability: []}
    <<: *rounds
    plan:
      rounds: # a leader's DIFF has a varying number of messages
        - &miss {away: [follower1], writes: 3}
        - {away: [leader], interrupt: {when: {node: absent1, message: 4, port: 2888}}}
        - &overtake {away: [leader], writes: 2}
        - {writes: 1}
        - *miss
        - {away: [leader], interrupt: {when: {node: absent1, message: 5, port: 2888}}}
        - *overtake
        - {writes: 1}
        - *miss
        - {away: [leader], interrupt: {when: {node: absent1, message: 6, port: 2888}}}
        - *overtake
  # The rounds of known bugs say whether this release, with these settings, has them.
  - name: the rounds of ZOOKEEPER-4925
    tests: {durability: []}
    <<: *rounds
    plan:
      rounds:
        - {away: [follower1], last-writes: nobody, writes: 2}
        - {away: [leader], writes: 2}
  - name: paused clients leave cache-aside fresh
    tests: {cache-aside: []}
    workload: cache-aside
    keys: 3
    opts: {strategy: lease, timeout: 3s} # a read that fills the cache makes at least four requests
    plan: # only clients are paused: no strategy is correct if a write cannot reach the cache
      time: 10s
      steps:
        - {fault: "pause:clients", at: 1s, for: 2s}
        - {fault: "pause:clients", at: 4s, for: 2500ms} # on a busy machine, a fresh JVM may answer no read during the first
  - name: a follower that is cut off completes no sync
    tests: {registers: [partition]}
    <<: *lone-followers
    rate: 60 # at a high rate, the follower is always waiting for a commit when it is cut off
    opts: {reads: sync, ops-together: 2}
  - name: "control: a server that is cut off is stale"
    <<: *lone-followers
    opts: {reads: local}
    expect: {anomalies: stale-read}
  - name: pipelined requests get the same replies
    tests: {registers: []}
    workload: api
    nodes: 1
    concurrency: 6
    opts: {compare-pipelining: true, timeout: 3s, min-ok: 10}
    plan: {time: 6s, steps: [{fault: kill, at: 4s, for: 200ms}]}
  - name: a single server is killed while it begins a log
    tests: {durability: [restart]}
    workload: set
    nodes: 1
    rate: 100
    opts: {snap-count: 50}
    plan: {time: 5s, steps: [{fault: kill, at: 1s, for: 200ms, when: {after: create, path: "log.*"}}]}
