package command

import (
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/reports/render"
)

// anomaliesPage returns docs/reference/anomalies.md.
func anomaliesPage() string {
	const (
		example = "stale-read"
		width   = 100 // of the terminal on which the manual's commands are tested
	)
	var rows []string
	var printed string
	for _, e := range anomalyEntries() {
		row := tableRow(nameInResults(e.Name), e.Doc)
		rows = append(rows, fmt.Sprintf(`|<a id="%s"></a>%s`, strings.ToLower(e.Name), row[1:]))
		if e.Name == example {
			printed = detailsOf([]entry{e}, width).Text(render.Screen{Width: width})
		}
	}
	return "# Anomalies\n\nAn anomaly is a violation of one of the rules below. " +
		"For each anomaly, `faultline list anomalies NAME` prints a tiny history that shows it, its usual causes and the next step:\n\n" +
		"```sh\nfaultline list anomalies " + example + "\n```\n\n```text\n" + printed + "```\n\n" +
		"## All anomalies\n\nThe most serious come first. `make docs` generates this page.\n\n" +
		"The names of cycles between transactions can have a suffix. With `-process`, the anomaly shows only if each client's transactions must keep their order. " +
		"With `-realtime`, it shows only if a transaction must follow all those that had returned before it began.\n" +
		markdownTable(rows, "name (and what results call it)", "the rule that it violates")
}

// nameInResults returns the name of an anomaly, followed by its noun in results if the name does not contain that noun.
func nameInResults(name string) string {
	noun := strings.TrimSuffix(anomaly.Of(name).One, " ("+name+")")
	if strings.Contains(strings.ReplaceAll(name, "-", " "), strings.ReplaceAll(noun, "-", " ")) || noun == "violation of "+name {
		return "`" + name + "`"
	}
	return "`" + name + "` (" + noun + ")"
}
