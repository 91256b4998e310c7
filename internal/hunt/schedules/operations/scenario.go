// Package operations tests the operations that a client program declares by itself. A Tester resets the stores,
// performs serial runs, plays schedules through a gate, and lets package serial compare the results. It knows nothing
// about what the operations mean.
//
// A run stores its scenario as a text with the preparation, the pair of operations, and the decisions:
//
//	buy +2h; buy | buy +two-keys; hold-commit at A INSERT-3f2a 1
//
// Some times do not move when time passes. In Redis, these are the ids of streams, and the server's clock in a user's
// own container or beside PostgreSQL. In PostgreSQL, they are tables whose constraint or partition refuses the change,
// arrays with several dimensions, and in a user's own container the tables that the run has not written.
//
// Real clients overlap whenever the server is slow between a statement and its commit. So the relay can put a single
// statement of PostgreSQL into a transaction, and let B run before it commits.
package operations

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

// A Scenario says what the clients do. After the program's setup, B performs the operations of Prepare. Then A and B
// perform one operation each, and C calls the observers.
type Scenario struct {
	Prepare []string
	// B is "" if A runs alone. C is "" unless a third operation overlaps these two.
	A, B, C string
	// TwoKeys gives B's operation a key of its own, as if it served another user. The observers get both keys.
	TwoKeys bool
	// Again lets C perform each operation once more in the end, each followed by the observers. First, if not "", is
	// the operation with which C begins. If A has run alone, it then calls the observers and each operation too.
	Again bool
	First string
	// Recovers lets the program recover before the observers.
	Recovers bool
}

// variantsOf returns the fields that a scenario's text has as words after its operations.
func variantsOf(s *Scenario) map[string]*bool {
	return map[string]*bool{"+again": &s.Again, "+recovery": &s.Recovers, "+two-keys": &s.TwoKeys}
}

// A Case is a scenario with a schedule.
type Case = interleave.Case[Scenario]

// prepareMax limits Scenario.Prepare. It is enough to reach a limit of a hundred requests.
const prepareMax = 128

// Operation returns the operation of a client, or "".
func (s Scenario) Operation(client int) string { return []string{s.A, s.B, s.C}[client] }

// Tested returns the operations of the clients that take part.
func (s Scenario) Tested() []string {
	return slices.DeleteFunc([]string{s.A, s.B, s.C}, func(f string) bool { return f == "" })
}

// String returns a text such as "login visit*3; visit | logout".
func (s Scenario) String() string {
	var prepare []string
	for _, r := range streaks(s.Prepare) {
		word := strings.ReplaceAll(interleave.Escape(r.f), "*", "%2A")
		if r.times > 1 {
			word += fmt.Sprint("*", r.times)
		}
		prepare = append(prepare, word)
	}
	tested := s.Tested()
	for i, f := range tested {
		tested[i] = interleave.Escape(f)
	}
	text := strings.Join(prepare, " ") + "; " + strings.Join(tested, " | ")
	words, variants := []string{text}, variantsOf(&s)
	for _, word := range slices.Sorted(maps.Keys(variants)) {
		if *variants[word] {
			words = append(words, word)
		}
	}
	if s.First != "" {
		words = append(words, firstWord+interleave.Escape(s.First))
	}
	return strings.Join(words, " ")
}

// firstWord precedes Scenario.First in a scenario's text.
const firstWord = "+first:"

// A streak is an operation that is performed several times in a row.
type streak struct {
	f     string
	times int
}

func streaks(operations []string) (all []streak) {
	for i, f := range operations {
		if i == 0 || f != operations[i-1] {
			all = append(all, streak{f: f})
		}
		all[len(all)-1].times++
	}
	return all
}

// Text returns a case as the field "scenario" of a plan has it, such as "login; visit | logout; switch at A SET 1".
func Text(c Case) string { return strings.TrimSpace(fmt.Sprintf("%v; %v", c.Scenario, c.Schedule)) }

// Parse reads what Text returns, and checks that the program has the operations.
func Parse(text string, program appdata.Declaration) (c Case, err error) {
	parts := strings.Split(text, ";")
	if len(parts) != len([]string{"preparation", "operations", "decisions"}) {
		return c, fmt.Errorf(`the scenario %.200q is not like "login; visit | logout; switch at A SET 1"`, text)
	}
	operation := func(word string) string {
		f, _ := url.PathUnescape(strings.TrimSpace(word)) // after an error it is "", which no program has
		if !slices.Contains(program.Operations, f) {
			err = fmt.Errorf("the scenario names the operation %.80q; the client program has %s",
				strings.TrimSpace(word), strings.Join(program.Operations, ", "))
		}
		return f
	}
	for word := range strings.FieldsSeq(parts[0]) {
		if waitOf(word) > 0 {
			c.Scenario.Prepare = append(c.Scenario.Prepare, word)
			continue
		}
		name, count, repeated := strings.Cut(word, "*")
		times, notNumber := strconv.Atoi(count)
		if !repeated {
			times, notNumber = 1, nil
		}
		if notNumber != nil || times < 1 || times > prepareMax-len(c.Scenario.Prepare) {
			return c, fmt.Errorf("%.80q in the scenario: expected 1 to %d operations before the test", word, prepareMax)
		}
		c.Scenario.Prepare = append(c.Scenario.Prepare, slices.Repeat([]string{operation(name)}, times)...)
	}
	if before, first, found := strings.Cut(parts[1], " "+firstWord); found {
		parts[1], c.Scenario.First = before, operation(first)
	}
	for word, set := range variantsOf(&c.Scenario) {
		before, after, found := strings.Cut(parts[1], " "+word)
		parts[1], *set = before+after, found
	}
	tested := []*string{&c.Scenario.A, &c.Scenario.B, &c.Scenario.C}
	for client, word := range strings.SplitN(parts[1], "|", len(tested)) {
		*tested[client] = operation(word)
	}
	if err != nil {
		return c, err
	}
	if c.Schedule, err = interleave.ParseSchedule(parts[2]); err == nil && c.Schedule.Faults() > 1 {
		err = fmt.Errorf("the scenario has %d faults; expected at most one", c.Schedule.Faults())
	}
	return c, err
}
