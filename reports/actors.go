package reports

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/rundir"
)

// actors gives each client of a run one name in all reports. A client continues as a new process after each
// reconnect: with 10 clients, client 8 is process 8, then 18, then 28.
type actors struct {
	// clients is 0 for a history from another tool. Its processes keep their numbers, as in the file.
	clients int
	// letters is set for a scenario, whose diagram calls the clients A, B and C.
	letters bool
}

func actorsOf(r rundir.Results) actors {
	return actors{clients: max(0, r.Concurrency), letters: len(r.Exchanges) > 0}
}

// noun returns "client" or "process".
func (a actors) noun() string {
	if a.clients == 0 {
		return "process"
	}
	return "client"
}

// number returns the number of the client to which a process belongs.
func (a actors) number(p history.Process) int {
	if a.clients == 0 {
		return int(p)
	}
	return int(p) % a.clients
}

// numbered returns the name of the client with a number: "client 8".
func (a actors) numbered(n int) string {
	if a.letters && 0 <= n && n <= 'Z'-'A' {
		return "client " + string(rune('A'+n))
	}
	return a.noun() + " " + strconv.Itoa(n)
}

// name returns the name of the client to which a process belongs.
func (a actors) name(p history.Process) string { return a.numbered(a.number(p)) }

// mention matches a process in a checker's explanation: "process 18", "client 8 (process 18)", or
// "process 18 at n1 (as p18.3)" with the owner of a lock.
var mention = regexp.MustCompile(
	`\b[Cc]lient \d+ \(process (\d{1,9})\)|\b[Pp]rocess (\d{1,9})\b( at [^\s(]+)?(?: \(as [^()]*\))?`)

// rename replaces the processes in a checker's explanation by the names of their clients.
func (a actors) rename(text string) string {
	if a.clients == 0 {
		return text
	}
	return mention.ReplaceAllStringFunc(text, func(found string) string {
		groups := mention.FindStringSubmatch(found)
		process, _ := strconv.Atoi(groups[1] + groups[2]) // one of the two has matched
		name := a.numbered(process%a.clients) + groups[3]
		if strings.HasPrefix(found, "P") || strings.HasPrefix(found, "C") {
			return upper(name)
		}
		return name
	})
}
