package rundir

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
)

// This file writes and parses results.json. It has the limits for all JSON files of a run.

// The formats that this package writes. It also reads all earlier ones. A format rises when a field
// or its absence changes its meaning, so that older builds refuse the file and do not misread it.
const (
	resultsFormat = 8
	testFormat    = 8
)

// Encode writes r as a results.json, indented and with all required fields.
func (r *Results) Encode(w io.Writer) error {
	whole := *r
	whole.Format = resultsFormat
	whole.fill()
	b, err := json.MarshalIndent(whole, "", "  ")
	if err == nil && !readable(b) {
		b, err = shortened(b)
	}
	if err != nil {
		return fmt.Errorf("results: %w", err)
	}
	_, err = w.Write(append(b, '\n'))
	return err
}

// fill replaces nil lists and maps by empty ones, so that results.json contains [] and {} instead
// of null.
func (r *Results) fill() {
	r.Nemesis = filled(r.Nemesis)
	r.Checks = filled(r.Checks)
	r.Anomalies = filled(r.Anomalies)
	r.Faults = filled(r.Faults)
	if r.Ops.ByF == nil {
		r.Ops.ByF = map[string]Count{}
	}
	if r.Ladder == nil {
		r.Ladder = map[string]checker.Verdict{}
	}
	r.Totals = r.Count()
	r.Availability.fill()
	anomalies := make([]Anomaly, len(r.Anomalies))
	for i, a := range r.Anomalies {
		a.Ops = filled(a.Ops)
		anomalies[i] = a
	}
	r.Anomalies = anomalies
	faults := make([]Fault, len(r.Faults))
	for i, f := range r.Faults {
		f.Targets = filled(f.Targets)
		faults[i] = f
	}
	r.Faults = faults
}

func filled[T any](s []T) []T {
	if s == nil {
		return []T{}
	}
	return s
}

// DecodeResults parses a results.json. Unknown fields and newer formats are errors.
func DecodeResults(b []byte) (Results, error) {
	var r Results
	if err := decode(b, &r, &r.Format, resultsFormat); err != nil {
		return r, err
	}
	r.Upgrade()
	return r, nil
}

const (
	// maxValues is the maximum number of values in a JSON file. It limits the memory for files from
	// untrusted sources.
	maxValues = 300_000
	// maxEntries is the maximum number of entries of a list or an object in a JSON file.
	maxEntries = 10_000
)

// Bounded returns an error if the JSON in b has too many values. It does not check whether the JSON
// is valid.
func Bounded(b []byte) error { return bounded(b, maxEntries) }

// bounded is like Bounded, but the caller chooses how many entries a list or an object may have.
func bounded(b []byte, entries int) error {
	values := 0
	var open []int // for each list or object that has not ended, the number of its entries
	for i := 0; i < len(b); i++ {
		switch b[i] {
		case '"':
			for i++; i < len(b) && b[i] != '"'; i++ {
				if b[i] == '\\' {
					i++
				}
			}
		case '[', '{':
			values++
			open = append(open, 1)
		case ']', '}':
			open = open[:max(0, len(open)-1)]
		case ',':
			values++
			if len(open) > 0 {
				open[len(open)-1]++
			}
		}
		if values > maxValues {
			return fmt.Errorf("the file has more than %d values", maxValues)
		}
		if len(open) > 0 && open[len(open)-1] > entries {
			return fmt.Errorf("the file has a list or an object with more than %d entries", entries)
		}
	}
	return nil
}

// decode parses b. format points to the field of into that receives the format.
func decode(b []byte, into any, format *int, newest int) error {
	if err := Bounded(b); err != nil {
		return err
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	switch err := d.Decode(into); {
	case *format > newest: // this comes first, since it explains unknown fields
		return fileformat.Check(*format, newest)
	case err != nil:
		return err
	case d.More():
		return errors.New("unexpected data after the JSON object")
	case *format < 1:
		return errors.New(`the file has no "format", so faultline did not write it`)
	}
	return nil
}
