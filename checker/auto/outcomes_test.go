package auto_test

import "testing"

// The cases have the form of those in TestNothingIsDropped.
func TestAnUnknownOutcomeNeverBecomesAFailure(t *testing.T) {
	t.Parallel()
	// seen returns a history in which a read returns the value of an update with the given fields.
	seen := func(fields string) string { return "op:put value:1; op:put value:2 " + fields + "; op:get value:2" }
	swapped := func(fields string) string { return "op:put value:1; op:cas old:1 new:2 " + fields + "; op:get value:2" }
	const isFail = "outcome put:false=fail "
	for _, c := range [][]string{
		{seen("output:{ok:false unknown:true}"), isFail + "> valid: another leaves unknown", isFail + "field unknown=ignore > invalid"},
		{seen("output:{ok:false unknown:false}"), isFail + "> invalid: aborted-read"},
		{seen("ok:false timed_out:1"), isFail + "> valid", "field ok=applied > valid"},
		{seen("ok:false timeout:1"), isFail + "> invalid"},
		{seen("ok:false definite:false"), isFail + "> valid"},
		{seen("ok:false definite:true"), isFail + "> invalid"},
		{seen("ok:false meta:{unknown:true}"), isFail + "> valid"},
		{seen("ok:false err:DeadlineExceeded"), isFail + "> valid", isFail + "outcome DeadlineExceeded=fail > invalid"},
		{seen("ok:false err:Internal"), isFail + "> unknown: put:Internal=fail"},
		{seen("ok:false err:Rejected"), isFail + "> invalid"},
		{seen("ok:false type:info"), isFail + "> valid"},
		{seen("ok:false status:timeout"), isFail + "> valid", "outcome put:timeout=fail > invalid"},
		{seen("ok:false result:timeout"), isFail + "> valid"},
		{seen("ok:false iffy:true"), isFail + `> unknown: "iffy"`, isFail + "field iffy=unknown > valid", isFail + "field iffy=ignore > invalid"},
		{seen("type:fail indeterminate:true"), "> valid"},
		{seen("type:fail status:unknown"), "> valid"},
		{seen("status:fail outcome:unknown"), `> unknown: "outcome"`},
		{seen("type:fail ok:false err:Quota"), isFail + "> invalid"},
		{seen("type:info err:Quota"), "outcome Quota=fail > invalid"},
		{seen("status:error err:timeout"), "outcome error=fail > valid"},
		{seen("status:error err:Quota"), "outcome error=fail > invalid"},
		{seen("failed:true timeout:true"), "> valid"},
		{seen("failed:true err:EOF"), "> valid"},
		{seen("failed:true err:Quota"), "> invalid"},
		{swapped("swapped:false unknown:true"), "> valid"},
		{swapped("swapped:false err:timeout"), "> valid"},
		{swapped("swapped:false err:CompareFailed"), "> invalid"},
		{"op:put value:1; op:get ok:false unknown:true; op:get value:1", "outcome get:false=absent > valid"},
		{"op:put value:1; op:get ok:false err:timeout; op:get value:1", "outcome get:false=absent > valid"},
		{"op:put value:1; op:get ok:false iffy:true; op:get value:1", "outcome get:false=absent > unknown: iffy"},
	} {
		for _, line := range c[1:] {
			expectResult(t, c[0], records(c[0]), line)
		}
	}
}
