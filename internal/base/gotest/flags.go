package gotest

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/flagadvice"
)

var (
	anyFlag    = regexp.MustCompile(`--[a-z]+(?:-[a-z]+)*`)
	optionFlag = regexp.MustCompile(`--opt ([\w.-]*\w)(?:=([^\s,;)]*[^\s,;:.)]))?`)
)

// WithoutFlags replaces the command's flags in a message by what a Go test has in their place. fields has that for
// each flag, such as "Test.Options" for "--opt". If it has "", the advice with that flag is left out. Flags that
// fields lacks belong to other programs, and stay.
func WithoutFlags(message string, fields map[string]string) string {
	message = strings.ReplaceAll(message, "faultline hunt --client", "faultlinetc.Hunt")
	message = flagadvice.Without(message, func(flag string) bool {
		field, isOurs := fields[flag]
		return isOurs && field == ""
	})
	message = optionFlag.ReplaceAllStringFunc(message, func(flag string) string {
		match := optionFlag.FindStringSubmatch(flag)
		name, value := match[1], match[2]
		if value == "" {
			return fmt.Sprintf("%s[%q]", fields["--opt"], name)
		}
		return fmt.Sprintf("%s[%q] = %q", fields["--opt"], name, value)
	})
	return anyFlag.ReplaceAllStringFunc(message, func(flag string) string { return cmp.Or(fields[flag], flag) })
}
