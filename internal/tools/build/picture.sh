#!/bin/bash
# Photographs the top of a report for the README. The run is simulated, so it does not depend on the machine or its load.
#
#   picture.sh FAULTLINE PICTURE
set -euo pipefail
faultline=$1 picture=$2
width=860 # about the width in which GitHub shows a README, so the text stays readable
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

# The README shows this command. Its exit code 1 means that it has found the planted bug.
"$faultline" run --on sim --bug stale-read --nemesis partition:leader --opt vary=false --seed 1 \
	--quiet --runs "$dir" >/dev/null || [ $? = 1 ]

# The picture ends with the sentence below the story. This script hides the rest, and puts the height into the title.
cat "$dir/latest/index.html" - >"$dir/top.html" <<'SCRIPT'
<script>
document.querySelectorAll('.story + .lead ~ *').forEach(e => e.remove());
document.title = Math.ceil(document.querySelector('.story + .lead').getBoundingClientRect().bottom) + 12;
</script>
SCRIPT

browse() {
	timeout 2m chromium --headless --no-sandbox --disable-gpu --hide-scrollbars --log-level=3 --user-data-dir="$dir/profile" \
		--host-resolver-rules='MAP * ~NOTFOUND' --force-device-scale-factor=2 "$@" "file://$dir/top.html"
}
height=$(browse --window-size="$width,$width" --dump-dom | sed -n 's,.*<title>\([0-9]*\)</title>.*,\1,p')
if [ -z "$height" ]; then
	echo "picture.sh: the report has no story with a sentence below it; adapt the script to the report's new layout" >&2
	exit 1
fi
browse --window-size="$width,$height" --screenshot="$picture"
