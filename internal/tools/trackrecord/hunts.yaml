# The latest series of `faultline hunt`: one commit, and one hunt for each release, also those without a
# finding. A new series replaces it. After a change, run `make track-record`. A hunt looks like this:
#
# - system: etcd
#   version: 3.5.12
#   seed: 1
#   budget: 10m            # how long it searched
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
  seed: 501
  budget: 4.6m
  commit: "6ac87fb5"
  states: 226
  runs: 7
  unknown: 0
  findings:
    - {minutes: 2.2, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 4.6, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 4.6, anomaly: lost-event, bug: "etcd#17529", control: 3.5.17, answer: undecided}
- system: zookeeper
  version: 3.9.3
  seed: 502
  budget: 10.8m
  commit: "6ac87fb5"
  states: 50
  runs: 15
  unknown: 2
  findings:
    - {minutes: 3.4, anomaly: no-recovery, bug: "the unsynced first snapshot"}
- system: etcd
  version: 3.5.7
  seed: 503
  budget: 1.3m
  commit: "6ac87fb5"
  states: 0
  runs: 2
  unknown: 0
  findings:
    - {minutes: 1.1, anomaly: duplicate-event, bug: "etcd#15271", control: 3.5.17, answer: undecided}
    - {minutes: 1.1, anomaly: unexpected-event, bug: "etcd#20221"}
    - {minutes: 1.1, anomaly: early-progress, bug: "etcd#15220", control: 3.5.17, answer: undecided}
    - {minutes: 1.2, anomaly: early-expiry, bug: "the paused leader's leases"}
    - {minutes: 1.3, anomaly: lost-event, bug: "etcd#17529"}
- system: zookeeper
  version: 3.9.1
  seed: 504
  budget: 10.7m
  commit: "6ac87fb5"
  states: 63
  runs: 15
  unknown: 2
  findings:
    - {minutes: 2.5, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 3.3, anomaly: no-recovery, bug: "ZOOKEEPER-2332"}
- system: etcd
  version: 3.5.13
  seed: 505
  budget: 10.2m
  commit: "6ac87fb5"
  states: 206
  runs: 25
  unknown: 2
  findings:
    - {minutes: 1.1, anomaly: unexpected-event, bug: "etcd#20221"}
    - {minutes: 1.9, anomaly: replica-mismatch, bug: "etcd#18667"}
- system: etcd
  version: 3.5.4
  seed: 506
  budget: 1.7m
  commit: "6ac87fb5"
  states: 0
  runs: 4
  unknown: 0
  findings:
    - {minutes: 1.1, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 1.1, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 1.6, anomaly: G-single, bug: "etcd#14370", control: 3.5.17, answer: undecided}
    - {minutes: 1.6, anomaly: replica-mismatch, bug: "etcd#18667"}
- system: etcd
  version: 3.5.2
  seed: 507
  budget: 10.4m
  commit: "6ac87fb5"
  states: 351
  runs: 20
  unknown: 0
  findings:
    - {minutes: 1.1, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 1.1, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 1.1, anomaly: dead-leader, bug: "etcd#22387"}
    - {minutes: 2.2, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 3.7, anomaly: G-single-realtime, bug: "etcd#14370"}
    - {minutes: 4.2, anomaly: diverged, bug: "etcd#13766", control: 3.5.13, answer: undecided}
    - {minutes: 6.3, anomaly: lost-event, bug: "etcd#17529"}
    - {minutes: 6.3, anomaly: lost-event, bug: "etcd#18089"}
- system: redis
  version: 7.0.15
  seed: 508
  budget: 10.3m
  commit: "6ac87fb5"
  states: 1313
  runs: 21
  unknown: 0
  findings:
    - {minutes: 1.2, anomaly: replica-mismatch, bug: "redis#15599"}
    - {minutes: 1.2, anomaly: replica-mismatch, bug: "redis#14963"}
    - {minutes: 1.2, anomaly: replica-mismatch, bug: "redis#12898"}
    - {minutes: 1.2, anomaly: replica-mismatch, bug: "the delivery count of XREADGROUP"}
    - {minutes: 2.5, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 2.7, anomaly: lost, bug: "the unsynced `appendonlydir`"}
    - {minutes: 2.9, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 5.5, anomaly: G-single, bug: "valkey#4342"}
    - {minutes: 6.9, anomaly: lost, bug: "a false alarm: a loss in a fail-over"}
    - {minutes: 8.7, anomaly: nil-balance, bug: "a false alarm: a fail-over while a slot moved"}
- system: redis
  version: 7.4.0
  seed: 509
  budget: 1.8m
  commit: "6ac87fb5"
  states: 0
  runs: 4
  unknown: 0
  findings:
    - {minutes: 1.6, anomaly: replica-mismatch, bug: "redis#14224"}
    - {minutes: 1.6, anomaly: replica-mismatch, bug: "redis#15599"}
    - {minutes: 1.6, anomaly: replica-mismatch, bug: "HPERSIST at a late replica"}
    - {minutes: 1.8, anomaly: lost-synced-write, bug: "redis#13793", control: 7.4.7, answer: undecided}
- system: redis
  version: 7.0.4
  seed: 510
  budget: 7.6m
  commit: "6ac87fb5"
  states: 1763
  runs: 12
  unknown: 1
  findings:
    - {minutes: 2.4, anomaly: lost, bug: "a false alarm: a loss in a fail-over"}
    - {minutes: 2.7, anomaly: no-recovery, bug: "a log that ends in zeros"}
    - {minutes: 2.9, anomaly: out-of-bounds, bug: "the unsynced `appendonlydir`"}
    - {minutes: 2.9, anomaly: no-recovery, bug: "the early manifest"}
    - {minutes: 7.6, anomaly: lost-earlier-write, bug: "redis#11004", control: 7.4.7, answer: undecided}
    - {minutes: 7.6, anomaly: fatal, bug: "a failed assertion in HRANDFIELD"}
- system: etcd
  version: 3.5.15
  seed: 511
  budget: 2.3m
  commit: "6ac87fb5"
  states: 0
  runs: 4
  unknown: 0
  findings:
    - {minutes: 1.5, anomaly: version-conflict, bug: "etcd#18667"}
    - {minutes: 2.3, anomaly: lost-event, bug: "etcd#18089", control: 3.5.17, answer: undecided}
    - {minutes: 2.3, anomaly: dead-leader, bug: "etcd#22387"}
- system: etcd
  version: 3.5.5
  seed: 512
  budget: 10.4m
  commit: "6ac87fb5"
  states: 327
  runs: 20
  unknown: 1
  findings:
    - {minutes: 1.1, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 1.1, anomaly: dead-leader, bug: "etcd#22387"}
    - {minutes: 3.1, anomaly: version-conflict, bug: "etcd#17780"}
    - {minutes: 4.6, anomaly: digest-mismatch, bug: "etcd#14685", control: 3.5.13, answer: undecided}
    - {minutes: 5.4, anomaly: no-recovery, bug: "etcd#15069"}
    - {minutes: 6.6, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 6.8, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 6.8, anomaly: lost-event, bug: "etcd#17529"}
    - {minutes: 7.6, anomaly: replica-mismatch, bug: "etcd#18667"}
    - {minutes: 8.9, anomaly: wrong-event, bug: "the missing prev_kv"}
- system: etcd
  version: 3.6.16
  seed: 513
  budget: 1.6m
  commit: "6ac87fb5"
  states: 0
  runs: 2
  unknown: 0
  findings:
    - {minutes: 1.6, anomaly: revision-conflict, bug: "etcd#18667", control: 3.7.3, answer: undecided}
- system: zookeeper
  version: 3.9.2
  seed: 514
  budget: 3.3m
  commit: "6ac87fb5"
  states: 7
  runs: 4
  unknown: 0
  findings:
    - {minutes: 2.4, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 3.1, anomaly: no-recovery, bug: "ZOOKEEPER-2332", control: 3.9.3, answer: undecided}
