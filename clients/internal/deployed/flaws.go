package deployed

import (
	"fmt"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// This file has the flaws that the files of all systems can have.

// TooFewVoters returns the flaw of two voters, or none. `who` names them in the plural, and `lines` list them.
// page is the vendor's one on adding members.
func TooFewVoters(count int, who string, lines conffile.Lines, page string) []conffile.Flaw {
	if count != 2 {
		return nil
	}
	text := "Only two " + who + " vote"
	if own := lines.Where(func(l conffile.Line) bool { return l.Path != "" }); len(own) > 0 {
		text += " (" + own.Places() + ")"
	}
	return []conffile.Flaw{{
		Name: "two-voters", Harms: []conffile.Damage{conffile.NoFailover, conffile.LongOutage, conffile.LostRedundancy},
		Text:   text + ". The majority of two is two, so one alone can elect no leader.",
		Remedy: "They need a third one that votes, on a third machine. No timer helps." + conffile.NoSteps(page),
	}}
}

// Unreachable returns a flaw for each of m's hosts that leads to no node, or to another one. `lines` name the hosts.
func (all Machines) Unreachable(m *Machine, hosts []string, lines conffile.Lines) (flaws []conffile.Flaw) {
	for _, host := range hosts {
		owner := all.Owner(host)
		if !IsMachine(host) || owner == m {
			continue
		}
		where := "no node has that name"
		if owner != nil {
			where = "that is " + owner.Pod.nodeName(owner.Number)
		}
		flaws = append(flaws, conffile.Flaw{
			Name: "wrong-host", Harms: conffile.Damages(),
			Text: fmt.Sprintf("The other nodes look for %s at %s (%s), but %s.", m.Pod.nodeName(m.Number), host, lines.Places(), where),
		})
	}
	return flaws
}
