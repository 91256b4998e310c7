package deployment

import (
	"bufio"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file finds the flaws of the files that explain what a run has shown.

// A testimony has what the nodes of a run have logged, and their status in the end.
type testimony []string

// testimonyMax limits what is read of one log. The signs of a flaw stand near its start, or are repeated all the time.
const testimonyMax = 16 << 20

func testimonyIn(run *rundir.Folder) (all testimony) {
	if parts, _ := run.Workloads(); len(parts) > 0 { // each has the same files
		run = parts[0]
	}
	nodes, _ := run.Nodes() // what is missing shows no flaw
	for _, n := range nodes {
		all = append(all, strings.Split(n.Status, "\n")...)
	}
	logs, _ := run.NodeLogs()
	for _, log := range logs {
		for lines := bufio.NewScanner(io.LimitReader(log, testimonyMax)); lines.Scan(); {
			all = append(all, lines.Text())
		}
		_ = log.Close() // it was only read
	}
	return all
}

// confirms returns a flaw with its final text, unless it needs a sign that no node has given.
func (t testimony) confirms(f conffile.Flaw) (_ conffile.Flaw, ok bool) {
	if f.Sign == "" {
		return f, true
	}
	sign := regexp.MustCompile(f.Sign)
	for _, line := range t {
		if groups := sign.FindStringSubmatchIndex(line); groups != nil {
			f.Text = string(sign.ExpandString(nil, f.Text, line, groups))
			return f, true
		}
	}
	return f, false
}

// explain gives each risk the flaws that can have caused it. A loss that the vendor documents has its cause already.
func (j *judgement) explain(read func() testimony) {
	if len(j.row.Risks) == 0 {
		return
	}
	told := read()
	for i, risk := range j.row.Risks {
		for _, f := range j.subject.About.Flaws {
			fits := slices.Contains(f.Situations, j.Name) || f.Situations == nil && (risk.Cause == "" || risk.Damage != conffile.LostData)
			if !fits || !slices.Contains(f.Harms, risk.Damage) {
				continue
			}
			f, isConfirmed := told.confirms(f)
			if named := j.linesWith(f.Text); f.Sign != "" && len(named) > 0 {
				f.Text += " See " + named.Places() + "."
			}
			if isConfirmed {
				j.row.Risks[i].Flaws = append(j.row.Risks[i].Flaws, f)
			}
		}
	}
	j.excuseLoad()
}

// judgeStart adds the risk of nodes that have never served. Without a flaw or the nodes' own word, the machine may be to
// blame, so the situation is only not tested.
func (j *judgement) judgeStart(read func() testimony) {
	message, log := firstOf(j.results.Error)
	isProved := evidence.BlamesNodes(j.results.Error)
	note := "The deployment did not work even without a fault: " + WithoutRemedies(message) + "."
	j.add(Risk{Damage: conffile.NoStart, Note: note, mayBeLoad: j.results.Overloaded() && !isProved})
	if j.explain(read); j.row.Risks == nil || j.row.Risks[0].Flaws != nil {
		return
	}
	if log != "" {
		j.row.Risks[0].Note += " Its log ends with: " + log
	}
	if named := j.linesIn(j.results.Error); named != nil {
		j.row.Risks[0].Flaws = []conffile.Flaw{{Text: "That message names " + named.Places() + "."}}
	} else if !isProved {
		j.row.Risks, j.row.Suspected = nil, j.row.Risks
	}
}

// firstOf returns what an error says about its first node, and the end of that node's log. The others usually say the same.
func firstOf(text string) (message, log string) {
	const logLines = 6 // as many as Redis needs for a wrong line
	lines := strings.Split(text, "\n")
	end := 1
	for end < len(lines) && strings.HasPrefix(lines[end], " ") { // the lines of a log are indented
		end++
	}
	message = strings.TrimSuffix(lines[0], "; its log ends with:")
	return message, strings.Join(strings.Fields(strings.Join(lines[max(1, end-logLines):end], " ")), " ")
}

// linesWith returns the user's lines with the stand-ins in a text, which tell a reader nothing by themselves.
func (j *judgement) linesWith(text string) conffile.Lines {
	return j.subject.About.Used.Where(func(l conffile.Line) bool {
		return slices.ContainsFunc(secrets.StandIns(text), func(standIn string) bool { return strings.Contains(l.Shown, standIn) })
	})
}

// nameInMessage matches a word, or a whole stand-in, since the server has not said the name in that.
var nameInMessage = regexp.MustCompile(`\[hidden:[\w.-]+\]|[\w.-]+`)

// routineLine matches the lines that a healthy server logs too. These name many settings.
var routineLine = regexp.MustCompile(`(?m)^ .*(\b(INFO|DEBUG)\b|"level":"(info|debug)").*$`)

// linesIn returns the user's lines whose settings a server's message names. A key that is one plain word must stand there
// with its value.
func (j *judgement) linesIn(message string) (named conffile.Lines) {
	message = routineLine.ReplaceAllString(message, "")
	var words []string
	for _, word := range nameInMessage.FindAllString(message, -1) {
		words = append(words, strings.Trim(word, "-."))
	}
	for _, l := range j.subject.About.Used {
		isDistinct := strings.ContainsAny(l.Key, "-.") || l.Key != strings.ToLower(l.Key)
		if strings.Contains(message, l.Shown) || isDistinct && slices.Contains(words, l.Key) {
			named = append(named, l)
		}
	}
	const most = 3 // a server that prints all its settings names none
	if len(named) > most {
		return nil
	}
	return named
}
