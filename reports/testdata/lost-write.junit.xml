<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raft-register-20261123T033610Z-7" tests="3" failures="1" errors="0" skipped="0" time="10.000" timestamp="2026-11-23T03:36:10">
    <properties>
      <property name="system" value="raft"></property>
      <property name="version" value="0.1.0"></property>
      <property name="workload" value="register"></property>
      <property name="nemesis" value="partition,kill"></property>
      <property name="on" value="local"></property>
      <property name="seed" value="7"></property>
      <property name="verdict" value="invalid"></property>
      <property name="reproduce" value="faultline run --system raft --workload register --nemesis partition,kill --seed 7"></property>
    </properties>
    <testcase name="linear" classname="faultline.raft.register" time="0.031">
      <failure message="raft 0.1.0 lost a write that n1 had acknowledged. The run violates linearizability, with 1 lost write." type="anomaly">raft 0.1.0 lost a write that n1 had acknowledged. The run violates linearizability, with 1 lost write.&#xA;1. 2.000 s  n1 is cut off from n2 and n3 until 3.800 s.&#xA;2. 2.420 s  n2 acknowledges write 9016 on stock.&#xA;3. 2.512 s  n1 (cut off) acknowledges write 9017 on stock.&#xA;4. 2.553 s  n1 (cut off) answers a read of stock: 9017. This is its last good answer.&#xA;5. 5.000 s  n2 is killed, and is down until 6.000 s.&#xA;6. 7.000 s  n1 cannot reach n2 and n3 until 8.200 s.&#xA;7. 9.503 s  n1 answers a read of stock: 9016.&#xA;Lost write on stock: client 4 read 9016 from n1 at 9.503 s, but the value 9017 had replaced it 7.0 s before that request began, and was never seen again.&#xA;Violated rule: “An acknowledged write is kept until a later write replaces it.”&#xA;Planted bug: commit-early: A leader acknowledges a write before a majority has it.&#xA;Next step: Omit `--bug` to test the store without the planted bug. `faultline list anomalies lost-write` explains the usual causes.&#xA;&#xA;lost-write on &#34;stock&#34;, events [275 286 818]: client 4 read 9016 from n1 at 9.503 s, but the value 9017 had replaced it 7.0 s before that request began, and was never seen again.&#xA;reproduce: faultline run --system raft --workload register --nemesis partition,kill --seed 7&#xA;</failure>
    </testcase>
    <testcase name="ladder" classname="faultline.raft.register" time="0.031"></testcase>
    <testcase name="power" classname="faultline.raft.register" time="0.031"></testcase>
    <system-out>Lost write on stock: client 4 read 9016 from n1 at 9.503 s, but the value 9017 had replaced it 7.0 s before that request began, and was never seen again.&#xA;Violated rule: “An acknowledged write is kept until a later write replaces it.”&#xA;Planted bug: commit-early: A leader acknowledges a write before a majority has it.&#xA;Why it is real: All times come from one clock, taken before each call and after its reply. Client delays can hide anomalies, never cause false ones.&#xA;437 operations: 388 ok, 25 failed, 24 with unknown outcome.&#xA;Faults that took effect: partition 2 of 2, kill 1 of 1.&#xA;Next step: Omit `--bug` to test the store without the planted bug. `faultline list anomalies lost-write` explains the usual causes.&#xA;</system-out>
  </testsuite>
</testsuites>
