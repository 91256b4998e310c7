package faultlinetest

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/faultline-dev/faultline"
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

var (
	optionFlag = regexp.MustCompile(`--opt ([\w.-]*\w)(?:=([^\s,;)]*[^\s,;:.)]))?`)
	fieldFlag  = regexp.MustCompile(`--[a-z]+(?:-[a-z]+)*`)
)

// withoutFlags replaces the flags of the command in a message by the fields of faultline.Test.
func withoutFlags(message string) string {
	message = strings.ReplaceAll(message, "faultline hunt --client", "faultlinetc.Hunt")
	message = optionFlag.ReplaceAllStringFunc(message, func(flag string) string {
		match := optionFlag.FindStringSubmatch(flag)
		name, value := match[1], match[2]
		if value == "" {
			return fmt.Sprintf("Test.Options[%q]", name)
		}
		return fmt.Sprintf("Test.Options[%q] = %q", name, value)
	})
	return fieldFlag.ReplaceAllStringFunc(message, fieldOf)
}

// fieldOf returns the field for a flag, such as Test.CheckTimeout for --check-timeout. It leaves other flags alone.
func fieldOf(flag string) string {
	switch flag {
	case "--opt":
		return "Test.Options"
	case "--faults":
		return "Test.FaultFile"
	}
	for _, f := range new(faultline.Test).Fields() {
		if flag != "--"+f.Name {
			continue
		}
		words := strings.Split(f.Name, "-")
		for i, word := range words {
			words[i] = phrase.Capital(word)
		}
		return "Test." + strings.Join(words, "")
	}
	return flag
}
