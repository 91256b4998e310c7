#!/bin/sh
# readme.sh FAULTLINE README runs the commands in the sh blocks of a README with a binary that is already built.
# They write their runs into the current folder. A command with a planted bug must exit with 1, and all others with 0.
set -eu
faultline=$1
commands=$(sed -n '/^```sh$/,/^```$/ {
	s/ *#.*//
	s/^make core$/suite core/p
	s/^make demo$/run/p
	s/^\(bin\/\)\{0,1\}faultline //p
}' "$2")
[ -n "$commands" ] || { echo "$2 has no commands"; exit 1; }

printf '%s\n' doctor "$commands" | while read -r arguments; do
	echo "\$ faultline $arguments"
	case $arguments in *--bug*) want=1 ;; *) want=0 ;; esac
	code=0
	timeout 30m sh -c "\"\$0\" $arguments" "$faultline" </dev/null || code=$?
	[ $code = $want ] || { echo "The exit code is $code instead of $want."; exit 1; }
done
