package flagadvice_test

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/base/flagadvice"
)

func TestWithoutRemovesOnlyTheAdviceForMissingFlags(t *testing.T) {
	lacks := func(flag string) bool { return flag == "--interval" || flag == "--max-outage" }
	for message, want := range map[string]string{
		"n1 took no writes for 9 s. To fail such a run, set --max-outage.":        "n1 took no writes for 9 s.",
		"no add succeeded: give the system more time (--interval), or see errors": "no add succeeded: give the system more time, or see errors",
		"no lease expired: use --opt ttl=1s, or omit --time and --interval":       "no lease expired: use --opt ttl=1s",
		"only 2 reads; use a higher --rate":                                       "only 2 reads; use a higher --rate",
	} {
		if got := flagadvice.Without(message, lacks); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAsFields(t *testing.T) {
	for message, want := range map[string]string{
		"use a higher --rate or a longer --time":       "use a higher `rate` or a longer `time`",
		"use `--level promised`.":                      "use `level: promised`.",
		"use more clients (--concurrency), --keys 1":   "use more clients (`concurrency`), `keys: 1`",
		"try --rate 0.5.":                              "try `rate: 0.5`.",
		"use --nemesis partition:clients,kill.":        "use `nemesis: partition:clients,kill`.",
		"use `--version 3.6.1` or --opt ttl=1s":        "use `--version 3.6.1` or --opt ttl=1s",
		"the server says: unknown flag --online-check": "the server says: unknown flag --online-check",
		"try `faultline run --rate 5`":                 "try `faultline run --rate 5`",
	} {
		if got := flagadvice.AsFields(message); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
