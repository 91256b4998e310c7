name: models
compare: true # this gives each case the schedule and the clients of compare_defaults.go
defaults: {on: docker}
runs:
  - name: etcd, linearizable reads
    system: etcd
    opts: {reads: linearizable}
    expect: valid
  - name: etcd, serializable reads
    system: etcd
    opts: {reads: serializable}
  - name: ZooKeeper, sync reads
    system: zookeeper
    version: 3.10.0
    opts: {reads: sync} # each read follows a sync
  - name: ZooKeeper, local reads
    system: zookeeper
    version: 3.10.0
    opts: {reads: local}
  - name: Redis Sentinel
    system: redis
    version: 8.8.0
    opts: {mode: sentinel}
  - name: Redis Sentinel, WAIT 1
    system: redis
    version: 8.8.0
    opts: {mode: sentinel, wait: 1}
  - name: Redis Sentinel, min-replicas-to-write 1
    system: redis
    version: 8.8.0
    opts: {mode: sentinel, config: min-replicas-to-write 1;min-replicas-max-lag 2} # the default lag of 10 s would outlast the partition
  - name: Redis, replica reads
    system: redis
    version: 8.8.0
    opts: {mode: replicated, reads: replica}
  - name: Redis Cluster
    system: redis
    version: 8.8.0
    opts: {mode: cluster}
  - name: Raft, linearizable reads
    system: raft
    opts: {reads: linearizable}
    expect: valid
  - name: Raft, lease reads
    system: raft
    opts: {reads: lease}
    expect: valid
  - name: Raft, local reads
    system: raft
    opts: {reads: local}
