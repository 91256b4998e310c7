# GitHub Actions: the suite of each system at each push, and every night also a hunt.
# Keep the systems that you use. For a lock or store of your own, `faultline init --ci` writes a workflow.
# Replace OWNER by the owner of your copy of faultline's repository, and main by a commit.
name: consistency
on:
  push:
  schedule:
    - cron: "17 3 * * *"
jobs:
  suite:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        suite: [core, zookeeper, redis, etcd, raft]
    steps:
      - uses: OWNER/faultline@main
        with:
          # To test the release that you run, add --version or --image: suite zookeeper --version 3.10.0
          args: suite ${{ matrix.suite }}
  hunt:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: OWNER/faultline@main
        with:
          args: hunt --system etcd --for 20m --ignore-known-bugs
