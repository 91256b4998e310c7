// Package flagadvice fits the advice in a run's messages, which names the flags of `faultline run`, to a reader who has
// started that run in another way and lacks some of these flags.
package flagadvice

import (
	"regexp"
	"slices"
	"strings"
)

var (
	anyFlag = regexp.MustCompile(`--[a-z]+(?:-[a-z]+)*`)
	// advice matches a remark in brackets, a further clause or a further sentence that names a flag.
	advice = regexp.MustCompile(` \([^()\n]*--[a-z][^()\n]*\)|(?:[;.]|, or) [^;.()\n]*--[a-z][^;.()\n]*`)
	// withValue matches a flag, and its value if that is a number or one of the words that advice proposes.
	withValue = regexp.MustCompile("`?--([a-z-]+)(?: (\\d(?:[\\w.]*\\w)?|(?:promised|docker|search|auto|partition|disk)(?:[:,][\\w-]+)*))?`?")
)

// Without removes the advice that names a flag which the reader lacks. lacks gets a text such as "--interval".
func Without(message string, lacks func(flag string) bool) string {
	return advice.ReplaceAllStringFunc(message, func(text string) string {
		if slices.ContainsFunc(anyFlag.FindAllString(text, -1), lacks) {
			return ""
		}
		return text
	})
}

// ofCases names the flags of a run that a suite takes only from its file.
const ofCases = "workload nemesis interval plan time rate concurrency keys nodes on level engine max-outage check-timeout check-memory"

// AsFields writes flags as the fields of a case in a suite file: "--rate" becomes "`rate`", and "--level promised" becomes
// "`level: promised`". A message that quotes a command stays as it is.
func AsFields(message string) string {
	if strings.Contains(message, "faultline run") {
		return message
	}
	return withValue.ReplaceAllStringFunc(message, func(text string) string {
		match := withValue.FindStringSubmatch(text)
		name, value := match[1], match[2]
		switch {
		case !slices.Contains(strings.Fields(ofCases), name):
			return text
		case value == "":
			return "`" + name + "`"
		}
		return "`" + name + ": " + value + "`"
	})
}
