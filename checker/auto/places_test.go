package auto_test

import (
	"strings"
	"testing"
)

func TestRecordsThatShareALineAreCounted(t *testing.T) {
	t.Parallel()
	split := func(ops string) []string { return strings.Fields(records(ops)) }
	array := func(all ...string) string { return "[" + strings.Join(all, ",") + "]" }
	stale := split("op:put value:1; op:put value:2; op:get value:1")
	const events = `{:process 0 :type :invoke :f :write :value 1} {:process 0 :type :ok :f :write :value 1} ` +
		`{:process 1 :type :invoke :f :read} {:process 1 :type :ok :f :read :value nil}`
	for text, want := range map[string]string{
		array(stale...):                        "> invalid: See records 1-3.",
		`{"history":` + array(stale...) + "}":  "> invalid: See records 1-3.",
		"\n" + array(stale...):                 "> invalid: See records 1-3 of line 2.",
		stale[0] + "\n" + stale[1] + stale[2]:  "> invalid: See line 1, records 1-2 of line 2.",
		stale[0] + stale[1] + "\n" + stale[2]:  "> invalid: See records 1-2, line 2.",
		"[" + strings.Join(stale, ",\n") + "]": "> invalid: See lines 1-3.",
		events:                                 "> invalid: at record 2",

		array(split("op:put key:a value:1; op:put key:b value:2; op:get key:a value:null")...): "> invalid: See records 1, 3.",
		array(`{"model":"kv"}`, stale[0], stale[1], stale[2]):                                  "> invalid: See records 2-4.",
		array(split("op:put value:1; op:get err:E17; op:get value:1")...):                      "> unknown: the get at record 2 ended",
		array(split("op:put value:1; op:get status:NOT_FOUND; op:nop")...):                     "> error: record 3: no model",
		`{:process 0 :type :invoke :f :read} {:process 0 :type :invoke :f :read}`:              "> error: its read in record 1 has",
	} {
		expectResult(t, text, text+"\n", want)
	}
	unsorted := split("op:put key:a value:1; op:put key:b value:2; op:get key:a err:ErrNoKey status:fail")
	expectResult(t, "unsorted", array(unsorted[2], unsorted[0], unsorted[1]), "> invalid: See records 1-2.")
}
