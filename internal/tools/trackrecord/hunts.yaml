# The latest series of `faultline hunt`: one commit, and one hunt for each release, also those without a
# finding. A new series replaces it. After a change, run `make track-record`. A hunt looks like this:
#
# - system: etcd
#   version: 3.5.12
#   seed: 1
#   budget: 20m            # how long it searched
#   commit: 0123abcd       # of faultline
#   states: 600            # these three come from hunt.json
#   runs: 70
#   unknown: 3
#   findings:              # the first of each cause
#     - minutes: 1.5       # from the start until the first run that showed it had ended
#       anomaly: lost-event
#       bug: etcd#17529    # as in the suite, or any other name; leave it out if the cause is not known
#       control: 3.5.13    # a release with the fix; leave both lines out if none was tried
#       answer: undecided  # absent, present or undecided, as for --against
- system: etcd
  version: 3.5.12
  seed: 401
  budget: 20.8m
  commit: "898827e3"
  states: 598
  runs: 53
  unknown: 0
  findings:
    - {minutes: 2.1, anomaly: version-conflict, bug: "etcd#17780"}
    - {minutes: 6.0, anomaly: replica-mismatch, bug: "etcd#18667"}
- system: zookeeper
  version: 3.9.3
  seed: 402
  budget: 20.8m
  commit: "898827e3"
  states: 63
  runs: 42
  unknown: 1
  findings:
    - {minutes: 1.9, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 2.6, anomaly: no-recovery, bug: "the log without a header"}
- system: etcd
  version: 3.5.7
  seed: 403
  budget: 20.8m
  commit: "898827e3"
  states: 668
  runs: 54
  unknown: 2
  findings:
    - {minutes: 5.9, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 6.5, anomaly: early-progress, bug: "etcd#15220", control: 3.5.17, answer: undecided}
    - {minutes: 10.3, anomaly: lost-event, bug: "etcd#17529"}
    - {minutes: 14.2, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 20.3, anomaly: wrong-event, bug: "the missing prev_kv"}
- system: zookeeper
  version: 3.9.1
  seed: 404
  budget: 20.4m
  commit: "898827e3"
  states: 94
  runs: 43
  unknown: 1
  findings:
    - {minutes: 1.4, anomaly: no-recovery, bug: "ZOOKEEPER-2332"}
    - {minutes: 1.8, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 14.7, anomaly: digest-mismatch, bug: "a false alarm: a digest after a snapshot"}
    - {minutes: 15.9, anomaly: digest-mismatch}
    - {minutes: 20.1, anomaly: lost-write, bug: "ZOOKEEPER-4643", control: 3.9.4, answer: undecided}
- system: etcd
  version: 3.5.13
  seed: 405
  budget: 20.2m
  commit: "898827e3"
  states: 693
  runs: 53
  unknown: 0
  findings:
    - {minutes: 5.2, anomaly: incompatible-order, bug: "the unsynced data folder"}
    - {minutes: 6.0, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 6.2, anomaly: dead-leader, bug: "the expired candidate"}
    - {minutes: 8.6, anomaly: lost-event, bug: "etcd#18089"}
- system: etcd
  version: 3.5.4
  seed: 406
  budget: 2.6m
  commit: "898827e3"
  states: 278
  runs: 0
  unknown: 0
  findings:
    - {minutes: 0.4, anomaly: version-conflict, bug: "etcd#14370", control: 3.5.7, answer: undecided}
    - {minutes: 1.9, anomaly: version-conflict}
- system: etcd
  version: 3.5.2
  seed: 407
  budget: 1.7m
  commit: "898827e3"
  states: 194
  runs: 0
  unknown: 0
  findings:
    - {minutes: 1.5, anomaly: diverged, bug: "etcd#13766", control: 3.5.7, answer: undecided}
- system: redis
  version: 7.0.15
  seed: 408
  budget: 1.6m
  commit: "898827e3"
  states: 548
  runs: 0
  unknown: 0
  findings:
    - {minutes: 0.2, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 0.3, anomaly: out-of-bounds, bug: "the unsynced `appendonlydir`"}
    - {minutes: 0.4, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 1.5, anomaly: no-recovery, bug: "redis#10924", control: 7.4.0, answer: undecided}
- system: redis
  version: 7.4.0
  seed: 409
  budget: 7.2m
  commit: "898827e3"
  states: 1356
  runs: 7
  unknown: 0
  findings:
    - {minutes: 0.2, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 0.4, anomaly: lost, bug: "the unsynced `appendonlydir`"}
    - {minutes: 0.5, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 5.6, anomaly: replica-mismatch, bug: "redis#14227, redis#14963 and five more commands"}
    - {minutes: 7.2, anomaly: lost-synced-write, bug: "redis#13793", control: 7.4.7, answer: undecided}
- system: redis
  version: 7.0.4
  seed: 410
  budget: 7.4m
  commit: "898827e3"
  states: 1708
  runs: 9
  unknown: 0
  findings:
    - {minutes: 0.2, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 0.4, anomaly: lost, bug: "the unsynced `appendonlydir`"}
    - {minutes: 0.5, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 0.6, anomaly: phantom-read, bug: "a value that ends in zeros"}
    - {minutes: 2.7, anomaly: no-recovery, bug: "redis#10924"}
    - {minutes: 3.7, anomaly: incompatible-order, bug: "the torn transaction"}
    - {minutes: 6.3, anomaly: replica-mismatch, bug: "BITFIELD, and the counter of a group"}
    - {minutes: 7.4, anomaly: lost-earlier-write, bug: "redis#11004", control: 7.4.7, answer: undecided}
- system: etcd
  version: 3.5.15
  seed: 411
  budget: 6.4m
  commit: "898827e3"
  states: 685
  runs: 6
  unknown: 0
  findings:
    - {minutes: 1.5, anomaly: version-conflict, bug: "the lost rename of a snapshot"}
    - {minutes: 5.8, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 6.4, anomaly: lost-event, bug: "etcd#18089", control: 3.5.17, answer: undecided}
- system: etcd
  version: 3.5.5
  seed: 412
  budget: 5.3m
  commit: "898827e3"
  states: 659
  runs: 1
  unknown: 0
  findings:
    - {minutes: 1.3, anomaly: version-conflict, bug: "etcd#14685", control: 3.5.7, answer: undecided}
    - {minutes: 5.3, anomaly: replica-mismatch, bug: "etcd#18667"}
- system: etcd
  version: 3.6.16
  seed: 413
  budget: 6.0m
  commit: "898827e3"
  states: 1026
  runs: 3
  unknown: 0
  findings:
    - {minutes: 3.7, anomaly: version-conflict, bug: "the unsynced data folder"}
    - {minutes: 4.2, anomaly: diverged, bug: "the lost rename of a snapshot"}
    - {minutes: 5.9, anomaly: replica-mismatch, bug: "etcd#18667", control: 3.7.3, answer: undecided}
- system: zookeeper
  version: 3.9.2
  seed: 414
  budget: 0.7m
  commit: "898827e3"
  states: 8
  runs: 0
  unknown: 0
  findings:
    - {minutes: 0.6, anomaly: no-recovery, bug: "ZOOKEEPER-2332", control: 3.9.3, answer: undecided}
- system: etcd
  version: 3.7.3
  seed: 415
  budget: 30.5m
  commit: "898827e3"
  states: 292
  runs: 62
  unknown: 4
  findings:
    - {minutes: 23.5, anomaly: wrong-event, bug: "the missing prev_kv"}
- system: zookeeper
  version: 3.9.6
  seed: 416
  budget: 31.0m
  commit: "898827e3"
  states: 26
  runs: 33
  unknown: 5
  findings:
    - {minutes: 3.7, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 6.0, anomaly: no-recovery, bug: "the log without a header"}
    - {minutes: 19.7, anomaly: digest-mismatch, bug: "a false alarm: a digest after a snapshot"}
- system: redis
  version: 8.8.0
  seed: 417
  budget: 30.6m
  commit: "898827e3"
  states: 721
  runs: 60
  unknown: 3
  findings:
    - {minutes: 0.3, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 0.4, anomaly: lost, bug: "the I/O threads"}
    - {minutes: 0.6, anomaly: lost, bug: "the unsynced `appendonlydir`"}
    - {minutes: 1.7, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 6.0, anomaly: no-recovery, bug: "the unsynced `nodes.conf`"}
    - {minutes: 6.6, anomaly: incompatible-order, bug: "the torn transaction"}
    - {minutes: 8.4, anomaly: replica-mismatch, bug: "VADD, XCLAIM and XAUTOCLAIM; later SORT and BITFIELD"}
    - {minutes: 8.4, anomaly: wrong-reply-count, bug: "SET with a short digest"}
    - {minutes: 8.4, anomaly: fatal, bug: "VADD with CAS"}
- system: valkey
  version: 9.1.0
  seed: 418
  budget: 30.5m
  commit: "898827e3"
  states: 630
  runs: 59
  unknown: 0
  findings:
    - {minutes: 0.3, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 0.7, anomaly: lost, bug: "the unsynced `appendonlydir`"}
    - {minutes: 2.8, anomaly: incompatible-order, bug: "the torn transaction"}
    - {minutes: 8.0, anomaly: replica-mismatch, bug: "XCLAIM, XAUTOCLAIM, XREADGROUP and BITFIELD"}
    - {minutes: 10.6, anomaly: lost-write, bug: "a false alarm: an unnoticed fail-over"}
    - {minutes: 10.9, anomaly: lost-synced-write, bug: "redis#13793"}
    - {minutes: 24.8, anomaly: no-recovery, bug: "the unsynced `nodes.conf`"}
