# The first and last steps of docs/repair-a-lock.md. `make tutorial` builds the programs and runs this suite.
name: tutorial-ends
description: A lock and a cache, repaired step by step
defaults: {on: docker, concurrency: 3, rate: 50, retries-unknown: 2}

x-shared:
  - &lock {system: zookeeper, version: 3.10.0, workload: lock, keys: 1}
  - &cache {system: redis, version: 8.8.0, workload: cache, keys: 3, plan: failover.yaml}

runs:
  - name: "lock 1: exceptions are printed"
    <<: *lock
    client: java -XX:TieredStopAtLevel=1 -cp classes:lib/* NaiveLock
    nemesis: none
    time: 4s
    expect: {anomalies: double-hold}
  - name: "lock 4: fencing tokens"
    <<: *lock
    client: java -XX:TieredStopAtLevel=1 -cp classes:lib/* FencedLock
    plan: pause.yaml
    expect: valid
  - name: "cache 1: one server, and errors are printed"
    <<: *cache
    client: .venv/bin/python naive_cache.py
    expect: invalid
  - name: "cache 3: a replica confirms"
    <<: *cache
    client: .venv/bin/python confirmed_cache.py
    expect: valid
