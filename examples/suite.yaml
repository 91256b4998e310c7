name: mine
defaults: {system: etcd, nemesis: partition}   # named like the flags of `faultline run`
runs:
  - name: etcd is linearizable
    matrix: {workload: [register, cache]}      # one case for each value
    retries-unknown: 1                         # tries again if the machine was too busy for a verdict
  - name: serializable reads are stale
    opts: {reads: serializable}                # like --opt reads=serializable
    expect: invalid                            # an expected failure; the default is valid
