name: mine
compare: true
runs:
  - {name: etcd, system: etcd}
  - {name: etcd with serializable reads, system: etcd, opts: {reads: serializable}}
  - {name: Redis Sentinel, system: redis}
