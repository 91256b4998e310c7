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
  seed: 601
  budget: 5.5m
  commit: "58415732"
  states: 0
  runs: 11
  unknown: 0
  findings:
    - {minutes: 1.0, anomaly: dead-leader, bug: "etcd#22387"}
    - {minutes: 5.5, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 5.5, anomaly: lost-event, bug: "etcd#17529", control: 3.6.16, answer: undecided}
- system: zookeeper
  version: 3.9.3
  seed: 602
  budget: 2.4m
  commit: "58415732"
  states: 0
  runs: 4
  unknown: 0
  findings:
    - {minutes: 2.3, anomaly: diverged, bug: "ZOOKEEPER-2846"}
    - {minutes: 2.4, anomaly: diverged, bug: "ZOOKEEPER-4925", control: 3.9.4, answer: undecided}
- system: etcd
  version: 3.5.7
  seed: 603
  budget: 1.1m
  commit: "58415732"
  states: 0
  runs: 1
  unknown: 0
  findings:
    - {minutes: 1.1, anomaly: duplicate-event, bug: "etcd#15271", control: 3.6.16, answer: undecided}
    - {minutes: 1.1, anomaly: early-progress, bug: "etcd#15220", control: 3.6.16, answer: undecided}
- system: zookeeper
  version: 3.9.1
  seed: 604
  budget: 1.8m
  commit: "58415732"
  states: 0
  runs: 2
  unknown: 0
  findings:
    - {minutes: 1.8, anomaly: diverged, bug: "ZOOKEEPER-4643", control: 3.9.4, answer: undecided}
- system: etcd
  version: 3.5.13
  seed: 605
  budget: 7.0m
  commit: "58415732"
  states: 127
  runs: 17
  unknown: 0
  findings:
    - {minutes: 6.9, anomaly: version-conflict, bug: "etcd#17780", control: 3.5.15, answer: undecided}
- system: etcd
  version: 3.5.4
  seed: 606
  budget: 6.7m
  commit: "58415732"
  states: 8
  runs: 17
  unknown: 0
  findings:
    - {minutes: 1.0, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 1.0, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 6.7, anomaly: version-conflict, bug: "etcd#14370", control: 3.5.5, answer: undecided}
- system: etcd
  version: 3.5.2
  seed: 607
  budget: 10.3m
  commit: "58415732"
  states: 467
  runs: 18
  unknown: 1
  findings:
    - {minutes: 1.0, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 1.0, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 7.7, anomaly: duplicated, bug: "etcd#14370", unnamed: true}
    - {minutes: 7.7, anomaly: version-conflict, bug: "etcd#14370"}
- system: redis
  version: 7.0.15
  seed: 608
  budget: 10.2m
  commit: "58415732"
  states: 1906
  runs: 19
  unknown: 0
  findings:
    - {minutes: 6.3, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 6.4, anomaly: incompatible-order, bug: "valkey#4342"}
    - {minutes: 6.5, anomaly: G1c, bug: "valkey#4342", unnamed: true}
    - {minutes: 6.6, anomaly: lost, bug: "the unsynced `appendonlydir`"}
    - {minutes: 6.6, anomaly: phantom-read, bug: "a log that ends in zeros", unnamed: true}
    - {minutes: 6.6, anomaly: no-recovery, bug: "the early manifest"}
- system: redis
  version: 7.4.0
  seed: 609
  budget: 10.2m
  commit: "58415732"
  states: 1678
  runs: 18
  unknown: 2
  findings:
    - {minutes: 6.2, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 6.3, anomaly: incompatible-order, bug: "valkey#4342"}
    - {minutes: 6.4, anomaly: lost, bug: "the unsynced `appendonlydir`"}
    - {minutes: 6.6, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 10.0, anomaly: replica-mismatch, bug: "redis#6744"}
    - {minutes: 10.0, anomaly: replica-mismatch, bug: "redis#14963"}
    - {minutes: 10.0, anomaly: replica-mismatch, bug: "the delivery count of XREADGROUP"}
- system: redis
  version: 7.0.4
  seed: 610
  budget: 11.0m
  commit: "58415732"
  states: 1794
  runs: 16
  unknown: 1
  findings:
    - {minutes: 2.7, anomaly: fatal, bug: "redis#11263", unnamed: true}
    - {minutes: 5.5, anomaly: no-recovery, bug: "redis#10924"}
    - {minutes: 6.3, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 6.4, anomaly: lost-write, bug: "the unsynced `appendonlydir`"}
    - {minutes: 6.4, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 6.5, anomaly: G-single-process, bug: "valkey#4342"}
- system: etcd
  version: 3.5.15
  seed: 611
  budget: 9.6m
  commit: "58415732"
  states: 191
  runs: 20
  unknown: 1
  findings:
    - {minutes: 5.6, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 9.6, anomaly: lost-event, bug: "etcd#18089", control: 3.6.16, answer: undecided}
- system: etcd
  version: 3.5.5
  seed: 612
  budget: 10.5m
  commit: "58415732"
  states: 238
  runs: 23
  unknown: 1
  findings:
    - {minutes: 1.0, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 1.0, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 5.5, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 5.5, anomaly: lost-event, bug: "etcd#17529"}
    - {minutes: 5.6, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 5.7, anomaly: dead-leader, bug: "etcd#22387"}
- system: etcd
  version: 3.6.16
  seed: 613
  budget: 5.7m
  commit: "58415732"
  states: 0
  runs: 11
  unknown: 0
  findings:
    - {minutes: 1.0, anomaly: dead-leader, bug: "etcd#22387"}
    - {minutes: 5.7, anomaly: revision-conflict, bug: "etcd#18667", control: 3.7.3, answer: undecided}
- system: zookeeper
  version: 3.9.2
  seed: 614
  budget: 7.5m
  commit: "58415732"
  states: 9
  runs: 17
  unknown: 0
  findings:
    - {minutes: 2.1, anomaly: diverged, bug: "ZOOKEEPER-2846"}
    - {minutes: 2.9, anomaly: diverged, bug: "cause unknown, but ZooKeeper logs a digest mismatch", unnamed: true}
    - {minutes: 3.6, anomaly: diverged, bug: "a snapshot that survives TRUNC"}
    - {minutes: 4.4, anomaly: lost-write, bug: "a new leader truncates committed writes", unnamed: true}
    - {minutes: 5.3, anomaly: dead-leader, bug: "a new leader truncates committed writes", unnamed: true}
    - {minutes: 5.7, anomaly: no-recovery, bug: "ZOOKEEPER-2354"}
    - {minutes: 7.3, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 7.4, anomaly: no-recovery, bug: "ZOOKEEPER-2332", control: 3.9.4, answer: undecided}
