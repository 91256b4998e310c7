package shell

import "strings"

// CompleteLists corrects cobra's completion script for bash, so that it completes lists such as "partition,kill".
// That script escapes each comma in a completion, which then no longer begins with what the user has typed.
func CompleteLists(script string) string {
	const single = `COMPREPLY[0]=$(printf "%q" "${COMPREPLY[0]%%$tab*}")`
	return strings.NewReplacer(
		`[[ $comp == "$cur"* ]] || continue`, `[[ ${comp//\\,/,} == "$cur"* ]] || continue`,
		single, single+`; COMPREPLY[0]=${COMPREPLY[0]//\\,/,}`,
	).Replace(script)
}
