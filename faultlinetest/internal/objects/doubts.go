package objects

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// This file finds out whether a history that the model accepts could have shown any damage.

// SharingAdvice is a note of an invalid run.
const SharingAdvice = "Several goroutines have shared some clients, and have kept them after errors. " +
	"If your client does not allow that, set Unshared."

// doubt returns why a run with a legal history has no verdict, or "".
func (o *Object) doubt(h *history.History, operations []porcupine.Operation) string {
	if example, count := commonest(h, o.calmErrors(h)); count >= max(leastCommon, h.Len()/commonShare) {
		text := fmt.Sprintf("%s failed while no fault was active, with errors such as %q. Such an outcome is unknown, and fits "+
			"every history. If the error is an answer, such as a missing key, let Do return it as an output. "+
			"If it proves that nothing has happened, set NoEffect", phrase.Plural(count, "operation"), example)
		if !o.Unshared {
			text += ". If goroutines must not share a client, set Unshared"
		}
		return text
	}
	return o.unread(operations)
}

const (
	// An error is common if it has occurred leastCommon times, and in one of commonShare operations. A read that comes
	// before the first write of its key is about one operation in a hundred.
	leastCommon, commonShare = 8, 1000
	// apart is how many successes must lie between two errors for both to count. One election can fail many operations.
	apart = 3
)

// calmErrors returns the operations whose errors no fault can explain: none was active, and their client had worked
// since the last one. Timeouts do not count, since a slow machine causes them.
func (o *Object) calmErrors(h *history.History) (ops []int) {
	spans := faults.Spans(h)
	working := map[int]time.Duration{} // by worker: when its latest success was invoked
	successes := 0
	for i := range h.Len() {
		worker := int(h.Process(i)) % o.workers
		if h.Type(i) == history.OK {
			working[worker] = h.Invoke(i)
			successes++
			continue
		}
		since, hasWorked := working[worker]
		disturbs := func(s faults.Span) bool { return s.Start <= h.Done(i) && since <= s.End }
		if hasWorked && successes >= apart && o.journal.of(h, i).isUnexplained && !slices.ContainsFunc(spans, disturbs) {
			ops, successes = append(ops, i), 0
		}
	}
	return ops
}

// varying matches the words of an error that differ between keys and connections.
var varying = regexp.MustCompile(`\S*\d\S*`)

// commonest returns an example of the most frequent kind of error among some operations, and how many have that kind.
func commonest(h *history.History, ops []int) (example string, count int) {
	kinds := map[string][]int{}
	for _, i := range ops {
		kind := varying.ReplaceAllString(h.Error(i), "")
		kinds[kind] = append(kinds[kind], i)
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		if same := kinds[kind]; len(same) > count {
			example, count = h.Error(same[0]), len(same)
		}
	}
	return example, count
}

// nothingWorks returns the reason for a run in which no operation has succeeded, and "" for other runs.
func nothingWorks(h *history.History) string {
	var failed []int
	for i := range h.Len() {
		if h.Type(i) == history.OK {
			return ""
		}
		failed = append(failed, i)
	}
	example, count := commonest(h, failed)
	return fmt.Sprintf("no operation succeeded, and %s had errors such as %q. Check Port, Connect and Do",
		phrase.Plural(count, "operation"), example)
}

// isConnectionError reports whether an error shows that no answer has come.
func isConnectionError(err error) bool {
	_, ofNetwork := errors.AsType[net.Error](err)
	return ofNetwork || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// unread returns why the final operations could not have shown a loss, or "".
func (o *Object) unread(operations []porcupine.Operation) string {
	isFinal := func(op porcupine.Operation) bool {
		return op.Call >= o.journal.finalFrom() && op.Return != usermodel.Never
	}
	if o.Reads == nil {
		tells := func(op porcupine.Operation) bool { return isFinal(op) && o.showsState(op.Input, op.Output) }
		if slices.ContainsFunc(operations, tells) {
			return ""
		}
		return "no operation at the end of the run could have shown that data were lost. Let Next draw reads, and set Reads"
	}
	written, unread, example := 0, 0, ""
	writes := func(op porcupine.Operation) bool { return op.Return != usermodel.Never && !o.Reads(op.Input) }
	for _, part := range o.model().Groups(operations) {
		write := slices.IndexFunc(part, writes)
		if write < 0 {
			continue
		}
		written++
		if !slices.ContainsFunc(part, isFinal) {
			unread++
			example = cmp.Or(example, checker.Short(usermodel.Text(part[write].Input)))
		}
	}
	if unread == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %s that were written have no read at the end of the run, such as that of %s. "+
		"Next must be able to draw a read for each of them, and that read must succeed",
		unread, phrase.Plural(written, "key"), example)
}

// IsGiveUp reports whether the error of an operation in a history needs no fault, since its caller has given up.
func IsGiveUp(text string) bool { return strings.HasPrefix(text, gaveUp) }
