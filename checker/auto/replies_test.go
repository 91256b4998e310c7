package auto_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker/auto"
	"github.com/faultline-dev/faultline/history"
)

// records returns a file with one record for each operation, given their fields in a short form such
// as "op:put value:1; op:get output:{value:1}". They run one after another.
func records(ops string) string {
	var b strings.Builder
	for n, op := range strings.Split(ops, "; ") {
		fmt.Fprintf(&b, `{"client":%d,%s,"call_ms":%d,"return_ms":%d}`+"\n", n/2, jsonFields(op), 2*n+1, 2*n+2)
	}
	return b.String()
}

// jsonFields turns the short form of some fields into JSON.
func jsonFields(short string) string {
	return word.ReplaceAllStringFunc(strings.ReplaceAll(short, " ", ","), func(w string) string {
		if w == "true" || w == "false" || w == "null" {
			return w
		}
		return `"` + w + `"`
	})
}

var word = regexp.MustCompile(`[A-Za-z]\w*`)

// Each case has operations, and then results of the form "FLAGS > VERDICT: TEXT".
func TestNothingIsDropped(t *testing.T) {
	t.Parallel()
	const put, get = "op:put value:1; ", "; op:get value:1"
	const versioned = "input:{op:put value:a version:0} output:{err:OK}; input:{op:get version:0} output:{value:a version:1}; "
	for name, c := range map[string][]string{
		"a miss as a status":  {put + "op:get status:NOT_FOUND", "> invalid: lost-write"},
		"a miss as a result":  {"op:get result:not_found; op:put value:1 result:ok; op:get value:1 result:ok", "> valid"},
		"an unknown error":    {put + "op:get err:E17" + get, "> unknown: line 2 ended with \"E17\"", "outcome get:E17=absent > invalid", "outcome E*=info > valid"},
		"a harmless error":    {"op:get err:E17; op:put value:1" + get, "> valid"},
		"timeouts":            {"op:put value:1 err:TimedOut; op:get err:ErrWrongLeader" + get, "> valid"},
		"a refusal, yet seen": {"op:put value:1 err:Quota" + get, "> unknown: --outcome put:Quota=fail", "outcome put:Quota=fail > invalid"},
		"comma ok":            {put + "op:get value:0 ok:false" + get, "> unknown: get:false=absent", "outcome get:false=absent > invalid"},
		"ok, but not":         {put + "op:put value:2 type:ok success:false" + get, "> unknown: success", "field success=applied > valid"},
		"ok is a value":       {"op:put value:ok result:ok; op:get result:ok", "> valid"},
		"a lost value":        {"op:put value:1 result:ok; op:get result:ok", "> invalid: lost-write"},

		"a flag":           {put + "op:put value:2 iffy:true" + get, "> unknown: line 2 has the field \"iffy\"", "field iffy=unknown > valid", "field iffy=ignore > invalid"},
		"a flag elsewhere": {"op:put value:3 iffy:true; " + put + "op:put value:2" + get, "> invalid"},
		"a flag, yet seen": {"op:put value:2; op:put value:1 bounced:true" + get, "> unknown: bounced", "field bounced=failed > invalid"},
		"a flag of a cas":  {"op:put value:1 won:0; op:cas old:5 new:6 won:0; op:cas old:1 new:1 won:1" + get, "> unknown: won", "field cas:won=applied > valid"},
		"a code":           {"op:put value:1 http:200; op:put value:2 http:409" + get + " http:200", "> unknown: 409", "field http=status outcome 200=ok outcome 409=fail > valid"},
		"a word":           {put + "op:put value:2 fate:limbo" + get, "> unknown: fate", "field fate=status outcome limbo=info > valid"},
		"an argument":      {"op:incr by:5; op:get value:5", "> unknown: --field by=", "field by=input > valid"},
		"a reply":          {"op:incr total:1; op:incr total:1; op:get value:2", "> unknown: total", "field total=output > invalid"},
		"a reply of a set": {"op:add value:4 fresh:true; op:add value:4 fresh:true; op:read value:[4]", "> unknown: fresh", "field fresh=output reply add=changed > invalid"},
		"a put that swaps": {put + "op:put expected:7 value:2; op:get value:2", "> unknown: expected"},
		"harmless, valid":  {"op:put value:2 host:a box:x gc:7 tls:true; op:put value:1 host:b box:y gc:9 tls:true retried:true" + get + " box:x gc:3 tls:true", "> valid"},
		"harmless, stale":  {"op:put value:1 box:x ro:false; op:put value:2 box:x ro:false latency_ms:9" + get + " box:y ro:true" + get + " box:y ro:true", "> invalid"},

		"an omitted false, yet seen": {
			put + "op:cas old:1 new:2 swapped:true; op:cas old:2 new:3; op:get value:3",
			`> unknown: line 3 lacks the field "swapped"`, "field cas:swapped=applied > invalid", "field swapped=ignore > valid",
		},
		"an omitted false": {
			put + "op:cas old:7 new:3; op:cas old:1 new:2 swapped:true; op:get value:2",
			"> unknown: --field swapped=", "field swapped=applied > valid: had no effect",
		},
		"an omitted false beside ok": {
			put + "op:cas old:7 new:3 ok:true; op:cas old:1 new:2 ok:true swapped:true; op:get value:2",
			"> unknown: swapped", "field swapped=applied > valid",
		},
		"neither true nor false": {
			put + "op:cas old:7 new:8 won:false; op:cas old:1 new:2 won:true; op:cas old:2 new:3; op:get value:3",
			"field won=applied > valid: unknown outcome",
		},
		"an omitted ok":   {"op:put value:1 ok:true; op:put value:2 ok:null" + get, "> unknown: lacks", "field ok=applied > valid"},
		"no swap with ok": {"op:put value:1 ok:true; op:cas old:7 new:2" + get, "> unknown: lacks", "field ok=applied > valid"},
		"ignored replies of swaps": {
			"op:put input:a; op:cas old:a new:b output:b; op:cas old:a new:c output:c; op:get output:c",
			"> unknown: --reply cas=", "reply cas=ignore > invalid",
		},
		"an observed zero": {
			"op:put value:5; op:get observed:5; op:put value:0; op:get observed:0",
			"> unknown: --field observed=output", "field observed=output > valid",
		},
		"only an observed zero": {"op:put value:0; op:get observed:0", "> unknown: observed=output"},
		"an unused observed":    {"op:put value:0; op:put value:1" + get + " observed:0; op:get observed:0", "> invalid"},

		"previous sums":    {"op:incr output:0; op:incr output:1; op:get output:2", "> valid: incr=previous", "reply incr=new > invalid"},
		"only increments":  {"op:getAndAdd input:2 output:0; op:addAndGet input:3 output:5", "> valid"},
		"echoes or sums":   {"op:add input:1 output:1; op:add input:1 output:1; op:get output:2", "> unknown: --reply add=", "reply add=ignore > valid"},
		"new sums":         {"op:add input:2 output:2; op:add input:3 output:5; op:get output:5", "> valid: add=new"},
		"Redis's set":      {"op:sadd input:a output:1; op:sadd input:a output:0; op:srem input:a output:0", "> invalid"},
		"previous values":  {"op:put input:a; op:put input:b output:a; op:put input:c output:a; op:get output:c", "> invalid"},
		"revisions":        {"op:put input:2 output:17; op:put input:1 output:19" + get, "> valid: rise"},
		"other numbers":    {"op:put input:2 output:19; op:put input:1 output:17" + get, "> unknown", "reply put=token > invalid: version-regression"},
		"a cas finds":      {put + "op:cas input:[5 6] output:4" + get, "> unknown: --reply cas=", "reply cas=previous > invalid"},
		"a needless false": {put + "op:cas old:1 new:2 swapped:false" + get, "> unknown: did not swap", "reply cas=ignore > valid"},
		"a full queue":     {"op:offer input:1 output:NOROOM; op:take output:null", "> unknown", "outcome offer:NOROOM=fail > valid"},
		"a sentinel":       {"op:deq value:-1; op:enq value:1; op:deq value:1", "> unknown: deq:-1=absent", "outcome deq:-1=absent > valid", "outcome deq:-1=ok > invalid"},
		"empty is a value": {"op:enq value:empty; op:deq value:empty; op:deq value:empty", "> invalid: duplicated"},
		"a token field":    {"op:lock fencing_token:5; op:unlock; op:lock fencing_token:5", "> invalid: fence-regression"},
		"an epoch":         {"op:lock epoch:5; op:unlock; op:lock epoch:4", "> unknown: epoch", "field epoch=token > invalid"},

		"conditions":         {versioned + "input:{op:put value:b version:0} output:{err:ErrVersion}; input:{op:put value:c version:1} output:{err:ErrMaybe}", "> valid"},
		"a wrong refusal":    {versioned + "input:{op:put value:b version:1} output:{err:ErrVersion}", "> invalid"},
		"another condition":  {"input:{op:put value:2 gen:0}; input:{op:put value:1 gen:0}; input:{op:get} output:1", "> unknown: gen", "field gen=if-version > invalid"},
		"a flat condition":   {"op:put value:2 version:0; op:put value:1 version:0" + get + " version:1", "> unknown: if-version", "field version=if-version > invalid"},
		"versions go back":   {"op:put value:2 version:5; op:put value:1 version:4" + get, "> unknown", "field version=version > invalid", "field version=ignore > valid"},
		"a format's version": {"op:put value:2 version:1; op:put value:1 version:1" + get + " version:1", "> valid"},

		"documents":           {"op:put input:{id:1 value:1}; op:get output:{id:2 value:1}", "> invalid"},
		"a wrapper with more": {"op:put input:{value:1 sync:true}; op:get output:{value:1}", "> unknown", "field sync=ignore > valid"},
		"tokens everywhere":   {"op:lock token:5; op:unlock token:5; op:lock token:4", "> unknown", "field token=token > invalid"},
		"a flat struct":       {"op:incr value:1 after:2; op:incr value:1 after:2; op:get value:2 after:0", "> unknown: after"},
		"ok as a reply":       {"op:add value:4 ok:true; op:remove value:4 ok:false; op:contains value:4 ok:true found:true", "> unknown: ok=output", "field ok=output reply remove=changed > invalid"},
		"unexported fields":   {"Input:{} Output:{}", "> error: export the fields"},
		"another wrapper":     {put + "op:get output:{data:1}", "> unknown: --field NAME=value", "field data=value > valid"},
		"a wrapped value":     {put + "op:get value:{val:1 exists:true}", "> valid"},
		"objects as values":   {"op:put input:{a:1}; op:get output:{a:2}", "> invalid"},
		"other codes":         {"input:{op:0 value:a}; input:{op:1} output:{value:a}", "> error: --op 0=get", "op 0=put op 1=get > valid"},
		"booleans as codes":   {"input:{op:false value:7} output:0; input:{op:true value:0} output:7", "> valid"},
	} {
		for _, line := range c[1:] {
			expectResult(t, name, records(c[0]), line)
		}
	}
}

func TestEventsArePairedByTheirIDs(t *testing.T) {
	t.Parallel()
	const events = `[{"ClientId":0,"Kind":false,"Value":{"Op":1,"Key":"k","Value":"a"},"Id":0},
		{"ClientId":0,"Kind":false,"Value":{"Op":0,"Key":"k","Value":""},"Id":1},
		{"ClientId":0,"Kind":true,"Value":null,"Id":0},
		{"ClientId":0,"Kind":true,"Value":%q,"Id":1}]`
	for read, want := range map[string]string{"a": "valid", "": "valid", "b": "invalid"} {
		if r, err := checkText(t, fmt.Sprintf(events, read), history.Names{}, auto.Options{}); r.Verdict.String() != want {
			t.Errorf("with the result %q: %v, %v", read, r, err)
		}
	}
}

func TestRepliesInJepsensHistories(t *testing.T) {
	t.Parallel()
	const (
		bank    = "0 read > {0 5, 1 5}; 1 transfer {:from 0, :to 1, :amount 2}"
		twice   = "0 txn [[:w :x 1]]; 0 txn [[:w :x 2]]; 0 txn [[:w :x 1]]; 1 txn [[:r :x nil]] > [[:r :x 2]]"
		sent    = "0 send [[:send 7 1] [:send 7 2]] > [[:send 7 [0 1]] [:send 7 [1 2]]]; 1 txn [[:poll]] > [[:poll {7 [[0 1]]}]]; "
		second  = "; 1 txn [[:poll]] > [[:poll {7 [[1 2]]}]]"
		crashed = "0 send [[:send 7 1] [:send 8 1]] ? [[:send 7 1] [:send 8 [0 1]]]; 1 send [[:send 8 2]] > [[:send 8 [1 2]]]; "
	)
	strict := auto.Options{Level: "strict-serializable"}
	run(t, map[string]example{
		"a missing key":       {ops: `0 write 1; 1 read ! nil :error [:key-does-not-exist "no"]`, want: "invalid register lost-write"},
		"a missing node":      {ops: "0 write 1; 1 read ! nil :error :node-not-found; 1 read > 1", want: "valid register"},
		"debugging data":      {ops: "0 write 1 > 1 :zxid 7; 1 read > 1", want: "valid register"},
		"a wrong sum":         {ops: "0 add 4; 1 add-and-get 2 > [2 2]; 0 read > 6", want: "invalid counter nonlinearizable"},
		"an unknown add":      {ops: "0 incr > 1; 2 incr ?; 1 incr > 3", want: "valid counter"},
		"sums of replicas":    {ops: "0 incr > 1; 1 incr > 1; 0 read > 2", o: named("g-counter"), want: "unknown counter", says: "incr=ignore"},
		"a handle":            {ops: "0 acquire > {:lease-id 9}; 0 release; 1 acquire > {:lease-id 3}", want: "valid mutex"},
		"a bare token":        {ops: "0 acquire > 9; 0 release; 1 acquire > 3", want: "unknown mutex", says: "--reply acquire="},
		"a stranger releases": {ops: `0 acquire {:owner "a"}; 1 release`, want: "invalid owner-mutex double-hold"},
		"a gap in a list":     {ops: "0 write 1; 0 write 2; 0 write 3; 1 read > [1 3]", want: "invalid set lost"},
		"nothing happened":    {ops: "0 write 1 ? 1; 1 write 2 ! 2; 2 read", want: "unknown register", says: "no update"},
		"lost before the end": {ops: "0 add 1; 0 add 2; 1 read > [1 2]; 1 read > [2]; 0 add 3", o: named("set-full"), want: "invalid set lost"},
		"an unknown transfer": {ops: bank + " ?; 3 read ?; 0 read > {0 5, 1 5}; 0 read > {0 3, 1 7}", o: strict, want: "valid bank"},
		"sessions of a bank":  {ops: bank + "; 1 read > {0 5, 1 5}", o: auto.Options{Level: "strong-session-serializable"}, want: "unknown bank"},
		"too much moved":      {ops: bank + "; 0 read > {0 1, 1 9}", want: "invalid bank phantom-read"},
		"repeated and stale":  {ops: twice, o: strict, want: "invalid txn nonlinearizable"},
		"repeated, no order":  {ops: twice, want: "unknown txn", says: "twice"},
		"back after an abort": {ops: sent + "1 txn [[:poll]] ! [[:poll {7 [[1 2]]}]]" + second, want: "valid log"},
		"an aborted phantom":  {ops: sent + "1 txn [[:poll]] ! [[:poll {8 [[0 9]]}]]" + second, want: "invalid log phantom"},
		"not committed":       {ops: crashed + "2 poll [[:poll]] > [[:poll {8 [[1 2]]}]]", want: "valid log"},
		"committed":           {ops: crashed + "2 poll [[:poll]] > [[:poll {7 [[0 1]], 8 [[1 2]]}]]", want: "invalid log lost-write"},
	})
}

func TestFirstRecordWithoutAStart(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"op,value,start_ms,end_ms,status\nwrite,1,,10,ok\nread,1,50,60,ok\n": `line 2 lacks the field "start_ms"`,
		"op,value,start_ms,end_ms\nwrite,1,,10\nread,1,50,60\n":              `the field "call" is missing`,
	} {
		expectResult(t, text, text, "> error: "+want)
	}
}

func TestEachInvalidCounterIsCounted(t *testing.T) {
	t.Parallel()
	// The read of a is out of bounds. That of b lies between its bounds 0 and 2, but is wrong too.
	text := records("op:incr key:a value:2; op:get key:a value:3; op:incr key:b value:2 status:info; " +
		"op:get key:b value:1; op:incr key:c value:2; op:get key:c value:2")
	r, err := checkText(t, text, history.Names{}, auto.Options{})
	if got := r.Totals["out-of-bounds"]; err != nil || got.Keys != 2 || got.Count != 2 {
		t.Errorf("got %+v, %v; expected two keys", got, err)
	}
}
