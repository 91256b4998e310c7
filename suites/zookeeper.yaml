# Checks what ZooKeeper documents.
name: zookeeper
description: >-
  ZooKeeper's registers, locks and caches under partitions, kills and pauses, checked against what it promises.
defaults:
  system: zookeeper
  on: docker
  rate: 200
  retries-unknown: 1 # on a busy machine, too few operations may succeed

# Each fault outlasts the 2.5 s after which the servers give up on each other, and is followed by 4 s in which they
# catch up. A server that is killed while it catches up can hit ZOOKEEPER-2354 or ZOOKEEPER-4643.
x-faults: &faults
  plan:
    time: 27s
    steps:
      - {fault: "partition:leader", at: 2s, for: 4s}
      - {fault: "pause:leader", at: 10s, for: 4s}
      - {fault: "kill:leader", at: 18s, for: 4s}

runs:
  - name: registers are sequentially consistent
    <<: *faults
    workload: register
    opts: {reads: local, level: promised}
  - name: a lock has one holder
    plan:
      time: 31s
      steps:
        - {fault: "partition:leader", at: 2s, for: 4s}
        - {fault: "pause:leader", at: 10s, for: 4s}
        # The dead leader's clients keep their locks until their sessions end. Only then can others get a lock.
        - {fault: "kill:leader", at: 18s, for: 9s}
    workload: lock
    keys: 3
    opts: {recipe: sequential, hold: 500ms} # no holder outlives its session, which lasts 4 s
  - name: TTL znodes never expire early
    <<: *faults
    workload: cache
    keys: 4
    # After a sync, a read can still be stale (ZOOKEEPER-1675). After a write it cannot.
    opts: {reads: quorum, ttl: 1s}
  - name: cache-aside with leases is never stale
    workload: cache-aside
    nemesis: pause:clients # no strategy is correct if a write cannot reach the cache
    time: 12s
    keys: 3
    opts: {strategy: lease}
  - name: "control: a server that is cut off is stale"
    workload: register
    plan:
      time: 32s
      steps: # if n1 is the leader in one partition, it is a follower in the next
        - {fault: partition, targets: [n1], at: 3s, for: 3s}
        - {fault: partition, targets: [n1], at: 11s, for: 3s}
        - {fault: partition, targets: [n1], at: 19s, for: 3s}
        - {fault: partition, targets: [n1], at: 27s, for: 3s}
    keys: 3
    online: true # so it ends at the first stale read
    opts: {reads: local}
    expect: {anomalies: stale-read}
