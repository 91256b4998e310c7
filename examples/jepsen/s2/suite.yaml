# The operations and the model of https://github.com/s2-streamstore/s2-verification, on Redis Streams.
name: s2
defaults: {system: redis, client: .venv/bin/python streams.py, workload: custom, keys: 3, time: 20s}
runs:
  - name: one server that syncs each write
    opts: {mode: single, fsync: always}
    matrix:
      nemesis: [[kill, pause], "disk:lose-unsynced", "client:cut"]
  - name: a fail-over loses appends
    nemesis: "partition:leader"
    expect: invalid
