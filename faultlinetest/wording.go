package faultlinetest

import (
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/base/gotest"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// passLine returns a text such as "PASS etcd register: 2,000 operations, 3 faults (kill and pause), seed 7".
func passLine(run faultline.Run) string {
	var kinds []string
	effective := 0
	for _, f := range run.Faults {
		if f.Bit {
			effective++
			kinds = lists.AppendNew(kinds, f.Fault)
		}
	}
	faults := "no faults"
	if effective > 0 {
		faults = fmt.Sprintf("%s (%s)", phrase.Plural(effective, "fault"), phrase.List(kinds))
	}
	return fmt.Sprintf("PASS %s %s: %s, %s, seed %d",
		run.System, run.Workload, phrase.Plural(run.Ops.Total, "operation"), faults, run.Seed)
}

// withoutFlags replaces the flags of the command in a message by the fields of faultline.Test, such as
// Test.CheckTimeout for --check-timeout.
func withoutFlags(message string) string {
	fields := map[string]string{}
	for _, f := range new(faultline.Test).Fields() {
		words := strings.Split(f.Name, "-")
		for i, word := range words {
			words[i] = phrase.Capital(word)
		}
		fields["--"+f.Name] = "Test." + strings.Join(words, "")
	}
	fields["--opt"], fields["--faults"] = "Test.Options", "Test.FaultFile"
	return gotest.WithoutFlags(message, fields)
}
