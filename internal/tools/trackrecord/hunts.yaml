# Every attempt of `faultline hunt --system S --version V --for 20m --seed SEED`, also those without a
# finding. After a change, run `make track-record`. An attempt looks like this:
#
# - system: etcd
#   version: 3.5.12
#   seed: 1
#   budget: 20m          # how long it searched
#   commit: 0123abcd     # of faultline
#   runs: 70             # these three come from hunt.json
#   unknown: 3
#   working: 0.85
#   shared: true         # if other work may have used the machine
#   series: true         # if it is part of the latest series, with one commit and one attempt for each release
#   findings:
#     - minutes: 1.5     # from the start until the first run that showed it
#       anomaly: lost-event
#       bug: etcd#17529  # as in the suite, or any other name; leave it out if the cause is not known
#       control: 3.5.13  # the release on which it was replayed; leave both lines out if it was not
#       showed: false    # whether it showed there
- system: etcd
  version: 3.5.12
  seed: 8469655914492021
  budget: 10m
  commit: 5ee7e459
  shared: true
- system: etcd # on an overloaded machine: five runs
  version: 3.5.5
  seed: 1
  budget: 6m
  commit: e0b9de74
  shared: true
  findings:
    - {minutes: 4.3, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 6.9, anomaly: early-progress, bug: "etcd#15220"}
- system: etcd
  version: 3.5.5
  seed: 1
  budget: 10.8m
  commit: fb753abe
  shared: true
  findings:
    - {minutes: 2.2, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 2.4, anomaly: panic, bug: "a canceled read-only transaction"}
    - {minutes: 2.7, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 3.7, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 3.9, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 4.6, anomaly: stale-progress, bug: "etcd#15220"}
- system: etcd
  version: 3.6.16
  seed: 1
  budget: 1.2m
  commit: 4d48df14
  shared: true
  findings:
    - {minutes: 1.2, anomaly: aborted-read, bug: "etcd#18667", control: 3.7.3, showed: false}
- system: etcd
  version: 3.5.15
  seed: 2
  budget: 2.4m
  commit: 4d48df14
  shared: true
  findings:
    - {minutes: 0.5, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 2.4, anomaly: lost-event, bug: "etcd#18089", control: 3.5.16, showed: false}
- system: etcd
  version: 3.5.12
  seed: 3
  budget: 14.2m
  commit: 4d48df14
  shared: true
  findings:
    - {minutes: 3.1, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 13.2, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 14.2, anomaly: lost-event, bug: "etcd#17529", control: 3.5.13, showed: false}
- system: redis
  version: 7.4.0
  seed: 6
  budget: 7.5m
  commit: 4d48df14
  shared: true
  findings:
    - {minutes: 3.2, anomaly: no-recovery, bug: "the unsynced nodes.conf"}
    - {minutes: 4, anomaly: G-single-realtime, bug: "a documented loss, wrongly reported"}
- system: etcd
  version: 3.5.4
  seed: 4
  budget: 13.4m
  commit: 4d48df14
  shared: true
  findings:
    - {minutes: 2.1, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 5.6, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 7.4, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 11.5, anomaly: lost-event, bug: "etcd#18089"}
- system: redis
  version: 7.4.0
  seed: 9
  budget: 0.5m
  commit: 139ecafd
  shared: true
  findings:
    - {minutes: 0.5, anomaly: lost-synced-write, bug: "redis#13793", control: 7.4.7, showed: false}
- system: redis
  version: 7.0.4
  seed: 7
  budget: 1m
  commit: 139ecafd
  shared: true
  findings:
    - {minutes: 1, anomaly: lost-earlier-write, bug: "redis#11004", control: 7.0.10, showed: false}
- system: zookeeper
  version: 3.9.2
  seed: 8
  budget: 2.6m
  commit: 139ecafd
  shared: true
  findings:
    - {minutes: 2.6, anomaly: no-recovery, bug: "the unsynced first snapshot", control: 3.9.3, showed: true}
- system: etcd
  version: 3.5.4
  seed: 10
  budget: 7.9m
  commit: 5011bbfc
  shared: true
  findings:
    - {minutes: 1.6, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 1.8, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 2.3, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 7.9, anomaly: version-conflict, bug: "etcd#14370", control: 3.5.5, showed: false}
- system: etcd
  version: 3.5.7
  seed: 11
  budget: 1m
  commit: 5011bbfc
  shared: true
  findings:
    - {minutes: 1, anomaly: early-progress, bug: "etcd#15220", control: 3.5.8, showed: false}
    - {minutes: 1, anomaly: lost-event}
- system: etcd
  version: 3.5.5
  seed: 5
  budget: 4.5m
  commit: 5011bbfc
  shared: true
  findings:
    - {minutes: 1.7, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 2.7, anomaly: early-progress, bug: "etcd#15220"}
- system: zookeeper
  version: 3.9.2
  seed: 12
  budget: 3.9m
  commit: 5011bbfc
  shared: true
  findings:
    - {minutes: 0.7, anomaly: no-recovery, bug: "the unsynced first snapshot"}
- system: etcd
  version: 3.5.5
  seed: 101
  budget: 4.5m
  commit: "before 4c68119d"
  runs: 12
  unknown: 0
  working: 0.65
  shared: true
  findings:
    - {minutes: 4.5, anomaly: no-recovery, bug: "etcd#15069"}
- system: redis
  version: 7.0.15
  seed: 102
  budget: 4.6m
  commit: "4c68119d"
  runs: 16
  unknown: 0
  working: 0.82
  shared: true
- system: zookeeper
  version: 3.9.2
  seed: 103
  budget: 8.4m
  commit: "4c68119d"
  runs: 20
  unknown: 5
  working: 0.68
  shared: true
  findings:
    - {minutes: 2.0, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 2.2, anomaly: no-recovery, bug: "the unsynced first snapshot"}
- system: etcd
  version: 3.5.5
  seed: 104
  budget: 7.9m
  commit: "e0873faf"
  runs: 25
  unknown: 2
  working: 0.74
  shared: true
  findings:
    - {minutes: 2.5, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 4.8, anomaly: panic, bug: "a canceled read-only transaction"}
    - {minutes: 5.8, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 6.1, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 7.7, anomaly: revision-conflict, bug: "etcd#18667"}
- system: zookeeper
  version: 3.9.1
  seed: 105
  budget: 11.2m
  commit: "fe4a4120"
  runs: 21
  unknown: 3
  working: 0.71
  shared: true
  findings:
    - {minutes: 2.4, anomaly: no-recovery, bug: "ZOOKEEPER-2332"}
    - {minutes: 3.0, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 11.2, anomaly: incompatible-order, bug: "ZOOKEEPER-4643", control: 3.9.4, showed: false}
- system: redis
  version: 7.0.15
  seed: 106
  budget: 6.4m
  commit: "fe4a4120"
  runs: 17
  unknown: 1
  working: 0.66
  shared: true
  findings:
    - {minutes: 1.8, anomaly: diverged, bug: "a stale cache-aside, wrongly reported"}
- system: etcd
  version: 3.5.5
  seed: 107
  budget: 8.6m
  commit: "38064b1d"
  runs: 28
  unknown: 2
  working: 0.81
  shared: true
  findings:
    - {minutes: 1.0, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 2.9, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 5.5, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 8.6, anomaly: no-recovery, bug: "etcd#15069"}
- system: zookeeper
  version: 3.9.3
  seed: 108
  budget: 1.3m
  commit: "d1659151"
  runs: 3
  unknown: 0
  working: 0.59
  findings:
    - {minutes: 1.3, anomaly: early-expiry, bug: "ZOOKEEPER-4925", control: 3.9.4, showed: false}
- system: etcd
  version: 3.5.5
  seed: 113
  budget: 3.9m
  commit: "d1659151"
  runs: 15
  unknown: 1
  working: 0.87
  findings:
    - {minutes: 0.6, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 3.2, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 3.9, anomaly: version-conflict, bug: "etcd#14685", control: 3.5.7, showed: false}
- system: redis
  version: 7.0.15
  seed: 109
  budget: 5.2m
  commit: "d1659151"
  runs: 18
  unknown: 2
  working: 0.84
  findings:
    - {minutes: 5.2, anomaly: no-recovery, bug: "redis#10924", control: 7.4.7, showed: true}
- system: etcd
  version: 3.5.7
  seed: 110
  budget: 10.5m
  commit: "d1659151"
  runs: 38
  unknown: 5
  working: 0.90
  findings:
    - {minutes: 3.0, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 7.8, anomaly: early-progress, bug: "etcd#15220", control: 3.5.8, showed: false}
- system: etcd
  version: 3.5.7
  seed: 120
  budget: 9.6m
  commit: "943d34c4"
  runs: 34
  unknown: 0
  working: 0.87
  shared: true
  findings:
    - {minutes: 2.2, anomaly: early-progress, bug: "etcd#15220", control: 3.5.8, showed: false}
    - {minutes: 2.6, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 4.7, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 6.6, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 9.6, anomaly: unexpected-event, bug: "etcd#20221"}
- system: etcd
  version: 3.5.7
  seed: 121
  budget: 7.9m
  commit: "dc5194b4"
  runs: 28
  unknown: 0
  working: 0.86
  findings:
    - {minutes: 2.1, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 2.9, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 3.4, anomaly: lost-event}
    - {minutes: 4.9, anomaly: aborted-read, bug: "etcd#18667"}
- system: zookeeper
  version: 3.9.2
  seed: 111
  budget: 5.2m
  commit: "cbf3fd77"
  runs: 11
  unknown: 1
  working: 0.65
  findings:
    - {minutes: 2.6, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 5.2, anomaly: no-recovery, bug: "ZOOKEEPER-2332", control: 3.9.3, showed: false}
- system: etcd
  version: 3.5.7
  seed: 122
  budget: 1.6m
  commit: "cbf3fd77"
  runs: 5
  unknown: 0
  working: 0.75
  findings:
    - {minutes: 0.3, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 0.9, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 1.6, anomaly: duplicate-event, bug: "etcd#15271", control: 3.5.8, showed: false}
- system: etcd
  version: 3.5.4
  seed: 114
  budget: 4.9m
  commit: "0387d8f1"
  runs: 12
  unknown: 2
  working: 0.67
  shared: true
  findings:
    - {minutes: 3.5, anomaly: revision-conflict, bug: "etcd#14370", control: 3.5.5, showed: false}
- system: redis
  version: 7.4.0
  seed: 115
  budget: 0.5m
  commit: "0387d8f1"
  runs: 1
  unknown: 0
  working: 0.62
  shared: true
  findings:
    - {minutes: 0.5, anomaly: lost-synced-write, bug: "redis#13793", control: 7.4.7, showed: false}
- system: redis
  version: 7.0.4
  seed: 116
  budget: 5.1m
  commit: "0387d8f1"
  runs: 13
  unknown: 0
  working: 0.62
  shared: true
  findings:
    - {minutes: 2.8, anomaly: embedded-invalidation, bug: "redis#11038"}
    - {minutes: 5.1, anomaly: lost-earlier-write, bug: "redis#11004", control: 7.0.10, showed: false}
- system: etcd
  version: 3.5.15
  seed: 118
  budget: 5.1m
  commit: "0387d8f1"
  runs: 14
  unknown: 0
  working: 0.69
  shared: true
  findings:
    - {minutes: 1.2, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 1.5, anomaly: revision-conflict, bug: "etcd#18667"}
- system: etcd
  version: 3.6.16
  seed: 119
  budget: 4.8m
  commit: "0387d8f1"
  runs: 13
  unknown: 2
  working: 0.67
  shared: true
- system: etcd
  version: 3.7.3
  seed: 201
  budget: 60.3m
  commit: "b9920c05, 683cf96d"
  runs: 155
  unknown: 7
  working: 0.84
  shared: true
  findings:
    - {minutes: 37.3, anomaly: wrong-event, bug: "the missing prev_kv"}
- system: redis
  version: 8.8.0
  seed: 202
  budget: 60.5m
  commit: "b9920c05, 683cf96d"
  runs: 144
  unknown: 11
  working: 0.81
  shared: true
  findings:
    - {minutes: 5.3, anomaly: no-recovery, bug: "the unsynced nodes.conf"}
    - {minutes: 6.1, anomaly: no-recovery, bug: "the unsynced nodes.conf"}
    - {minutes: 10.6, anomaly: lost-synced-write, bug: "the early replies of I/O threads"}
    - {minutes: 12.3, anomaly: lost, bug: "the early replies of I/O threads"}
    - {minutes: 36.4, anomaly: lost, bug: "the early replies of I/O threads"}
    - {minutes: 54.1, anomaly: G1b, bug: "the torn transaction"}
- system: zookeeper
  version: 3.9.6
  seed: 203
  budget: 60.9m
  commit: "8aeb2f43, 7d2d3323"
  runs: 81
  unknown: 4
  working: 0.88
  shared: true
  findings:
    - {minutes: 5.5, anomaly: no-recovery, bug: "the empty currentEpoch.tmp"}
    - {minutes: 6.4, anomaly: no-recovery, bug: "the unsynced first snapshot"}
- system: valkey
  version: 9.1.0
  seed: 204
  budget: 62.3m
  commit: "8aeb2f43, 7d2d3323"
  runs: 146
  unknown: 12
  working: 0.84
  shared: true
  findings:
    - {minutes: 0.8, anomaly: lost-synced-write, bug: "the early WAITAOF"}
    - {minutes: 8.1, anomaly: no-recovery, bug: "the unsynced nodes.conf"}
    - {minutes: 46.1, anomaly: fatal, bug: "the unsynced nodes.conf"}
- system: etcd
  version: 3.6.16
  seed: 205
  budget: 4.1m
  commit: "0bb7e405"
  runs: 13
  unknown: 0
  working: 0.83
  shared: true
  findings:
    - {minutes: 3.8, anomaly: aborted-read, bug: "etcd#18667", control: 3.7.3, showed: false}
- system: etcd
  version: 3.5.15
  seed: 206
  budget: 1.2m
  commit: "0bb7e405"
  runs: 3
  unknown: 0
  working: 0.64
  shared: true
  findings:
    - {minutes: 0.9, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 0.9, anomaly: lost-event, bug: "etcd#18089", control: 3.5.16, showed: false} # in the same run
- system: etcd
  version: 3.5.12
  seed: 301
  budget: 18.3m
  commit: "ce216865"
  runs: 50
  unknown: 1
  working: 0.87
  shared: true
  series: true
  findings:
    - {minutes: 2.5, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 3.6, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 10.0, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 18.3, anomaly: lost-event, bug: "etcd#17529", control: 3.5.13, showed: false}
- system: redis
  version: 7.4.0
  seed: 302
  budget: 4.0m
  commit: "ce216865"
  runs: 10
  unknown: 0
  working: 0.77
  shared: true
  series: true
  findings:
    - {minutes: 2.9, anomaly: lost-synced-write, bug: "redis#13793", control: 7.4.7, showed: false}
- system: redis
  version: 7.0.4
  seed: 303
  budget: 2.7m
  commit: "ce216865"
  runs: 7
  unknown: 0
  working: 0.74
  shared: true
  series: true
  findings:
    - {minutes: 1.0, anomaly: embedded-invalidation, bug: "redis#11038"}
    - {minutes: 2.7, anomaly: lost-earlier-write, bug: "redis#11004", control: 7.0.10, showed: false}
- system: zookeeper
  version: 3.9.3
  seed: 304
  budget: 15.6m
  commit: "ce216865"
  runs: 19
  unknown: 0
  working: 0.78
  shared: true
  series: true
  findings:
    - {minutes: 1.3, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 15.6, anomaly: lost, bug: "ZOOKEEPER-4925", control: 3.9.4, showed: false}
- system: etcd
  version: 3.5.7
  seed: 305
  budget: 20.4m
  commit: "ce216865"
  runs: 45
  unknown: 1
  working: 0.88
  shared: true
  series: true
  findings:
    - {minutes: 2.3, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 5.5, anomaly: early-progress, bug: "etcd#15220", control: 3.5.8, showed: false}
    - {minutes: 13.4, anomaly: wrong-event, bug: "the missing prev_kv"}
    - {minutes: 13.9, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 18.7, anomaly: revision-conflict, bug: "etcd#18667"}
- system: etcd
  version: 3.5.5
  seed: 306
  budget: 4.0m
  commit: "ce216865"
  runs: 9
  unknown: 0
  working: 0.62
  shared: true
  series: true
  findings:
    - {minutes: 3.3, anomaly: panic, bug: "a canceled read-only transaction"}
    - {minutes: 3.4, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 4.0, anomaly: version-conflict, bug: "etcd#14685", control: 3.5.7, showed: false}
- system: zookeeper
  version: 3.9.2
  seed: 307
  budget: 20.0m
  commit: "ce216865"
  runs: 24
  unknown: 2
  working: 0.85
  shared: true
  series: true
  findings:
    - {minutes: 5.3, anomaly: no-recovery, bug: "the unsynced first snapshot"}
- system: etcd
  version: 3.5.4
  seed: 308
  budget: 19.9m
  commit: "ce216865"
  runs: 50
  unknown: 1
  working: 0.87
  shared: true
  series: true
  findings:
    - {minutes: 0.5, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 2.4, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 10.2, anomaly: unexpected-event, bug: "etcd#20221"}
    - {minutes: 12.3, anomaly: version-conflict, bug: "etcd#14685", control: 3.5.5, showed: false}
    - {minutes: 12.3, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 14.1, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 19.0, anomaly: version-conflict, bug: "etcd#14370", control: 3.5.5, showed: false}
- system: zookeeper
  version: 3.9.1
  seed: 309
  budget: 4.8m
  commit: "ce216865"
  runs: 8
  unknown: 0
  working: 0.72
  shared: true
  series: true
  findings:
    - {minutes: 1.3, anomaly: no-recovery, bug: "ZOOKEEPER-2332"}
    - {minutes: 3.1, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 4.8, anomaly: lost-write, bug: "ZOOKEEPER-4643", control: 3.9.4, showed: false}
- system: etcd
  version: 3.6.16
  seed: 310
  budget: 9.6m
  commit: "ce216865"
  runs: 26
  unknown: 1
  working: 0.83
  shared: true
  series: true
  findings:
    - {minutes: 9.6, anomaly: revision-conflict, bug: "etcd#18667", control: 3.7.3, showed: false}
- system: etcd
  version: 3.5.15
  seed: 311
  budget: 3.6m
  commit: "ce216865"
  runs: 11
  unknown: 0
  working: 0.71
  shared: true
  series: true
  findings:
    - {minutes: 3.6, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 3.6, anomaly: lost-event, bug: "etcd#18089", control: 3.5.16, showed: false}
- system: redis
  version: 7.0.15
  seed: 312
  budget: 20.3m
  commit: "ce216865"
  runs: 48
  unknown: 0
  working: 0.84
  shared: true
  series: true
- system: etcd
  version: 3.5.13
  seed: 313
  budget: 20.3m
  commit: "ce216865"
  runs: 51
  unknown: 1
  working: 0.86
  shared: true
  series: true
  findings:
    - {minutes: 1.3, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 2.1, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 8.0, anomaly: revision-conflict, bug: "etcd#18667"}
    - {minutes: 11.3, anomaly: unexpected-event, bug: "etcd#20221"}
    - {minutes: 17.1, anomaly: early-progress, bug: "etcd#18089"}
- system: etcd
  version: 3.5.2
  seed: 314
  budget: 20.3m
  commit: "ce216865"
  runs: 69
  unknown: 3
  working: 0.89
  shared: true
  series: true
  findings:
    - {minutes: 1.2, anomaly: lost-event, bug: "etcd#18089"}
    - {minutes: 2.3, anomaly: early-progress, bug: "etcd#15220"}
    - {minutes: 5.5, anomaly: version-conflict, bug: "etcd#14685"}
    - {minutes: 6.5, anomaly: diverged, bug: "etcd#13766", control: 3.5.4, showed: false}
    - {minutes: 8.0, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 9.3, anomaly: revision-conflict, bug: "etcd#14685"}
    - {minutes: 10.6, anomaly: aborted-read, bug: "etcd#18667"}
    - {minutes: 14.1, anomaly: lost, bug: "etcd#14370"}
    - {minutes: 16.1, anomaly: wrong-event, bug: "the missing prev_kv"}
    - {minutes: 17.0, anomaly: dead-leader}
- system: zookeeper
  version: 3.9.2
  seed: 321
  budget: 9.5m
  commit: "fab487c0"
  runs: 19
  unknown: 0
  working: 0.77
  findings:
    - {minutes: 1.9, anomaly: no-recovery, bug: "the unsynced first snapshot"}
    - {minutes: 5.0, anomaly: no-recovery, bug: "an epoch older than the log"}
    - {minutes: 9.5, anomaly: no-recovery, bug: "ZOOKEEPER-2332", control: 3.9.3, showed: false}
- system: etcd
  version: 3.5.7
  seed: 322
  budget: 1.2m
  commit: "fab487c0"
  runs: 3
  unknown: 0
  working: 0.65
  findings:
    - {minutes: 1.2, anomaly: duplicate-event, bug: "etcd#15271"}
    - {minutes: 1.2, anomaly: early-progress, bug: "etcd#15220"} # in the same run
