package tests_test

import (
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/options"
)

const howToDeclare = `Set one of these fields where the option is declared:
  Hunt:     the values that hunts choose from; for a number, the least and the greatest
  Promises: its values, the strongest first, if it decides what the system promises
  Fixed:    why hunts must leave it at its default
Vary and Mode count too, but adding one of them changes what released seeds mean.`

func TestEachOptionIsVariedOrSaysWhyNot(t *testing.T) {
	t.Parallel()
	lab, owners := testlab.Lab(), map[string][]options.Option{}
	for _, s := range lab.Systems {
		owners["system "+s.Name] = s.Options
	}
	for _, w := range lab.Workloads {
		owners["workload "+w.Name] = w.Options
	}
	for owner, declared := range owners {
		for _, o := range declared {
			values := slices.Concat(o.Vary, o.Hunt, o.Promises)
			switch varied := o.Mode || len(values) > 0; {
			case !varied && o.Fixed == "":
				t.Errorf("%s: no hunt varies the option %s. %s", owner, o.Name, howToDeclare)
			case varied && o.Fixed != "":
				t.Errorf("%s: hunts vary the option %s; remove its field Fixed", owner, o.Name)
			}
			for _, value := range slices.Concat(o.Hunt, o.Promises) {
				if _, err := options.Resolve(declared, map[string]string{o.Name: value}); err != nil {
					t.Errorf("%s: %v; correct its field Hunt or Promises", owner, err)
				}
			}
		}
	}
}
