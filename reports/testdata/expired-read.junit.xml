<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raft-register-20261123T033610Z-7" tests="2" failures="1" errors="1" skipped="0" time="10.000" timestamp="2026-11-23T03:36:10">
    <properties>
      <property name="system" value="raft"></property>
      <property name="version" value="0.1.0"></property>
      <property name="workload" value="cache"></property>
      <property name="nemesis" value="kill"></property>
      <property name="on" value="local"></property>
      <property name="seed" value="7"></property>
      <property name="verdict" value="invalid"></property>
      <property name="reproduce" value="faultline run --system raft --workload cache --nemesis kill --seed 7"></property>
    </properties>
    <testcase name="cache" classname="faultline.raft.cache" time="0.031">
      <failure message="raft 0.1.0 returned an entry after it had expired. The run has 1 expired read." type="anomaly">raft 0.1.0 returned an entry after it had expired. The run has 1 expired read.&#xA;1. 3.556 s  n1 acknowledges set 6 for 400 ms on session.&#xA;2. 3.600 s  n2 is killed, and is down until 3.800 s.&#xA;3. 3.956 s  The time to live of 6 ends, so session expires.&#xA;4. 4.033 s  n2 answers a read of session: 6.&#xA;Expired read on session: 6 was set at 3.556 s with 400.000 ms to live, so it had to expire by 3.976 s (with a tolerance of 20.000 ms). The get invoked at 4.030 s still found it, 54.000 ms later.&#xA;Violated rule: “A cache never returns an entry after its time to live.”&#xA;Next step: Fix the bug or report it. `faultline shrink RUN`, with the folder of this run, finds out what it needs. `faultline list anomalies expired-read` explains the usual causes.&#xA;&#xA;expired-read on &#34;session&#34;, events [120 140]: 6 was set at 3.556 s with 400.000 ms to live, so it had to expire by 3.976 s (with a tolerance of 20.000 ms). The get invoked at 4.030 s still found it, 54.000 ms later.&#xA;reproduce: faultline run --system raft --workload cache --nemesis kill --seed 7&#xA;</failure>
    </testcase>
    <testcase name="power" classname="faultline.raft.cache" time="0.031">
      <error message="power: no set operation was invoked while faults were active: run longer, or with more faults (--interval)" type="unknown">no set operation was invoked while faults were active: run longer, or with more faults (--interval)&#xA;</error>
    </testcase>
    <system-out>Expired read on session: 6 was set at 3.556 s with 400.000 ms to live, so it had to expire by 3.976 s (with a tolerance of 20.000 ms). The get invoked at 4.030 s still found it, 54.000 ms later.&#xA;Violated rule: “A cache never returns an entry after its time to live.”&#xA;Why it is real: All times come from one clock, taken before each call and after its reply. Client delays can hide anomalies, never cause false ones.&#xA;147 operations: 147 ok, 0 failed, 0 with unknown outcome.&#xA;Faults that took effect: kill 1 of 1.&#xA;Next step: Fix the bug or report it. `faultline shrink RUN`, with the folder of this run, finds out what it needs. `faultline list anomalies expired-read` explains the usual causes.&#xA;</system-out>
  </testsuite>
</testsuites>
