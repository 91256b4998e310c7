# The workload and the faults of https://github.com/databendlabs/openraft/tree/main/jepsen
name: openraft
defaults: {system: store.yaml, on: docker, workload: register, nodes: 5, rate: 200}
runs:
  - name: faults
    time: 20s
    matrix:
      nemesis: [partition, kill, pause, member, delay, [partition, kill, pause, member]]
  - name: the leader leaves
    time: 20s
    nemesis: member
    opts: {member.on: leader}
  - name: a majority serves across a bridge
    nodes: 3
    plan: {rounds: [{cut: "leader|follower1", writes: 20}]}
  - name: a majority serves while the leader reaches only one node
    plan: {rounds: [{cut: "leader|follower2+follower3+follower4", writes: 20}]}
