package suites

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/run/contents"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// This file keeps a resumed suite from showing the results of a store or a program that has changed since.

// versionPart is compared like a file, since another release of faultline may choose another version by default.
const versionPart = "the version of the system"

// ReadContents reads the files and images that the cases test, so that the journal records them with each run. Call it
// once, after NewJournal or Resume. outputs are further files to which the caller writes results.
//
// It removes from j.Done the runs that have tested something else, and returns a sentence for each case that must
// therefore be repeated.
func (j *Journal) ReadContents(ctx context.Context, lab faultline.Lab, outputs ...string) ([]string, error) {
	parts := partsOf(lab)
	// The fingerprints of the cases stand for the suite's file, so that a change of one case repeats no other.
	ignored := append([]string{filepath.Dir(j.Dir), j.s.File}, outputs...)
	read := map[string]contents.Contents{} // most cases of a suite test the same files
	var all []contents.Contents
	for _, c := range j.s.Cases {
		resolved, err := job.Resolve(parts, c.Test)
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", c.Pos, c.Name, err)
		}
		system, _ := resolved.System()
		s := spec.ContentsOf(resolved.Test(), system, resolved.Environment())
		s.Version, s.Results = resolved.Record().Version, ignored
		key := fmt.Sprintf("%q", []any{
			system.Name, system.File.Path, s.On.Name, s.Options, s.Version, s.Client, s.ClientDir, s.Hidden, s.Images, s.Files,
		})
		if _, isRead := read[key]; !isRead {
			read[key] = contents.Read(ctx, s)
		}
		if s.Version != "" {
			read[key].Digests[versionPart] = s.Version
		}
		all = append(all, read[key])
	}
	j.contents = all
	return j.dropChanged(), nil
}

// dropChanged leaves in j.Done the runs whose contents are unchanged, and says why the others are repeated.
func (j *Journal) dropChanged() (notes []string) {
	j.Done = nil
	kept := map[place]bool{}
	why := map[place]string{}
	for _, line := range j.lines {
		at := place{line.Case, line.Repeat}
		why[at] = changeOf(j.contents[line.Case], line.Contents)
		if why[at] == "" {
			j.Done, kept[at] = append(j.Done, line.Outcome), true
		}
	}
	for _, line := range j.lines {
		at := place{line.Case, line.Repeat}
		note := fmt.Sprintf("repeating the case %q, because %s", j.s.Cases[line.Case].Name, why[at])
		if !kept[at] && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

// digestsOf returns what a case tests, or nil if that was not read. Its first run may have pulled an image.
func (j *Journal) digestsOf(c int) contents.Digests {
	if j.contents == nil {
		return nil
	}
	own := j.contents[c]
	maps.Copy(own.Digests, own.Pulled(context.Background()))
	return own.Digests
}
