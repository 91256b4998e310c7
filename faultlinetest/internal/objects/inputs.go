package objects

import (
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/lists"
)

// Draw is the part of a faultlinetest.Draw that faultline reads again.
type Draw struct {
	Rand   *rand.Rand
	Client int

	inputs  *inputs
	key     string
	usesKey bool
}

// Key implements faultlinetest.Draw.Key.
func (d *Draw) Key() string {
	d.usesKey = true
	return d.key + d.inputs.suffix
}

// Unique implements faultlinetest.Draw.Unique.
func (d *Draw) Unique() int {
	d.inputs.unique++
	return d.inputs.unique
}

// inputs draws the inputs of operations, and finds them again by their text, which is all that a history can hold.
type inputs struct {
	next func(*Draw) any
	// suffix sets the keys apart from those of earlier runs on the same nodes.
	suffix string
	// haveKeys is set if the inputs use Draw.Key.
	haveKeys bool

	mu     sync.Mutex // also held while the user draws
	unique int
	// byLabel has the latest input with each label. An earlier one with the same label is no better as a random choice.
	byLabel map[label]any
}

// trialDraws is enough to meet each kind of operation that has a share of a few percent.
const trialDraws = 200

func (in *inputs) prepare(next func(*Draw) any) {
	const suffixLength = 4 // one of a million
	in.next, in.byLabel = next, map[label]any{}
	in.suffix = "-" + strings.ToLower(cryptorand.Text()[:suffixLength])
	d := &Draw{Rand: rand.New(rand.NewPCG(0, 0)), inputs: in}
	for range trialDraws {
		next(d)
	}
	in.haveKeys, in.unique = d.usesKey, 0
}

func (in *inputs) draw(random *rand.Rand, client int, key string) any {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.next(&Draw{Rand: random, Client: client, inputs: in, key: key})
}

// The names of operations in the history.
const (
	callName  = "call"
	queryName = "query" // only reads
)

// A label is an input as the history shows it. A String method may leave out the key, or what tells a read from a write.
type label struct{ name, key, text string }

// invocation returns the event for an input.
func (o *Object) invocation(input any, key string) history.Event {
	return o.labelled(input, key, checker.Short(usermodel.Text(input)))
}

func (o *Object) labelled(input any, key, text string) history.Event {
	l := label{callName, key, text}
	if o.Reads != nil && o.Reads(input) {
		l.name = queryName
	}
	o.inputs.mu.Lock()
	defer o.inputs.mu.Unlock()
	o.inputs.byLabel[l] = input
	return history.Event{F: l.name, Key: key, Value: l.text}
}

// distinctInvocations is like invocation for inputs that must not replace each other, although they may have one label.
func (o *Object) distinctInvocations(inputs []any, key string) (all []history.Event) {
	identities := map[string][]string{} // by text
	for _, input := range inputs {
		text := checker.Short(usermodel.Text(input))
		identities[text] = lists.AppendNew(identities[text], identity(input))
		if earlier := slices.Index(identities[text], identity(input)); earlier > 0 {
			text = fmt.Sprintf("%s (%d)", text, earlier+1)
		}
		all = append(all, o.labelled(input, key, text))
	}
	return all
}

// ownKey returns a key without the prefix that the runner may have put before it.
func ownKey(key string) string { return key[max(0, strings.LastIndex(key, "k")):] }

// of returns the input of an invocation.
func (in *inputs) of(op history.Event) any {
	text, _ := op.Value.(string)
	key := ""
	if in.haveKeys {
		key = ownKey(op.Key)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.byLabel[label{op.F, key, text}]
}

// readDraws finds a read even if only one input in a thousand is a read.
const readDraws = 20_000

// tryInputs draws for all workers, since each may have its own kind of operations. It keeps a read for ready.
func (o *Object) tryInputs() error {
	in := &o.inputs
	in.mu.Lock()
	defer in.mu.Unlock()
	d := &Draw{Rand: rand.New(rand.NewPCG(0, 0)), inputs: in, key: "ready"}
	unique, hasRead := in.unique, false
	for try := 0; try < trialDraws*o.workers || o.Reads != nil && !hasRead && try < readDraws; try++ {
		d.Client = try % o.workers
		if input := in.next(d); o.Reads != nil && !hasRead && o.Reads(input) {
			o.probe, hasRead = input, true
		}
	}
	in.haveKeys, in.unique = in.haveKeys || d.usesKey, unique
	if o.Reads != nil && !hasRead {
		return fmt.Errorf("the function Reads of the Object is true for none of %d inputs that Next has drawn; "+
			"let Next draw reads, since they must show lost data", readDraws)
	}
	return nil
}
