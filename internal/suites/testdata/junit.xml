<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline">
  <testsuite name="outcomes" tests="7" failures="2" errors="2" skipped="0" time="66.000">
    <testcase name="sound" classname="faultline.outcomes" time="59.000">
      <system-out>PASS seed 8244753160949531 valid runs/x&#xA;PASS seed 1203152871413684 valid runs/x&#xA;PASS seed 6516838426509813 valid runs/x&#xA;PASS seed 5171352351761758 valid runs/x&#xA;PASS seed 2626232842357327 valid runs/x&#xA;PASS seed 2350762614958040 valid runs/x&#xA;PASS seed 6414250538347753 valid runs/x&#xA;PASS seed 19828134872226 valid runs/x&#xA;PASS seed 3443408195774227 valid runs/x&#xA;PASS seed 5165042425256908 valid runs/x&#xA;PASS seed 2948100212086989 valid runs/x&#xA;PASS seed 2974823068666102 valid runs/x&#xA;PASS seed 2716690391074631 valid runs/x&#xA;PASS seed 4947323276845936 valid runs/x&#xA;PASS seed 2846663393112769 valid runs/x&#xA;PASS seed 636876525929530 valid runs/x&#xA;PASS seed 1881230042212235 valid runs/x&#xA;PASS seed 4130606183222756 valid runs/x&#xA;PASS seed 4650050724147493 valid runs/x&#xA;PASS seed 6750352071851214 valid runs/x&#xA;PASS seed 477970163172991 valid runs/x&#xA;PASS seed 5346303592415496 valid runs/x&#xA;PASS seed 334504595415833 valid runs/x&#xA;PASS seed 4352354179581458 valid runs/x&#xA;PASS seed 5033855319905283 valid runs/x&#xA;PASS seed 560737959430652 valid runs/x&#xA;PASS seed 6157028440110397 valid runs/x&#xA;PASS seed 270474683554214 valid runs/x&#xA;PASS seed 2257256500169591 valid runs/x&#xA;PASS seed 4769385422581472 valid runs/x&#xA;PASS seed 5771835626364721 valid runs/x&#xA;PASS seed 3845804753952938 valid runs/x&#xA;PASS seed 3456825152228987 valid runs/x&#xA;PASS seed 5703920214682388 valid runs/x&#xA;PASS seed 603031583154005 valid runs/x&#xA;PASS seed 3986736059076286 valid runs/x&#xA;PASS seed 3740134103338159 valid runs/x&#xA;PASS seed 7133004935048760 valid runs/x&#xA;PASS seed 1907818626875465 valid runs/x&#xA;PASS seed 5318281644637442 valid runs/x&#xA;PASS seed 8225650515864947 valid runs/x&#xA;PASS seed 2347439302063916 valid runs/x&#xA;PASS seed 5760017646650157 valid runs/x&#xA;PASS seed 6865922766974038 valid runs/x&#xA;PASS seed 8906286522622631 valid runs/x&#xA;PASS seed 4653849605943248 valid runs/x&#xA;PASS seed 7628905713203489 valid runs/x&#xA;PASS seed 4527976224237466 valid runs/x&#xA;PASS seed 6663472362302955 valid runs/x&#xA;PASS seed 3837132512320068 valid runs/x&#xA;PASS seed 425093789497221 valid runs/x&#xA;PASS seed 1071281441347886 valid runs/x&#xA;PASS seed 5260212483263711 valid runs/x&#xA;PASS seed 1121346657765224 valid runs/x&#xA;PASS seed 3427897006801017 valid runs/x&#xA;PASS seed 8243453877889394 valid runs/x&#xA;PASS seed 527423408432995 valid runs/x&#xA;PASS seed 5342980279521372 valid runs/x&#xA;PASS seed 7552404677913245 valid runs/x&#xA;</system-out>
    </testcase>
    <testcase name="found" classname="faultline.outcomes" time="1.000">
      <system-out>XFAIL seed 4288197993527528 invalid runs/x&#xA;</system-out>
    </testcase>
    <testcase name="missed" classname="faultline.outcomes" time="1.000">
      <failure message="This case must be invalid with stale-read. raft showed no anomaly in 100 operations." type="unexpected">This case must be invalid with stale-read. raft showed no anomaly in 100 operations.&#xA;Next step: If this case is a control, the other cases may have missed violations too. Repeat it on an idle machine. If the system now behaves better, change the field expect.&#xA;Repeat: faultline run --bug none-found --seed 388671167004901&#xA;Report: runs/x/index.html&#xA;</failure>
      <system-out>FAIL seed 388671167004901 valid runs/x&#xA;</system-out>
    </testcase>
    <testcase name="alarm" classname="faultline.outcomes" time="1.000">
      <failure message="raft returned stale data. The run has 1 stale read." type="unexpected">raft returned stale data. The run has 1 stale read.&#xA;Stale read: &lt;script&gt;&#xA;Violated rule: “After a value was acknowledged or read, no later read returns an older value.”&#xA;Next step: Fix the bug or report it. `faultline shrink RUN`, with the folder of this run, finds out what it needs. `faultline list anomalies stale-read` explains the usual causes.&#xA;Repeat: faultline run --bug &#39;&lt;script&gt;&#39; --seed 7105155505416713&#xA;Report: runs/x/index.html&#xA;</failure>
      <system-out>FAIL seed 7105155505416713 invalid runs/x&#xA;</system-out>
    </testcase>
    <testcase name="undecided" classname="faultline.outcomes" time="1.000">
      <error message="No verdict for raft: nothing succeeded." type="unknown">No verdict for raft: nothing succeeded.&#xA;Next step: This run proves nothing.&#xA;Repeat: faultline run --bug unknown --seed 2634813338487361&#xA;Report: runs/x/index.html&#xA;</error>
      <system-out>UNKNOWN seed 2634813338487361 unknown runs/x&#xA;</system-out>
    </testcase>
    <testcase name="broken" classname="faultline.outcomes" time="1.000">
      <error message="no engine" type="not tested">no engine&#xA;Next step: Remove the cause of this error. The command `faultline doctor` checks what this machine needs.&#xA;Repeat: faultline run --bug broken --seed 6243625999161425&#xA;</error>
      <system-out>ERROR seed 6243625999161425 unknown &#xA;</system-out>
    </testcase>
    <testcase name="busy" classname="faultline.outcomes" time="2.000">
      <system-out>seed 261909024249825 repeated after unknown: No verdict for raft: too few reads succeeded. runs/w&#xA;PASS seed 261909024249825 valid runs/x&#xA;</system-out>
    </testcase>
  </testsuite>
</testsuites>
