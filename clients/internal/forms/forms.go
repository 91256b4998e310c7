// Package forms implements the options "form" and "value-size". Servers have separate code for the
// same command alone, in a transaction or in a script, and for small and large values.
package forms

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/padding"
	"github.com/faultline-dev/faultline/options"
)

// Values of the option "form" that several systems have.
const (
	Alone       = "alone"
	Transaction = "transaction"
	Mixed       = "mixed"
)

// Limits for values of which one request or reply contains many.
const (
	// InTxn is the size limit for a value that a transaction writes.
	InTxn = 32 << 10
	// InCollection is the size limit for an element of a set or list that is read as a whole.
	InCollection = 1 << 10
)

// Offer describes the forms and sizes that a system supports.
type Offer struct {
	// Forms begins with the default. Doc explains them.
	Forms []string
	Doc   string
	// For contains other defaults, by workload.
	For map[string]string
	// Largest is the size of the largest value; 0 if values cannot be padded.
	Largest int
	// Padded lists the workloads whose values are padded.
	Padded []string
}

// Form returns the option "form".
func (f Offer) Form() options.Option {
	all := append(slices.Clone(f.Forms), Mixed)
	return options.Option{
		Name: "form", Kind: options.String, Advanced: true, Default: all[0], Values: all, Vary: all, For: f.For,
		Doc: "how clients send an operation: " + f.Doc + "; mixed chooses for each operation",
	}
}

// Size returns the option "value-size".
func (f Offer) Size() options.Option {
	return options.Option{
		Name: options.ValueSize, Kind: options.String, Advanced: true, Default: "0", Only: f.Padded, Vary: []string{"0", "100", "0..4KiB", "0..128KiB"},
		Doc: fmt.Sprintf("pad each value to a size such as 64KiB or max (%d bytes), or to sizes in a range such as 0..max; reads verify the padding", f.Largest),
	}
}

// Check returns an error if the option "value-size" is invalid.
func (f Offer) Check(o options.Values) error {
	_, _, err := f.sizes(o)
	return err
}

// sizes parses the option "value-size".
func (f Offer) sizes(o options.Values) (least, most int, err error) {
	given := o.String(options.ValueSize)
	if given == "" {
		return 0, 0, nil
	}
	from, to, isRange := strings.Cut(given, "..")
	if !isRange {
		to = from
	}
	var bounds [2]int
	for i, text := range []string{from, to} {
		switch n, err := options.ParseSize(text); {
		case text == "0":
		case text == "max":
			bounds[i] = f.Largest
		case err != nil:
			return 0, 0, fmt.Errorf("option value-size=%s: expected a size like 100, 64KiB or max, or a range like 0..1MiB", given)
		case n > int64(f.Largest):
			return 0, 0, fmt.Errorf("option value-size=%s: expected at most %d bytes, or max", given, f.Largest)
		default:
			bounds[i] = int(n)
		}
	}
	if bounds[0] > bounds[1] {
		return 0, 0, fmt.Errorf("option value-size=%s: put the smaller size first", given)
	}
	return bounds[0], bounds[1], nil
}

// Style chooses the forms and sizes for one client. It is safe for concurrent use. A nil Style chooses
// the defaults.
type Style struct {
	forms       []string // empty for the default
	least, most int

	mu  sync.Mutex
	rng *rand.Rand
}

// Style returns the style for options that Check has accepted.
func (f Offer) Style(o options.Values) *Style {
	s := &Style{rng: rand.New(rand.NewPCG(uint64(time.Now().UnixNano()), 0))} //nolint:gosec // not a secret
	s.least, s.most, _ = f.sizes(o)
	switch form := o.String("form"); form {
	case "", f.Forms[0]:
	case Mixed:
		s.forms = f.Forms
	default:
		s.forms = []string{form}
	}
	return s
}

// Next returns the form of the next operation, for history.Reply.Form. It is "" if the run uses only
// the default form.
func (s *Style) Next() string {
	if s == nil || len(s.forms) == 0 {
		return ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.forms[s.rng.IntN(len(s.forms))]
}

// Pick returns a random number below n, for the other choices of a client.
func (s *Style) Pick(n int) int {
	if s == nil {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rng.IntN(n)
}

// Encode is like clients.Encode, but pads the text. Equal values get equal texts, so a server can
// compare them.
func (s *Style) Encode(v any) (string, error) { return s.EncodeUpTo(v, math.MaxInt) }

// EncodeUpTo is like Encode, but pads to at most limit bytes.
func (s *Style) EncodeUpTo(v any, limit int) (string, error) {
	text, err := clients.Encode(v)
	if err != nil || s == nil || s.most == 0 {
		return text, err
	}
	least, most := min(s.least, limit), min(s.most, limit)
	if least == most {
		return padding.Add(text, most), nil
	}
	// Each order of magnitude is equally likely. Sizes below smallest leave no room for padding.
	const smallest = 8
	from := float64(min(max(least, smallest), most))
	share := rand.New(rand.NewPCG(padding.Hash(text), 0)).Float64() //nolint:gosec // not a secret
	return padding.Add(text, int(math.Round(from*math.Pow(float64(most)/from, share)))), nil
}
