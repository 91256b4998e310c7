<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raft-register-20261123T033610Z-7" tests="2" failures="1" errors="0" skipped="0" time="10.000" timestamp="2026-11-23T03:36:10">
    <properties>
      <property name="system" value="raft"></property>
      <property name="version" value="0.1.0"></property>
      <property name="workload" value="lock"></property>
      <property name="nemesis" value="none"></property>
      <property name="on" value="local"></property>
      <property name="seed" value="7"></property>
      <property name="verdict" value="invalid"></property>
      <property name="reproduce" value="faultline run --system raft --workload lock --nemesis none --seed 7"></property>
    </properties>
    <testcase name="lock" classname="faultline.raft.lock" time="0.031">
      <failure message="raft 0.1.0 lost an update that the lock invoices should have protected. The run has 1 lost update under the lock and 1 double hold." type="anomaly">raft 0.1.0 lost an update that the lock invoices should have protected. The run has 1 lost update under the lock and 1 double hold.&#xA;1. 3.105 s  Client 2 acquires the lock invoices at n3, with a lease of 200 ms (token 21).&#xA;2. 3.255 s  Client 0 acquires the lock invoices at n1, with a lease of 200 ms (token 22).&#xA;3. 3.264 s  Client 2 has read 20, and n3 acknowledges its write of 21.&#xA;4. 3.354 s  Client 0 has read 20, and n1 acknowledges its write of 22.&#xA;Lost update under the lock on invoices: client 2 at n3 wrote 21 (from 3.200 s to 3.264 s) and client 0 at n1 wrote 22 (from 3.350 s to 3.354 s) under the lock, and both replaced 20: one of the two updates is lost.&#xA;Violated rule: “A client that holds a lock never overwrites an update that it has not read.”&#xA;Next step: Fix the bug or report it. `faultline shrink RUN`, with the folder of this run, finds out what it needs. `faultline list anomalies lost-update-under-lock` explains the usual causes.&#xA;&#xA;lost-update-under-lock on &#34;invoices&#34;, events [120 122 123 128]: client 2 at n3 wrote 21 (from 3.200 s to 3.264 s) and client 0 at n1 wrote 22 (from 3.350 s to 3.354 s) under the lock, and both replaced 20: one of the two updates is lost.&#xA;double-hold on &#34;invoices&#34;, events [120 123 126 130]: client 2 at n3 held the lock from 3.105 s until 3.280 s, when it invoked the release. But client 0 at n1 acquired it too, at 3.255 s, and held it until 3.370 s, when it invoked the release. So both held it for 25.000 ms, and the first holder&#39;s lease of 200.000 ms had at least 45.000 ms left.&#xA;reproduce: faultline run --system raft --workload lock --nemesis none --seed 7&#xA;</failure>
    </testcase>
    <testcase name="power" classname="faultline.raft.lock" time="0.031"></testcase>
    <system-out>Lost update under the lock on invoices: client 2 at n3 wrote 21 (from 3.200 s to 3.264 s) and client 0 at n1 wrote 22 (from 3.350 s to 3.354 s) under the lock, and both replaced 20: one of the two updates is lost.&#xA;Violated rule: “A client that holds a lock never overwrites an update that it has not read.”&#xA;Why it is real: All times come from one clock, taken before each call and after its reply. Client delays can hide anomalies, never cause false ones. No client was paused.&#xA;180 operations: 180 ok, 0 failed, 0 with unknown outcome.&#xA;Next step: Fix the bug or report it. `faultline shrink RUN`, with the folder of this run, finds out what it needs. `faultline list anomalies lost-update-under-lock` explains the usual causes.&#xA;</system-out>
  </testsuite>
</testsuites>
