<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="raft-register-20261123T033610Z-7" tests="1" failures="0" errors="1" skipped="0" time="10.000" timestamp="2026-11-23T03:36:10">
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
    <testcase name="run" classname="faultline.raft.register" time="10.000">
      <error message="Could not test raft 0.1.0: node n2 did not answer within 30 s; see nodes/n2/raft.log." type="not-tested">node n2 did not answer within 30 s; see nodes/n2/raft.log&#xA;</error>
    </testcase>
    <system-out>What this means: The test could not be run. This says nothing about the system.&#xA;431 operations: 382 ok, 25 failed, 24 with unknown outcome.&#xA;Faults that took effect: partition 2 of 2, kill 1 of 1.&#xA;</system-out>
  </testsuite>
</testsuites>
