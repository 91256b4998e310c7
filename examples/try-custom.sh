#!/bin/sh
# Does what a new user does: runs `faultline init --custom`, and then the commands that it prints. The first run must
# be valid, and the second must find a stale read with the program's own model.
#
#   try-custom.sh FAULTLINE LANGUAGE
set -eu
folder=$(mktemp -d)
cd "$folder"
"$1" init --custom --language "$2" mine | sed -n 's/^  //p' >commands
sed '$d' commands | sh -ex
cd mine
code=0
tail -n 1 ../commands | sh -x || code=$?
if [ "$code" != 1 ] || ! grep -q nonlinearizable runs/latest/results.json; then
	echo "expected a violation of the model and exit code 1, got exit code $code; the runs are in $folder" >&2
	exit 1
fi
rm -rf "$folder"
