<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raft-register-20261123T033610Z-7" tests="3" failures="0" errors="2" skipped="0" time="10.000" timestamp="2026-11-23T03:36:10">
    <properties>
      <property name="system" value="raft"></property>
      <property name="version" value="0.1.0"></property>
      <property name="workload" value="register"></property>
      <property name="nemesis" value="partition,kill"></property>
      <property name="on" value="local"></property>
      <property name="seed" value="7"></property>
      <property name="verdict" value="unknown"></property>
      <property name="reproduce" value="faultline run --system raft --workload register --nemesis partition,kill --seed 7"></property>
    </properties>
    <testcase name="linear" classname="faultline.raft.register" time="0.031"></testcase>
    <testcase name="power" classname="faultline.raft.register" time="0.031">
      <error message="power: partition never took effect" type="unknown">partition never took effect&#xA;</error>
    </testcase>
    <testcase name="power" classname="faultline.raft.register" time="0.000">
      <error message="partition never took effect" type="unknown">partition never took effect&#xA;</error>
    </testcase>
    <system-out>What this means: The run says nothing about the system, because it could have missed a bug.&#xA;431 operations: 382 ok, 25 failed, 24 with unknown outcome.&#xA;Faults that took effect: partition 0 of 2, kill 1 of 1.&#xA;Not enough for a verdict: partition never took effect&#xA;Warning: Faults whose effect was not verified: partition of n1 (2.000 s – 3.800 s); measured: open n1&gt;n2, n2&gt;n1, n1&gt;n3, n3&gt;n1, n2&gt;n3, n3&gt;n2. partition of n3 (7.000 s – 8.200 s); measured: open n1&gt;n2, n2&gt;n1, n1&gt;n3, n3&gt;n1, n2&gt;n3, n3&gt;n2.&#xA;</system-out>
  </testsuite>
</testsuites>
