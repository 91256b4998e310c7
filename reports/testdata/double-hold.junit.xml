<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raft-register-20261123T033610Z-7" tests="2" failures="1" errors="1" skipped="0" time="10.000" timestamp="2026-11-23T03:36:10">
    <properties>
      <property name="system" value="raft"></property>
      <property name="version" value="0.1.0"></property>
      <property name="workload" value="lock"></property>
      <property name="nemesis" value="pause:clients"></property>
      <property name="on" value="local"></property>
      <property name="seed" value="7"></property>
      <property name="verdict" value="invalid"></property>
      <property name="reproduce" value="faultline run --system raft --workload lock --nemesis pause:clients --seed 7"></property>
    </properties>
    <testcase name="lock" classname="faultline.raft.lock" time="0.031">
      <failure message="raft 0.1.0 lost an update that the lock invoices should have protected. The run has 1 lost update under the lock and 1 double hold." type="anomaly">raft 0.1.0 lost an update that the lock invoices should have protected. The run has 1 lost update under the lock and 1 double hold.&#xA;  3.105 s  Client 2 acquires the lock invoices at n3, with a lease of 200 ms (token 21).&#xA;  3.150 s  Some clients are paused until 3.450 s.&#xA;  3.305 s  The lease of client 2 ends, unless it was renewed.&#xA;  3.355 s  Client 0 acquires the lock invoices at n1, with a lease of 200 ms (token 22).&#xA;  3.454 s  Client 0 has read 20, and n1 acknowledges its write of 22.&#xA;  3.484 s  Client 2 has read 20, and n3 acknowledges its write of 21. It began that update at 3.200 s, before its lease ended.&#xA;Client 2 at n3 wrote 21 (from 3.200 s to 3.484 s) and client 0 at n1 wrote 22 (from 3.450 s to 3.454 s) under the lock, and both replaced 20: one of the two updates is lost.&#xA;Violated rule: “A client that holds a lock never overwrites an update that it has not read.”&#xA;What to do: Fix the bug or report it; &#34;faultline shrink&#34; finds out what it needs. &#34;faultline list anomalies lost-update-under-lock&#34; explains the usual causes.&#xA;&#xA;lost-update-under-lock on &#34;invoices&#34;, events [120 124 125 128]: client 2 at n3 wrote 21 (from 3.200 s to 3.484 s) and client 0 at n1 wrote 22 (from 3.450 s to 3.454 s) under the lock, and both replaced 20: one of the two updates is lost.&#xA;double-hold on &#34;invoices&#34;, events [120 125 130 134]: client 2 at n3 held the lock from 3.105 s until 3.500 s, when it invoked the release. But client 0 at n1 acquired it too, at 3.355 s, and held it until 3.470 s, when it invoked the release. So both held it for 115.000 ms; the first holder&#39;s lease of 200.000 ms had expired 55.000 ms earlier, by its own clock.&#xA;reproduce: faultline run --system raft --workload lock --nemesis pause:clients --seed 7&#xA;</failure>
    </testcase>
    <testcase name="power" classname="faultline.raft.lock" time="0.031">
      <error message="power: no lease ever expired during pause:clients, because holders were paused for at most 250ms and a lease lasts 200ms: use --opt pause.for=400ms, or omit --time and --interval" type="unknown">no lease ever expired during pause:clients, because holders were paused for at most 250ms and a lease lasts 200ms: use --opt pause.for=400ms, or omit --time and --interval</error>
    </testcase>
  </testsuite>
</testsuites>
