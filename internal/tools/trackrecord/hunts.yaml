# The latest series of `faultline hunt`: one commit, and one hunt for each release, also those without a
# finding. A new series replaces it, and the method in page.go. After a change, run `make track-record`.
# A hunt looks like this:
#
# - system: etcd
#   version: 3.5.12
#   seed: 1
#   budget: 10m            # how long it searched
#   commit: 0123abcd       # of faultline
#   states: 600            # these three come from hunt.json
#   runs: 70
#   unknown: 3
#   findings:              # all, without their variants
#     - minutes: 1.5       # from the start until the first run that showed it had ended
#       anomaly: lost-event
#       bug: etcd#17529    # as in the suite, or any other name; leave it out if the cause is not known
#       unnamed: true      # the hunt reported it as a new bug
#       control: 3.5.13    # a release with the fix; leave both lines out if none was tried
#       answer: undecided  # absent, present or undecided, as for --against
- system: etcd
  version: 3.5.12
  seed: 701
  budget: 1.4m
  commit: "59502ef7"
  states: 33
  runs: 4
  unknown: 0
  findings:
    - {minutes: 0.9, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 1.4, anomaly: lost-event, bug: "etcd#17529", control: 3.6.16, answer: undecided}
    - {minutes: 1.4, anomaly: lost-event, bug: "etcd#18089"}
- system: zookeeper
  version: 3.9.3
  seed: 702
  budget: 1.8m
  commit: "59502ef7"
  states: 4
  runs: 4
  unknown: 0
  findings:
    - {minutes: 1.7, anomaly: diverged, bug: "ZOOKEEPER-4925", control: 3.9.6, answer: undecided}
- system: etcd
  version: 3.5.7
  seed: 703
  budget: 1.3m
  commit: "59502ef7"
  states: 12
  runs: 3
  unknown: 0
  findings:
    - {minutes: 1.0, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 1.2, anomaly: duplicate-event, bug: "etcd#15271", control: 3.6.16, answer: undecided}
    - {minutes: 1.2, anomaly: unexpected-event, bug: "etcd#20221"}
    - {minutes: 1.2, anomaly: early-progress, bug: "etcd#15220", control: 3.6.16, answer: undecided}
- system: zookeeper
  version: 3.9.1
  seed: 704
  budget: 3.3m
  commit: "59502ef7"
  states: 2
  runs: 7
  unknown: 0
  findings:
    - {minutes: 2.7, anomaly: diverged, bug: "a snapshot that survives TRUNC"}
    - {minutes: 2.9, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 3.2, anomaly: diverged, bug: "ZOOKEEPER-4643", control: 3.9.6, answer: undecided}
- system: etcd
  version: 3.5.13
  seed: 705
  budget: 10.3m
  commit: "59502ef7"
  states: 244
  runs: 26
  unknown: 4
  findings:
    - {minutes: 1.2, anomaly: dead-leader, bug: "etcd#22387"}
    - {minutes: 1.3, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 3.8, anomaly: lost-event, bug: "etcd#18089"}
- system: etcd
  version: 3.5.4
  seed: 706
  budget: 1.4m
  commit: "59502ef7"
  states: 2
  runs: 3
  unknown: 0
  findings:
    - {minutes: 1.2, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 1.2, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 1.2, anomaly: dead-leader, bug: "etcd#22387"}
    - {minutes: 1.2, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 1.3, anomaly: lost-write, bug: "etcd#14370", control: 3.5.13, answer: undecided}
- system: etcd
  version: 3.5.2
  seed: 707
  budget: 10.2m
  commit: "59502ef7"
  states: 397
  runs: 27
  unknown: 2
  findings:
    - {minutes: 0.7, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 1.1, anomaly: dead-leader, bug: "etcd#22387"}
    - {minutes: 1.2, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 1.2, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 1.4, anomaly: lost-write, bug: "etcd#14370"}
    - {minutes: 1.4, anomaly: lost-event, bug: "etcd#17529"}
    - {minutes: 1.4, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 2.1, anomaly: revision-conflict, bug: "etcd#14370 or etcd#14685"}
    - {minutes: 2.6, anomaly: panic, bug: "etcd#14110", unnamed: true}
    - {minutes: 3.4, anomaly: incompatible-order, bug: "etcd#14685", unnamed: true}
    - {minutes: 3.5, anomaly: digest-mismatch, bug: "etcd#14685"}
    - {minutes: 3.6, anomaly: panic, bug: "etcd#14110", unnamed: true}
    - {minutes: 4.7, anomaly: diverged, bug: "etcd#13766", control: 3.5.13, answer: undecided}
    - {minutes: 4.7, anomaly: stale-read, bug: "etcd#13766"}
- system: redis
  version: 7.0.15
  seed: 708
  budget: 4.8m
  commit: "59502ef7"
  states: 732
  runs: 15
  unknown: 0
  findings:
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "redis#14963"}
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "redis#12898"}
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "the delivery count of XREADGROUP"}
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "redis#15599"}
    - {minutes: 0.7, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 0.8, anomaly: lost-write, bug: "the unsynced `appendonlydir`"}
    - {minutes: 0.8, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 3.3, anomaly: incompatible-order, bug: "valkey#4342"}
    - {minutes: 4.7, anomaly: no-recovery, bug: "redis#10924", control: 7.4.0, answer: undecided}
- system: redis
  version: 7.4.0
  seed: 709
  budget: 1.8m
  commit: "59502ef7"
  states: 337
  runs: 4
  unknown: 0
  findings:
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "redis#6744"}
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "redis#14963"}
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "redis#14224"}
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "the delivery count of XREADGROUP"}
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "the order of SORT with STORE"}
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "redis#15599"}
    - {minutes: 0.5, anomaly: replica-mismatch, bug: "HPERSIST at a late replica"}
    - {minutes: 0.8, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 0.9, anomaly: out-of-bounds, bug: "the unsynced `appendonlydir`"}
    - {minutes: 0.9, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 1.8, anomaly: lost-synced-write, bug: "redis#13793", control: 8.8.0, answer: undecided}
- system: redis
  version: 7.0.4
  seed: 710
  budget: 10.5m
  commit: "59502ef7"
  states: 1820
  runs: 27
  unknown: 5
  findings:
    - {minutes: 0.7, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 1.1, anomaly: incompatible-order, bug: "the unsynced `appendonlydir`"}
    - {minutes: 1.2, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 1.3, anomaly: replica-mismatch, bug: "the delivery count of XREADGROUP"}
    - {minutes: 1.3, anomaly: replica-mismatch, bug: "redis#12898"}
    - {minutes: 1.9, anomaly: no-recovery, bug: "redis#10924"}
    - {minutes: 6.1, anomaly: phantom-read, bug: "a log that ends in zeros", unnamed: true}
    - {minutes: 8.0, anomaly: replica-mismatch, bug: "redis#14963", unnamed: true}
    - {minutes: 8.7, anomaly: replica-mismatch, bug: "redis#15599"}
    - {minutes: 10.5, anomaly: replica-mismatch, bug: "redis#14963"}
- system: etcd
  version: 3.5.15
  seed: 711
  budget: 3.7m
  commit: "59502ef7"
  states: 102
  runs: 9
  unknown: 0
  findings:
    - {minutes: 1.2, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 3.7, anomaly: lost-event, bug: "etcd#18089", control: 3.6.16, answer: undecided}
- system: etcd
  version: 3.5.5
  seed: 712
  budget: 10.4m
  commit: "59502ef7"
  states: 402
  runs: 28
  unknown: 2
  findings:
    - {minutes: 1.1, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 1.2, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 1.2, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 1.6, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 1.6, anomaly: lost-event, bug: "etcd#17529"}
- system: etcd
  version: 3.6.16
  seed: 713
  budget: 0.8m
  commit: "59502ef7"
  states: 0
  runs: 2
  unknown: 0
  findings:
    - {minutes: 0.6, anomaly: replica-mismatch, bug: "etcd#18667", control: 3.7.3, answer: undecided}
    - {minutes: 0.8, anomaly: dead-leader, bug: "etcd#22387"}
- system: zookeeper
  version: 3.9.2
  seed: 714
  budget: 3.5m
  commit: "59502ef7"
  states: 2
  runs: 8
  unknown: 0
  findings:
    - {minutes: 2.0, anomaly: diverged, bug: "ZOOKEEPER-2846"}
    - {minutes: 2.9, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 3.0, anomaly: diverged, bug: "a snapshot that survives TRUNC"}
    - {minutes: 3.3, anomaly: no-recovery, bug: "ZOOKEEPER-2332", control: 3.9.6, answer: undecided}
