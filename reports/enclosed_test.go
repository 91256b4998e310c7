package reports

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestAPageSaysWhichReportsItLacksAndWhereTheyAre(t *testing.T) {
	t.Parallel()
	all := []Enclosure{{Title: "gone", Folder: "runs/<gone>"}}
	for _, title := range []string{"first", "second"} {
		folder := rundir.Folder{Path: t.TempDir()}
		if err := folder.WriteTest(rundir.Test{}); err != nil {
			t.Fatal(err)
		}
		if err := folder.WriteResults(rundir.Results{Verdict: checker.Valid, Ops: rundir.Ops{Count: rundir.Count{Total: 10}}}); err != nil {
			t.Fatal(err)
		}
		all = append(all, Enclosure{Title: title, Folder: folder.Path})
	}
	for limit, room := range map[string]*excerpter{"bytes": {bytes: 1, ops: enclosedOps}, "operations": {bytes: enclosedBytes, ops: 10}} {
		section, err := EnclosedSection(room.enclose(all), "")
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{
			"This file holds 1 of 3 reports",
			"could not be read. The run's folder is runs/&lt;gone&gt;.</span></li>",
			"The run's folder is " + all[1].Folder + ".</span><data hidden>",
			"has reached its limit. The run's folder is " + all[2].Folder + ".</span></li>",
		} {
			if !strings.Contains(string(section), want) {
				t.Errorf("with a limit on the %s, the section lacks %q", limit, want)
			}
		}
	}
}
