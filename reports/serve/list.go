package serve

import (
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly/checks"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	pageSize  = 200
	trendRuns = 40 // maximum number of runs shown for each configuration
)

func functions() template.FuncMap {
	return template.FuncMap{
		"when":       func(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05") },
		"checkTitle": checks.Title,
		"answered":   reports.Answered,
		"address":    address,
		"verdicts":   verdicts,
		"join":       func(s []string) string { return checker.Short(strings.Join(s, ", ")) },
		"plural":     phrase.Plural,
		"short":      checker.Short, // for texts from runs, which can have many megabytes
		"class": func(verdict string) string {
			switch verdict {
			case "valid", "invalid", "unknown":
				return verdict
			}
			return "unknown"
		},
		"anomalies": func(r rundir.Results) string {
			var s []string
			counts := r.Violations()
			for _, n := range slices.Sorted(maps.Keys(counts)) {
				s = append(s, n+" × "+strconv.Itoa(counts[n].Count))
			}
			return checker.Short(strings.Join(s, ", "))
		},
	}
}

// maxPage is the highest page number in a list of runs.
const maxPage = 1_000_000

// maxSearch is the maximum length of a search parameter in bytes. The page repeats these parameters
// in many links.
const maxSearch = 200

func queryOf(v url.Values) query {
	get := func(name string) string { return v.Get(name)[:min(len(v.Get(name)), maxSearch)] }
	q := query{Text: get("q"), Verdict: get("verdict"), Sort: get("sort"), Down: v.Get("down") == "1"}
	if q.Sort == "" {
		q.Sort, q.Down = "started", true
	}
	q.Page, _ = strconv.Atoi(v.Get("page"))
	q.Page = min(max(0, q.Page), maxPage)
	return q
}

// link returns the URL that shows the list of runs in the given order, beginning with the given
// page.
func (q query) link(sort string, page int) string {
	v := url.Values{}
	down := q.Down
	if sort == "" {
		sort = q.Sort
	} else {
		down = sort == q.Sort && !q.Down
	}
	v.Set("sort", sort)
	if down {
		v.Set("down", "1")
	}
	if q.Text != "" {
		v.Set("q", q.Text)
	}
	if q.Verdict != "" {
		v.Set("verdict", q.Verdict)
	}
	if page > 0 {
		v.Set("page", strconv.Itoa(page))
	}
	return "/?" + v.Encode()
}

type listColumn struct{ Name, Link, Order string }

func (s *Server) list(w http.ResponseWriter, r *http.Request) {
	found, err := s.runs.find()
	if err != nil {
		s.fail(w, http.StatusInternalServerError, err)
		return
	}
	q, all := queryOf(r.URL.Query()), s.runs.runs(found[runKind])
	runs := q.of(all)
	total := len(runs)
	from := min(q.Page*pageSize, total)
	common := commonSettings(all)
	var rows []row
	for _, e := range runs[from:min(from+pageSize, total)] {
		rows = append(rows, newRow(e, common[e.Results.System]))
	}
	page := map[string]any{"Title": "Runs", "Q": q, "Runs": rows, "Total": total, "All": len(all), "Columns": columnsOf(q)}
	if q.Page > 0 {
		page["Newer"] = q.link("", q.Page-1)
	} else {
		page["Hunts"] = s.matching(q, huntKind, found[huntKind])
		page["Suites"] = s.matching(q, suiteKind, found[suiteKind])
	}
	if from+pageSize < total {
		page["Older"] = q.link("", q.Page+1)
	}
	s.show(w, "list", page)
}

// matching returns those of the latest hunts or suites that match a query.
func (s *Server) matching(q query, k kind, names []string) []batch {
	return slices.DeleteFunc(s.latest(k, names, maxBatches), func(b batch) bool {
		return !q.matchTexts(b.Verdict, b.Name, b.Label, b.Text)
	})
}

func columnsOf(q query) []listColumn {
	var columns []listColumn
	for _, name := range []string{"verdict", "system", "workload", "anomalies", "operations", "answered", "started"} {
		c := listColumn{Name: name, Link: q.link(name, 0)}
		if name == q.Sort {
			c.Order = "ascending"
			if q.Down {
				c.Order = "descending"
			}
		}
		columns = append(columns, c)
	}
	return columns
}
