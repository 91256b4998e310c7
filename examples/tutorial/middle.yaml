# The other steps of docs/repair-a-lock.md. `make tutorial` builds the programs and runs this suite.
name: tutorial-middle
description: A lock and a cache, repaired step by step
defaults: {on: docker, concurrency: 3, rate: 50, retries-unknown: 2}

x-shared:
  - &lock {system: zookeeper, version: 3.10.0, workload: lock, keys: 1}
  - &cache {system: redis, version: 8.8.0, workload: cache, keys: 3, plan: failover.yaml}

runs:
  - name: "lock 2: the holder is cut off"
    <<: *lock
    client: java -XX:TieredStopAtLevel=1 -cp classes:lib/* CheckedLock
    plan: cut.yaml
    expect: {anomalies: double-hold}
  - name: "lock 3: the holder notices the cut"
    <<: *lock
    client: java -XX:TieredStopAtLevel=1 -cp classes:lib/* SessionLock
    plan: cut.yaml
    expect: valid
  - name: "lock 3: the holder is paused"
    <<: *lock
    client: java -XX:TieredStopAtLevel=1 -cp classes:lib/* SessionLock
    plan: pause.yaml
    expect: {anomalies: double-hold}
  - name: "cache 2: Sentinel"
    <<: *cache
    client: .venv/bin/python sentinel_cache.py
    expect: invalid
