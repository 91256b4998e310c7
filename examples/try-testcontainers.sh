#!/bin/sh
# try-testcontainers.sh FAULTLINE runs the tests in testcontainers/ without a registry of images.
# Those of reads must pass with linearizable reads, and show a witness with serializable ones.
# Those of locks must pass, and Redlock must have two holders on servers that keep no data.
set -eu
ETCD_IMAGE=$("$1" images build etcd)
REDIS_IMAGE=$("$1" images build redis)
export ETCD_IMAGE REDIS_IMAGE TESTCONTAINERS_RYUK_DISABLED=true
export FAULTLINE_SEED=0 # a schedule that is known to show stale reads
unset FAULTLINE_BIN # the helper must build within the example's module
cd "$(dirname "$0")/testcontainers"
TMPDIR=$(mktemp -d)
export TMPDIR
trap 'rm -rf "$TMPDIR"' EXIT

go test -vet=off -c -o "$TMPDIR/test"
"$TMPDIR/test" -test.timeout 5m &
READS=serializable "$TMPDIR/test" -test.timeout 5m >"$TMPDIR/log" 2>&1 || true
wait $!
for expected in 'FAIL: TestReads' 'stale read' 'Repeat: FAULTLINE_SEED=[0-9]* go test' \
	'FAIL: TestObject' 'does not allow in the state' 'FAIL: TestOwnModel' 'cannot come next' 'partition of n' 'Report: .*index.html'; do
	grep -q "$expected" "$TMPDIR/log" || { cat "$TMPDIR/log"; echo "the output lacks: $expected"; exit 1; }
done
echo "Serializable reads have failed all three tests, as they must."

# One hunt at a time, since holders miss their leases on a busy machine.
go test -vet=off -c -o "$TMPDIR/locks" ./locks
"$TMPDIR/locks" -test.timeout 15m
APPENDONLY=no "$TMPDIR/locks" -test.timeout 5m -test.run TestRedlock >"$TMPDIR/log" 2>&1 || true
for expected in 'FAIL: TestRedlock' 'the servers restart and lose data  *design limitation  *two holders'; do
	grep -q "$expected" "$TMPDIR/log" || { cat "$TMPDIR/log"; echo "the output lacks: $expected"; exit 1; }
done
echo "Redlock has failed on servers that keep no data, as it must."
