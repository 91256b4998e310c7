#!/bin/sh
# Stands for the command in the tests of installing. It answers like a valid hunt with a gap.
echo "[faultline] hunting in redis, build NUMBER" >&2
printf '%s\n' '{"text": "VALID", "gaps": ["Not tested: timers."]}'
