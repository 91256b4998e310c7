package command

import (
	"strings"

	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

func (env *Env) printMatrix(asJSON bool, asSuite string) error {
	cells := env.Matrix()
	switch {
	case asSuite == suiteOfOne:
		return suites.WriteConformance(env.Stdout, suites.OneEach(cells))
	case asSuite == suiteOfAll:
		return suites.WriteConformance(env.Stdout, cells)
	case asSuite != "":
		return exit.Usagef("--suite %s: expected %s or %s", asSuite, suiteOfAll, suiteOfOne)
	case asJSON:
		return printJSON(env.Stdout, cells)
	}
	table := render.Table{Unbroken: true}
	for _, c := range cells {
		table.Rows = append(table.Rows, render.Cells(c.System, c.Workload, strings.Join(c.Mode(), " "), c.Doc))
	}
	return env.print(table)
}

// The values of --suite: all supported combinations, or one for each system and workload.
const (
	suiteOfAll = "all"
	suiteOfOne = "one"
)
