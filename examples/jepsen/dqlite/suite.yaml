# The workloads and faults of https://github.com/canonical/jepsen.dqlite
name: dqlite
defaults: {system: store.yaml, on: docker, time: 30s, concurrency: 6, rate: 100}
runs:
  - name: faults
    matrix:
      workload: [append, bank]
      nemesis: [partition, delay, pause, stop, kill, "disk:lose-unsynced", member]
  - name: sets
    workload: set
    matrix:
      nemesis: [[partition, kill], member]
