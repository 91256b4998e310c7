// Package fileformat refuses the files of a newer faultline. Each stored file has a format number, which rises when
// the file gets new fields or a field changes its meaning. An older faultline would misread such a file.
// docs/design/file-formats.md lists the files and their numbers.
package fileformat

import (
	"encoding/json"
	"fmt"

	"github.com/faultline-dev/faultline/internal/base/badinput"
)

// The newest formats of the files that several packages read. Each other number is in the package of its file.
const (
	// Schedule is the format of plan.json, and of the files for --plan.
	Schedule = 5
	// SuiteReport is the format of suite.json, and of each result that `suite --json` prints.
	SuiteReport = 5
	// Hunt is the format of hunt.jsonl and hunt.json.
	Hunt = 9
	// SystemFile is the format of system files, and of the files for --faults, which are a part of one.
	SystemFile = 1
)

// ErrNewer is in the errors for files that only a newer faultline can read. It is bad input.
var ErrNewer = badinput.Errorf("a newer faultline wrote it: upgrade faultline to read it")

// Check returns an error that wraps ErrNewer if a file's format is above the newest one that this build reads.
// The caller adds the name of the file. A file without a number has format 1, so `found` may be 0.
func Check(found, newest int) error {
	if found <= newest {
		return nil
	}
	return fmt.Errorf("the file has format %d, but this faultline reads formats up to %d; %w", found, newest, ErrNewer)
}

// CheckJSON is like Check for the field "format" of a JSON object. Call it before decoding the object, since a newer
// format explains unknown fields and values. It leaves all other errors to the decoder.
func CheckJSON(text []byte, newest int) error {
	var file struct {
		Format int `json:"format"`
	}
	_ = json.Unmarshal(text, &file)
	return Check(file.Format, newest)
}
