<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raft-register-20261123T033610Z-7" tests="2" failures="0" errors="0" skipped="0" time="10.000" timestamp="2026-11-23T03:36:10">
    <properties>
      <property name="system" value="raft"></property>
      <property name="version" value="0.1.0"></property>
      <property name="workload" value="register"></property>
      <property name="nemesis" value="partition,kill"></property>
      <property name="on" value="local"></property>
      <property name="seed" value="7"></property>
      <property name="verdict" value="valid"></property>
      <property name="reproduce" value="faultline run --system raft --workload register --nemesis partition,kill --seed 7"></property>
    </properties>
    <testcase name="linear" classname="faultline.raft.register" time="0.031"></testcase>
    <testcase name="power" classname="faultline.raft.register" time="0.031"></testcase>
    <system-out>431 operations: 382 ok, 25 failed, 24 with unknown outcome.&#xA;Faults that took effect: partition 2 of 2, kill 1 of 1.&#xA;All 3 faults took effect and were reverted (verified).&#xA;</system-out>
  </testsuite>
</testsuites>
