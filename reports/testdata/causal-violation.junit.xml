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
      <failure message="raft 0.1.0 violated linearizability: 1 stale read." type="anomaly">stale-read on &#34;question&#34;, events [284 298]: client 3 read nothing from n3 at 2.543 s, but the value 7001 had been written 31 ms before that request began.&#xA;reproduce: faultline run --system raft --workload register --nemesis partition,kill --seed 7&#xA;</failure>
    </testcase>
    <testcase name="ladder" classname="faultline.raft.register" time="0.031"></testcase>
    <testcase name="power" classname="faultline.raft.register" time="0.031"></testcase>
  </testsuite>
</testsuites>
