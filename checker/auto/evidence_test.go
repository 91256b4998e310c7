package auto_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker/auto"
	"github.com/faultline-dev/faultline/history"
)

// expectResult checks a file. line has the form "FLAGS > VERDICT: TEXT", where VERDICT may be "error".
func expectResult(t *testing.T, name, text, line string) {
	t.Helper()
	flags, result, _ := strings.Cut(line, "> ")
	want, says, _ := strings.Cut(result, ": ")
	given := map[string]map[string]string{"field": {}, "op": {}, "outcome": {}, "reply": {}}
	for words := strings.Fields(flags); len(words) > 0; words = words[2:] {
		from, to, _ := strings.Cut(words[1], "=")
		given[words[0]][from] = to
	}
	names := history.Names{Fields: given["field"], Operations: given["op"], Outcomes: given["outcome"]}
	r, err := checkText(t, text, names, auto.Options{Replies: given["reply"]})
	got := fmt.Sprint(r, r.Notes)
	if err != nil {
		got = "error: " + err.Error()
	}
	if !strings.HasPrefix(got, want) || !strings.Contains(got, says) {
		t.Errorf("%s: expected %s, got %s", name, line, got)
	}
}

func TestFilesOfOtherPrograms(t *testing.T) {
	t.Parallel()
	for name, lines := range map[string][]string{
		"observed-sum.edn": {
			`> unknown: line 4 has 4 in the field "observed"`, "field observed=output reply add=new > invalid",
			"field observed=ignore > valid",
		},
		"token-in-value.jsonl": {
			"> unknown: --field token=token", "field token=token > invalid: fence-regression",
			"reply acquire=token > invalid: fence-regression",
			`field token=ignore > valid: ignored fields: "value.token"`,
		},
		"tagged-result.json": {
			"field type=status outcome nil=absent outcome value=ok > valid",
			"> unknown: --field type=status --outcome nil=absent",
		},
		"grouped-times.csv": {`> error: h:4: 1.050 in "call" may mean 1050`},
		"tuple-events.edn":  {"> valid"},
		"cas-current.jsonl": {"> valid"},
		"flat-cas.edn":      {"> error: expected [key [expected new]]"},
		"op-in-list.json":   {`> error: {"f":"put","key":"x","value":1}`},
	} {
		text, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range lines {
			expectResult(t, name, string(text), line)
		}
	}
}

// events is like records, for an invocation and a completion: "f:add value:1 > value:1 observed:4". The
// completion repeats the first field, and has the type ok unless it names another.
func events(ops string) string {
	var b strings.Builder
	for n, op := range strings.Split(ops, "; ") {
		invocation, completion, _ := strings.Cut(op, " >")
		f, _, _ := strings.Cut(invocation, " ")
		if !strings.HasPrefix(completion, " type:") {
			completion = " type:ok" + completion
		}
		for _, fields := range []string{invocation + " type:invoke", f + completion} {
			fmt.Fprintf(&b, `{"process":%d,%s}`+"\n", n/2, jsonFields(fields))
		}
	}
	return b.String()
}

// syntaxes returns a file of JSON Lines in each syntax.
func syntaxes(t *testing.T, lines string) map[string]string {
	t.Helper()
	var all []map[string]any
	var edn strings.Builder
	columns := map[string]bool{}
	for line := range strings.Lines(lines) {
		var record map[string]any
		if err := json.Unmarshal([]byte(line), &record); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		all = append(all, record)
		edn.WriteString(ednText(record) + "\n")
		for name := range record {
			columns[name] = true
		}
	}
	indented, err := json.MarshalIndent(map[string]any{"history": all}, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	table := csvText(t, slices.Sorted(maps.Keys(columns)), all)
	return map[string]string{"jsonl": lines, "json": string(indented), "edn": edn.String(), "csv": table}
}

func ednText(v any) string {
	var parts []string
	switch v := v.(type) {
	case nil:
		return "nil"
	case string:
		return fmt.Sprintf("%q", v)
	case []any:
		for _, element := range v {
			parts = append(parts, ednText(element))
		}
		return "[" + strings.Join(parts, " ") + "]"
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, ":"+name+" "+ednText(v[name]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return fmt.Sprint(v)
}

func csvText(t *testing.T, header []string, records []map[string]any) string {
	t.Helper()
	rows := [][]string{header}
	for _, record := range records {
		var row []string
		for _, name := range header {
			cell, isText := record[name].(string)
			if !isText && record[name] != nil {
				cell = ednText(record[name])
			}
			row = append(row, cell)
		}
		rows = append(rows, row)
	}
	var b strings.Builder
	if err := csv.NewWriter(&b).WriteAll(rows); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// inAllSyntaxes runs cases that have a file of JSON Lines, and then its results as for expectResult.
func inAllSyntaxes(t *testing.T, cases map[string][]string) {
	t.Helper()
	for name, c := range cases {
		for syntax, text := range syntaxes(t, c[0]) {
			for _, line := range c[1:] {
				expectResult(t, name+" in "+syntax, text, line)
			}
		}
	}
}

func TestRepliesInOtherFields(t *testing.T) {
	t.Parallel()
	sums := func(first, second string) string {
		return events("f:add value:4 > value:4 " + first + "; f:add value:6 > value:6 " + second + "; " +
			"f:read > value:10")
	}
	const puts = "op:put value:a; op:put value:b observed:a; "
	inAllSyntaxes(t, map[string][]string{
		"new sums":      {sums("observed:4", "observed:10"), "> valid: contradicts nothing"},
		"previous sums": {sums("observed:0", "observed:4"), "> valid"},
		"a lost add":    {sums("observed:0", "observed:0"), "> unknown: observed"},
		"another name":  {sums("total:4", "total:7"), "> unknown: total", "field total=output > invalid"},
		"any name":      {sums("tally:4", "tally:6"), "> unknown: tally", "field tally=ignore > valid"},
		"a declared name": {
			sums("tally:4", "tally:6"), "field tally=observed > unknown: --field tally=output",
		},
		"a nested sum": {
			sums("meta:{sum:4}", "meta:{sum:7}"), "> unknown: --field meta.sum=output",
			"field meta.sum=output > invalid", "field meta.sum=ignore > valid", "field meta=ignore > valid",
		},
		"a right nested sum": {sums("meta:{sum:4}", "meta:{sum:10}"), "> valid"},
		"nested remarks": {
			sums("meta:{gc:true tries:4}", "meta:{gc:false tries:2}"), `> valid: ignored fields: "meta"`,
		},
		"a sum in all records": {
			records("op:incr total:1; op:incr total:1; op:get value:2 total:2"), "> unknown: total",
		},
		"a value beside the input": {
			records("op:add input:4 value:4; op:add input:6 value:7; op:get value:10"), `> unknown: "output"`,
		},
		"a count in all records": {records("op:incr count:1; op:incr count:1; op:get value:2 count:7"), "> valid"},
		"an unused field": {
			records("op:incr observed:0; op:incr observed:0; op:get value:2 observed:0"), "> valid",
		},

		"previous values": {records(puts + "op:put value:c observed:b; op:get value:c"), "> valid"},
		"a stale value":   {records(puts + "op:put value:c observed:a; op:get value:c"), "> unknown: observed"},
		"a second result": {records(puts + "op:get value:b observed:a"), "> unknown: observed"},
		"the only result": {records(puts + "op:get value:b; op:get observed:b"), "> unknown: observed"},
		"two results": {
			events("f:put value:1 >; f:put value:2 >; f:get > value:2 result:1"), "> unknown: result",
		},
		"a result as an ok": {events("f:put value:1 >; f:get > value:1 result:ok"), "> valid"},
		"a set": {
			records("op:add value:4 observed:true; op:add value:4 observed:true; op:read value:[4]"), "> unknown",
		},
		"a failed add": {
			events("f:add value:4 > type:fail observed:9; f:add value:1 >; f:read > value:1"),
			`> valid: ignored the field "observed"`,
		},
		"a nested outcome": {
			records("op:put value:1; op:put value:2 meta:{ok:false}; op:get value:1"), "> unknown: meta.ok",
			"field meta.ok=applied > valid",
		},
		"a nested version": {
			records("op:put value:1 meta:{version:9}; op:put value:2 meta:{version:8}; op:get value:2"),
			"> unknown: --field meta.version=token", "field meta.version=token > invalid",
		},
	})
	quoted := strings.NewReplacer(`:5,`, `:"5",`, `:4,`, `:"4",`)
	versions := quoted.Replace(records("op:put value:2 version:5; op:put value:1 version:4; op:get value:1"))
	expectResult(t, "versions in quotes", versions, "field version=version > invalid")
}

func TestTokensAnywhere(t *testing.T) {
	t.Parallel()
	shapes := map[string]func(acquire, release, second string) string{
		"records": func(first, release, second string) string {
			return records("op:acquire " + first + "; op:release " + release + "; op:acquire " + second)
		},
		"completions": func(first, release, second string) string {
			return events("f:acquire > " + first + "; f:release > " + release + "; f:acquire > " + second)
		},
	}
	places := []string{
		"value:{owner:a token:N}", "value:{owner:a epoch:N}", "value:{owner:a stamp:N}", "value:{lease:{token:N}}",
		"value:[a N]", "value:N", "result:{lock:{fence:N}}", "result:{token:N}", "meta:{fencing_token:N}",
		"debug:{reply:{token:N}}", "observed:N", "revision:N",
	}
	cases := map[string][]string{}
	for shape, file := range shapes {
		for _, place := range places {
			with := func(first, second string) string {
				release := "host:h"
				if strings.Contains(place, "owner") {
					release = "value:{owner:a}"
				}
				return file(strings.ReplaceAll(place, "N", first), release, strings.ReplaceAll(place, "N", second))
			}
			cases[shape+", rising in "+place] = []string{with("20", "21"), "> valid: checked as fencing tokens"}
			want := "> unknown: too low"
			inReply := strings.HasPrefix(place, "result") || shape == "completions" && strings.HasPrefix(place, "value")
			if inReply && (strings.Contains(place, "token") || strings.Contains(place, "fence")) {
				want = "> invalid: fence-regression"
			}
			cases[shape+", falling in "+place] = []string{with("21", "20"), want}
		}
	}
	inAllSyntaxes(t, cases)
}

func TestFieldsOfLocks(t *testing.T) {
	t.Parallel()
	holds := func(first, second string) string {
		return records("op:lock value:{owner:a " + first + "}; op:unlock value:{owner:a}; " +
			"op:lock value:{owner:b " + second + "}")
	}
	quoted := strings.NewReplacer(":21", `:"21"`, ":20", `:"20"`)
	inAllSyntaxes(t, map[string][]string{
		"a fence": {
			holds("fence:21", "fence:20"), "> invalid: fence-regression", "field fence=ignore > valid",
		},
		"the same token": {holds("token:21", "token:21"), "> unknown", "field token=token > invalid"},
		"quoted tokens":  {quoted.Replace(holds("token:21", "token:20")), "> unknown", "field token=token > invalid"},
		"random names":   {holds("token:xk", "token:ab"), `> valid: values of the lock: "token"`},
		"leases":         {holds("ttl:30", "ttl:20"), `> valid: values of the lock: "ttl"`},
		"a constant":     {holds("weight:3", "weight:3"), `> valid: values of the lock: "weight"`},
		"a token outside": {
			events("f:lock > token:21; f:unlock >; f:lock > token:20"), "> unknown: token",
			"field token=token > invalid",
		},
		"a token in both events": {
			events("f:lock value:{token:21} > value:{token:21}; f:unlock >; " +
				"f:lock value:{token:20} > value:{token:20}"),
			"> unknown: token", "field token=token > invalid",
		},
		"numbers that were sent": {
			events("f:lock value:21 > value:21; f:unlock >; f:lock value:20 > value:20"), "> valid",
		},

		"not acquired": {
			records("op:lock value:{owner:a acquired:true}; op:lock value:{owner:b acquired:false}"), "> valid",
		},
		"not granted": {
			records("op:lock value:{owner:a granted:true}; op:lock value:{owner:b granted:false}"),
			"> unknown: value.granted", "field granted=applied > valid", "field granted=ignore > invalid",
		},
		"a bare refusal": {records("op:lock value:true; op:lock value:false"), "> unknown"},
		"owners":         {records("op:lock owner:a; op:unlock owner:a; op:lock owner:b"), "> valid"},
		"a stranger": {
			records("op:lock owner:a; op:unlock owner:b"), "> invalid", "field owner=ignore > valid",
		},
		"another owner name": {
			records("op:lock holder:a; op:unlock holder:b"), `> valid: "holder"`, "field holder=owner > invalid",
		},
	})
}

func TestTaggedResults(t *testing.T) {
	t.Parallel()
	const flags = "field type=status outcome none=absent outcome some=ok "
	file := func(field, last string) string {
		return strings.ReplaceAll("op:get R:{type:none}; op:put input:red R:{type:ok}; op:get R:"+last, "R", field)
	}
	pairs := func(field, last string) string {
		return events(strings.ReplaceAll("f:get > R:{type:none}; f:put value:red > R:{type:ok}; "+
			"f:get > R:"+last, "R", field))
	}
	const red, none = "{type:some value:red}", "{type:none}"
	inAllSyntaxes(t, map[string][]string{
		"in result":          {records(file("result", red)), flags + "> valid"},
		"in result, lost":    {records(file("result", none)), flags + "> invalid: lost-write"},
		"in value":           {records(file("value", red)), flags + "> valid"},
		"beside a type":      {pairs("result", red), flags + "> valid"},
		"in value of events": {pairs("value", red), flags + "> valid"},
		"in events, lost":    {pairs("value", none), flags + "> invalid: lost-write"},
		"another payload":    {records(file("result", "{type:some data:red}")), flags + "field data=value > valid"},
		"a timeout":          {records(file("result", red) + "; op:get result:{type:timeout}"), flags + "> valid"},
		"an unknown tag":     {records(file("result", "{type:odd}")), flags + `> error: --outcome "odd"=`},
		"a failed put": {
			events("f:put value:a > value:{type:ok}; f:put value:b > value:{type:lost}; " +
				"f:get > value:{type:some value:a}"),
			flags + "outcome lost=fail > valid", flags + "> unknown",
		},
		"two levels": {
			records("op:put value:red; op:get result:{value:{type:some value:red}}; " +
				"op:get key:b result:{value:{type:none}}"),
			flags + "> valid",
		},
		"a status alone": {
			records("op:get result:{status:missing}; op:put value:red; op:get result:{status:ok value:red}"),
			"> unknown: --field status=status", "field status=status > valid",
		},
		"documents with the field": {
			records("op:put type:fine input:{type:cat}; op:get type:fine output:{type:cat}"),
			"field type=status outcome fine=ok > valid",
		},
		"the tag is the field": {
			records("op:put value:red result:{Ok:null}; op:get result:{Ok:red}"), "> unknown: Ok",
			"field Ok=value > valid",
		},
	})
}

func TestSwapsThatReturnTheValue(t *testing.T) {
	t.Parallel()
	pairs := func(won, lost string) string {
		return events("f:put value:ann >; f:cas expected:ann value:bob > " + won + "; f:put value:dee >; " +
			"f:cas expected:ann value:cy > " + lost)
	}
	whole := func(won, lost string) string {
		return records("op:put value:ann; op:cas old:ann new:bob " + won + "; op:put value:dee; " +
			"op:cas old:ann new:cy " + lost)
	}
	cases := map[string][]string{
		"previous values":  {pairs("swapped:true value:ann", "swapped:false value:dee"), "> valid"},
		"echoes":           {pairs("swapped:true value:bob", "swapped:false value:cy"), "> valid"},
		"expected values":  {pairs("swapped:true value:ann", "swapped:false value:ann"), "> valid"},
		"a word":           {pairs("swapped:true value:bob", "swapped:false value:mismatch"), "> valid"},
		"a phantom":        {pairs("swapped:true value:bob", "swapped:false value:zed"), "> unknown: zed"},
		"a wrong success":  {pairs("swapped:true value:dee", "swapped:false value:dee"), "> unknown"},
		"a failure's type": {pairs("value:bob", "type:fail value:bob"), "> invalid"},
		"a timeout":        {pairs("value:bob", "type:fail error:timeout value:bob"), "> valid"},
		"only failures": {
			pairs("type:ok", "type:fail value:bob"), "> unknown: --reply cas=ignore", "reply cas=ignore > valid",
			"reply cas=previous > invalid",
		},
		"another flag": {
			pairs("won:true value:bob", "won:false value:dee"), "> unknown: won", "field won=applied > valid",
		},
		"ok as the flag":        {whole("ok:true value:bob", "ok:false value:dee"), "> valid"},
		"ok as the flag, stale": {whole("ok:true value:bob", "ok:false value:bob"), "> unknown"},
	}
	for shape, file := range map[string]func(won, lost string) string{"events": pairs, "records": whole} {
		for place, stale := range map[string]string{
			"swapped:S value:V": "invalid", "swapped:S result:V": "invalid", "result:{swapped:S value:V}": "invalid",
			"swapped:S observed:V": "invalid", "swapped:S current:V": "unknown",
			"result:{swapped:S actual:V}": "unknown",
		} {
			reply := func(swapped, value string) string {
				return strings.NewReplacer("S", swapped, "V", value).Replace(place)
			}
			cases[shape+" with "+place] = []string{file(reply("true", "bob"), reply("false", "dee")), "> valid"}
			wrong := file(reply("true", "bob"), reply("false", "bob"))
			cases[shape+" with a stale "+place] = []string{wrong, "> " + stale}
		}
	}
	inAllSyntaxes(t, cases)
}

func TestAmbiguousListsShowTheExpectedForm(t *testing.T) {
	t.Parallel()
	const apart = "> error: give each part its own field"
	inAllSyntaxes(t, map[string][]string{
		"a flat cas": {
			events("f:cas value:[x 1 2] >; f:read value:[x null] > value:[x 2]"), "> error: [key [expected new]]",
		},
		"a cas with names": {
			events("f:cas value:[x {from:1 to:2}] >; f:read value:[x null] > value:[x 2]"),
			"> error: [key [expected new]]",
		},
		"a long write": {
			events("f:write value:[x 1 2] >; f:read value:[x null] > value:[x 2]"), "> error: expected [key value]",
		},
		"a flat cas, whole": {
			records("op:write value:[x 1]; op:cas value:[x 1 2]; op:read value:[x 2]"), `> error: field "key"`,
		},
		"keys in values": {
			records("op:write value:[x 1]; op:write value:[y 2]; op:read value:[x 1]"), `> unknown: "key" and "value"`,
		},
		"keys in arguments": {records("op:put args:[x 1]; op:get args:[x] result:1"), `> unknown: "key" and "value"`},
		"a register of two": {
			events("f:write value:[x 1] >; f:write value:[y 2] >; f:read > value:[x 1]"), "> invalid",
		},
		"a list as value":  {records("value:[PUT x 1]"), apart},
		"a list as op":     {records("op:[put x 1]"), apart},
		"a list as input":  {records("input:[x set 1]"), apart},
		"an unknown field": {records("request:[SET x 1]"), apart},
		"an object as op": {
			records("op:{type:put key:x value:1}; op:{type:get key:x} result:1"), "> error: --field op=input",
			"field op=input > valid",
		},
		"an object as value": {records("value:{op:put key:x value:1}"), "> error: --field value=input"},
		"a sentence":         {`{"op":"PUT x 1","call":1,"return":2}`, apart},
		"a call":             {`{"value":"get(x)","call":1,"return":2}`, apart},
	})
}

func TestEveryIgnoredFieldIsNamed(t *testing.T) {
	t.Parallel()
	const partly = "> valid: ignored in some places: "
	const many = "a:1 b:1 c:1 d:1 e:1 g:1 h:1 i:1 j:1 z:1"
	inAllSyntaxes(t, map[string][]string{
		"many fields":       {records("op:put value:1 " + many + "; op:get value:1 " + many), `> valid: "z"`},
		"a read's argument": {records("op:put input:1; op:get input:quorum output:1"), partly + `"input"`},
		"a version as a word": {
			records("op:put value:1 version:abc; op:get value:1 version:abc"), partly + `"version"`,
		},
		"another key": {
			records("op:put key:x value:1; op:get key:x output:{key:y value:1}"), partly + `"key"`,
		},
		"in an invocation": {events("f:put value:1 observed:7 >; f:get > value:1"), partly + `"observed"`},
		"a counter's version": {
			records("op:incr version:2; op:get value:1 version:1"), `> valid: "version" is not checked`,
		},
	})
	wrapped := `{"initial":5,"run":{"seed":1,"ops":[` + records("op:put value:1; op:get value:1") + `]},"final":1}`
	expectResult(t, "a wrapper", wrapped, `> valid: around the events: "seed", "initial", "final"`)
}

func TestFilesOfSpreadsheets(t *testing.T) {
	t.Parallel()
	const header, mark = "key,op,value,start_ms,end_ms\n", "\ufeff"
	const twoWrites, rounded = "x,write,1,0,10\nx,write,2,20,30\n", ",1.79953E+12,1.79953E+12\n"
	for text, want := range map[string]string{
		"x,write,1" + rounded + "x,write,2" + rounded + "x,read,1" + rounded: "unknown: record more precise times",
		"x,write,1" + rounded + "x,read,7" + rounded:                         "invalid",
		"x,write,1,0,10\nx,read,1,10,20\n":                                   "valid",

		twoWrites + mark + "x,read,2,40,50\n":                          "valid",
		twoWrites + "x,read,2,32,34\n" + mark + "x,read,,40,50\n":      "invalid",
		twoWrites + mark + header + "x,read,1,40,50\n":                 "invalid",
		twoWrites + mark + "# the second export\nx,read,2,40,50\n":     "valid",
		"1.1,write,a,0,10\n1.10,write,b,20,30\n1.1,read,a,40,50\n":     "valid",
		"x,write,1.1,0,10\nx,write,\"1.10\",20,30\nx,read,1.1,40,50\n": "unknown: 1.10 in line 3 is the same number as 1.1",
		"x,write,2.50,0,10\nx,read,2.5,40,50\n":                        "valid",
	} {
		expectResult(t, text, mark+header+text, "> "+want)
	}
}

func TestPorcupinesRegisterStartsAtZero(t *testing.T) {
	t.Parallel()
	const write = `{"ClientId":0,"Input":{"Op":false,"Value":42},"Call":10,"Output":0,"Return":20}`
	read := func(at, value int) string {
		return fmt.Sprintf(`{"ClientId":1,"Input":{"Op":true,"Value":0},"Call":%d,"Output":%d,"Return":%d}`, at, value, at+5)
	}
	expectResult(t, "0 before the write", "["+read(0, 0)+","+write+","+read(30, 42)+"]", "> valid: initial value 0")
	expectResult(t, "0 after the write", "["+write+","+read(30, 0)+"]", "> invalid")
}

func TestAHistoryWithoutItsLastLineGetsANote(t *testing.T) {
	t.Parallel()
	const text = `{"index":0,"time":1,"process":0,"type":"invoke","f":"write","key":"k","value":1}
{"index":1,"time":2,"process":0,"type":"ok","f":"write","key":"k","value":1}
{"index":2,"time":3,"process":0,"type":"invoke","f":"read","key":"k","value":null}
{"index":3,"time":4,"process":0,"type":"ok","f":"read","key":"k","value":1}
`
	for end, hasNote := range map[string]bool{"": true, `{"end":true}`: false} {
		r, err := checkText(t, text+end, history.Names{}, auto.Options{})
		if err != nil || strings.Contains(fmt.Sprint(r.Notes), "the last line is not") != hasNote {
			t.Errorf("ending with %q: got the notes %q, %v", end, r.Notes, err)
		}
	}
}
