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
      <error message="power: none of 248 read operations succeeded: see the errors returned to clients; no read operation succeeded after the last fault was reverted (of 30 invoked): see the errors returned to clients; none of 183 write operations succeeded: see the errors returned to clients; no write operation succeeded after the last fault was reverted (of 1 invoked): see the errors returned to clients; no read operation succeeded while faults were active (of 82 invoked), although a majority of the nodes was unaffected: give the system more time between faults (--interval), or see the errors returned to clients; no write operation succeeded while faults were active (of 81 invoked), although a majority of the nodes was unaffected: give the system more time between faults (--interval), or see the errors returned to clients; 0 operations overlapped with an operation of another client, 10 are required: use more clients (--concurrency); no write succeeded, so no read could be stale; 27 of 27 final reads are missing: n1 has no final read of k4; see the errors returned to clients" type="unknown">none of 248 read operations succeeded: see the errors returned to clients; no read operation succeeded after the last fault was reverted (of 30 invoked): see the errors returned to clients; none of 183 write operations succeeded: see the errors returned to clients; no write operation succeeded after the last fault was reverted (of 1 invoked): see the errors returned to clients; no read operation succeeded while faults were active (of 82 invoked), although a majority of the nodes was unaffected: give the system more time between faults (--interval), or see the errors returned to clients; no write operation succeeded while faults were active (of 81 invoked), although a majority of the nodes was unaffected: give the system more time between faults (--interval), or see the errors returned to clients; 0 operations overlapped with an operation of another client, 10 are required: use more clients (--concurrency); no write succeeded, so no read could be stale; 27 of 27 final reads are missing: n1 has no final read of k4; see the errors returned to clients</error>
    </testcase>
    <testcase name="power" classname="faultline.raft.register" time="0.000">
      <error message="no operation succeeded" type="unknown">none of 248 read operations succeeded: see the errors returned to clients�no read operation succeeded after the last fault was reverted (of 30 invoked): see the errors returned to clients�none of 183 write operations succeeded: see the errors returned to clients�no write operation succeeded after the last fault was reverted (of 1 invoked): see the errors returned to clients�no read operation succeeded while faults were active (of 82 invoked), although a majority of the nodes was unaffected: give the system more time between faults (--interval), or see the errors returned to clients�no write operation succeeded while faults were active (of 81 invoked), although a majority of the nodes was unaffected: give the system more time between faults (--interval), or see the errors returned to clients�0 operations overlapped with an operation of another client, 10 are required: use more clients (--concurrency)�no write succeeded, so no read could be stale�27 of 27 final reads are missing: n1 has no final read of k4; see the errors returned to clients</error>
    </testcase>
  </testsuite>
</testsuites>
