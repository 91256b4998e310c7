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
      <failure message="raft 0.1.0 returned stale data on n1. The run violates linearizability, with 1 stale read." type="anomaly">raft 0.1.0 returned stale data on n1. The run violates linearizability, with 1 stale read.&#xA;1. 2.000 s  n1 is cut off from n2 and n3 until 3.800 s.&#xA;2. 2.512 s  n2 acknowledges write 9017 on stock.&#xA;3. 2.531 s  n3 acknowledges write 9018 on stock.&#xA;4. 2.539 s  n2 answers a read of stock: 9018.&#xA;5. 2.546 s  n1 (cut off) answers a read of stock: 9017.&#xA;Stale read on stock: client 5 read 9017 from n1 at 2.546 s, but the value 9018 had replaced it 13 ms before that request began.&#xA;Violated rule: “After a value was acknowledged or read, no later read returns an older value.”&#xA;Next step: Fix the bug or report it. `faultline shrink RUN`, with the folder of this run, finds out what it needs. `faultline list anomalies stale-read` explains the usual causes.&#xA;&#xA;stale-read on &#34;stock&#34;, events [284 287 299]: client 5 read 9017 from n1 at 2.546 s, but the value 9018 had replaced it 13 ms before that request began.&#xA;reproduce: faultline run --system raft --workload register --nemesis partition,kill --seed 7&#xA;</failure>
    </testcase>
    <testcase name="ladder" classname="faultline.raft.register" time="0.031"></testcase>
    <testcase name="power" classname="faultline.raft.register" time="0.031"></testcase>
    <system-out>Stale read on stock: client 5 read 9017 from n1 at 2.546 s, but the value 9018 had replaced it 13 ms before that request began.&#xA;Violated rule: “After a value was acknowledged or read, no later read returns an older value.”&#xA;Why it is real: All times come from one clock, taken before each call and after its reply. Client delays can hide anomalies, never cause false ones.&#xA;439 operations: 389 ok, 25 failed, 25 with unknown outcome.&#xA;Faults that took effect: partition 2 of 2, kill 1 of 1.&#xA;Next step: Fix the bug or report it. `faultline shrink RUN`, with the folder of this run, finds out what it needs. `faultline list anomalies stale-read` explains the usual causes.&#xA;</system-out>
  </testsuite>
</testsuites>
