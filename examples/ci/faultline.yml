# GitHub Actions: the smoke suite and, in four parts, the suite with containers; every night also a hunt.
# Replace OWNER by the owner of your copy of faultline's repository, and main by a commit.
name: consistency
on:
  push:
  schedule:
    - cron: "17 3 * * *"
jobs:
  smoke:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: OWNER/faultline@main
        with:
          args: suite smoke
  containers:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v7 # for suites and client programs of your own
      - uses: OWNER/faultline@main
        with:
          args: suite ci --shard ${{ matrix.shard }}/4
  hunt:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: OWNER/faultline@main
        with:
          args: hunt --system etcd --for 20m --ignore-known-bugs
