package loadtest_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/history"
)

// writesAt returns a table of writes with the given times: a call, its return, the next call, and so on.
func writesAt(times ...string) []byte {
	text := []byte("client;op;value;call;return\n")
	for i := 0; i < len(times); i += 2 {
		text = fmt.Appendf(text, "%d;put;%d;%s;%s\n", i, i, times[i], times[i+1])
	}
	return text
}

func TestThousandsSeparatorsAreRefusedIfAmbiguous(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		text []byte
		want string
	}{
		{writesAt("800", "850", "1.050", "1.100"), `a:3: 1.050 in "call" may mean 1050`},
		{writesAt("1.051", "1.102", "800", "850"), `a:2: 1.051 in "call"`},
		{writesAt("800", "1.000", "1.200", "1.300"), `a:2: 1.000 in "return"`},
		{writesAt("10", "20", "5.001", "5.002"), `5.001 in "call"`},
		{writesAt("9500", "9600", "10.050", "10.100"), `10.050 in "call"`},
		{writesAt("800 ms", "850 ms", "1.050 ms", "1.100 ms"), `1.050 ms in "call"`},
		{writesAt("800", "850", "1,050", "1,100"), `"1,050" in "call" may have thousands separators`},
		{writesAt("999.000", "1.000.050"), `"1.000.050" in "return" may have`},
		{writesAt("800", "1,050.5"), `in "return" may have`},
		{writesAt("800", "1.050,5"), `in "return" may have`},
		{writesAt("800", "1,05,000"), `in "return" may have`},
		{
			[]byte(`{"op":"get","call":800,"return":850}` + "\n" + `{"op":"get","call":"1.051","return":"1.101"}`),
			`1.051 in "call"`,
		},
		{
			[]byte("time;process;type;f\n800;1;invoke;get\n900;1;ok;get\n1.050;2;invoke;get\n1.100;2;ok;get\n"),
			`1.050 in "time"`,
		},
		{
			[]byte("op;value;call;return\nincr;800;1;2\nincr;200;3;4\nget;1.000;5;6\n"),
			`a:4: 1.000 in "value" may mean 1000`,
		},
		{[]byte("op;fence;call;return\nlock;999;1;2\nunlock;;3;4\nlock;1.000;5;6\n"), `1.000 in "fence"`},
	} {
		_, err := load(history.LoadOptions{}, c.text)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("expected %s, got %v for\n%s", c.want, err, c.text)
		}
	}
}

func TestTimesWhoseOrderIsClear(t *testing.T) {
	t.Parallel()
	files := [][]byte{
		writesAt("0.800", "0.850", "1.050", "2"),
		writesAt("1.050", "1.100", "2.050", "2.100"),
		writesAt("1", "1.125", "2", "2.375"),
		writesAt("1.125", "1.5", "800", "850"),
		writesAt("800µs", "850µs", "1.050ms", "1.100ms"),
		[]byte(`{"op":"get","call":1.125,"return":2}` + "\n" + `{"op":"get","call":800,"return":850}`),
		[]byte("op;value;call;return\nput;100;1;2\nput;500;3;4\nget;100.000;5;6\n"),
	}
	for _, separator := range []string{" ", "'", "’", "_", "\u00a0", "\u202f"} {
		files = append(files, writesAt("800", "850", "1"+separator+"050", "1"+separator+"000"+separator+"100"))
	}
	for _, text := range files {
		h, err := load(history.LoadOptions{}, text)
		if err != nil {
			t.Errorf("%v for\n%s", err, text)
			continue
		}
		if _, line := h.Position(h.Index(0)); line > 2 || h.Return(0) >= h.Invoke(1) {
			t.Errorf("the first operation does not return before the second in\n%s", text)
		}
	}
}

func TestEventsAsLists(t *testing.T) {
	t.Parallel()
	const maps = `{:process 3 :type :invoke :f :cas :value [5 6]} {:process 3 :type :ok :f :cas :value [5 6]}
		{:process 4 :type :invoke :f :read} {:process 4 :type :info :f :read}`
	want, err := load(history.LoadOptions{}, []byte(maps))
	if err != nil {
		t.Fatal(err)
	}
	const edn = "[3 :invoke :cas [5 6]]\n[3 :ok :cas [5 6]]\n[4 :invoke :read]\n[4 :info :read nil]\n"
	const json = `[3,"invoke","cas",[5,6]], [3,"ok","cas",[5,6]], [4,"invoke","read",null], [4,"info","read"]`
	for _, text := range []string{
		edn, "[" + edn + "]", "; a comment\n(" + edn + ")", "{:history [" + edn + "]}",
		strings.ReplaceAll(edn, " ", "\t"),
		"[" + json + "]", strings.ReplaceAll(json, ", ", "\n"), `{"events": [` + json + "]}",
		strings.ToUpper(edn[:46]) + edn[46:],
		strings.Replace(edn, "[4 :invoke :read]", "{:process 4 :type :invoke :f :read}", 1),
	} {
		h, err := load(history.LoadOptions{}, []byte(text))
		if err != nil || !reflect.DeepEqual(essence(t, h, false), essence(t, want, false)) {
			t.Errorf("other operations, or the error %v, for\n%s", err, text)
		}
	}

	long := strings.Repeat("[3 :invoke :write 5]\n[3 :fail :write 5 :refused]\n[:nemesis :info :start nil]\n", 5000)
	h, err := load(history.LoadOptions{}, []byte(long+"[3 :invoke :wr"))
	if err != nil || h.Len() != 5000 || len(h.Faults) != 5000 || h.Error(4999) != ":refused" || !h.Cut {
		t.Errorf("a long file that is cut off was misread: %v", err)
	}

	for _, text := range []string{
		"[:invoke 3 :write 5]\n", "[3 :write :invoke 5]\n", `[3 :invoke :write "x" 5]` + "\n",
		`[[100,3,"invoke","write",5]]`,
		`["PUT","x",1]` + "\n", edn + "[3 :invoke]\n",
	} {
		_, err := load(history.LoadOptions{}, []byte(text))
		if err == nil || !strings.Contains(err.Error(), "a list of the process, type, operation and value") {
			t.Errorf("got %v for\n%s", err, text)
		}
	}
}
