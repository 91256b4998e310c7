#!/usr/bin/env bash
# record.sh BINARY NAME [RUN…] stores in NAME.zip what a released binary writes. It needs Docker, Go and an idle machine.
# The RUNs are further folders of runs. Record each release once, and never change its archive.
set -euo pipefail
binary=$(realpath "$1") here=$(cd "$(dirname "$0")" && pwd) name=$2
examples=$here/../../../../examples
shift 2
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT && mkdir "$dir/runs"
[ $# -eq 0 ] || cp -r "$@" "$dir/runs"
cd "$dir"

faultline() { "$binary" "$@" --quiet || [ $? -le 2 ]; }
# expect CODE ARG… runs faultline, and ends the recording unless it exits with CODE.
expect() {
	local code=0
	"$binary" "${@:2}" --quiet >/dev/null || code=$?
	[ "$code" -eq "$1" ] || { echo "faultline ${*:2}: exit code $code, expected $1" >&2 && exit 1; }
}
simulate() { faultline run --on sim "$@" >/dev/null; }

for workload in $("$binary" list matrix | awk '$1 == "raft" && / runs/ {print $2}' | sort -u); do
	simulate --workload "$workload" --seed 5 --rate 60 --time 10s
done
short=(--rate 60 --time 4s --nodes 3)
simulate --system paxos --seed 1 "${short[@]}"
simulate --bug stale-read --seed 3 --rate 60 --time 10s
# These two verdicts are right only with the system's promise.
simulate --bug ttl-resurrect --seed 2 --rate 200 --time 6s
simulate --workload lock --nemesis pause:clients --opt recipe=fenced --opt watch=false --seed 4 --rate 100 --time 10s
# Too few successes; and, in the first build, a fault without effect.
simulate --nemesis kill --opt min-ok=5000 --seed 6 "${short[@]}"
simulate --workload cache --seed 7 --time 8s

simulate --nemesis partition,kill --seed 8 "${short[@]}" --runs scheduled
cp scheduled/latest/plan.json schedule.json && rm -r scheduled

cp "$here/stored-suite.yaml" suite.yaml
faultline suite suite.yaml --runs suite --json >suite.json
local_hunt=(hunt --on local --bug lost-delete --workload cache --nemesis none --nodes 3 --time 3s --rate 100
	--seed 1 --for 4s --parallel 1 --replays 1 --shrink 0)
for shard in 1 2; do
	faultline run --on sim --seeds 1..6 --shard $shard/2 --bug stale-read "${short[@]}" --keep-going --runs failed --json >shard-$shard.json
	expect 1 "${local_hunt[@]}" --shard $shard/2 --runs hunt-$shard
done
rm -rf failed
cat hunt-[12]/hunt-*/known.yaml >known.yaml
faultline "${local_hunt[@]}" --shard 1/2 --known known.yaml --runs hunt-known >/dev/null
grep -q '"accepted"' hunt-known/hunt-*/hunt.json

simulate --opt reads=local --opt level=eventual --nemesis partition --seed 9 "${short[@]}"
simulate --opt vary=false --nodes 3 --rate 100 --seed 8 --runs scheduled --plan '{time: 8s, steps: [
  {id: crash, fault: "kill:leader", at: 1s, for: 2s},
  {fault: "delay", for: 4s, when: {started: crash, delay: 100ms}, until: {recovered: crash}}]}'
cp scheduled/latest/plan.json triggers.json && rm -r scheduled

redis=(run --system redis --opt mode=single --rate 60 --seed 1)
cp "$here/no_lock.py" .
faultline "${redis[@]}" --workload lock --client "python3 no_lock.py" --nemesis client:kill --time 4s --interval 1s >/dev/null
faultline "${redis[@]}" --workload watch --nemesis none --time 3s >/dev/null
faultline "${redis[@]}" --workload durability --opt fsync=always \
	--plan '{time: 5s, steps: [{fault: "disk:lose-unsynced", at: 1s, for: 1s, when: {before: sync, count: 3}}]}' >/dev/null

# A lock with a bug, the same hunt with the bug accepted, and a correct lock that promises more than a lease can give.
cp "$here/lock.py" "$examples/client/faultline.py" .
lock_hunt=(hunt --system redis --opt mode=single --seed 1 --findings 1 --replays 1 --shrink 0)
expect 1 "${lock_hunt[@]}" --client "python3 -BS lock.py get-then-del" --runs hunt-bug
expect 0 "${lock_hunt[@]}" --client "python3 -BS lock.py get-then-del" --runs hunt-accepted-bug \
	--known hunt-bug/hunt-*/known.yaml --opt fsync=always # otherwise a power cut loses the lock, which is a further finding
expect 1 "${lock_hunt[@]}" --client "python3 -BS lock.py" --runs hunt-limitation
expect 1 run --system redis --opt mode=single --seed 1 --workload lock --client "python3 -BS lock.py get-then-del" \
	--plan '{scenario: free, steps: [
  {fault: "request:hold", when: {request: DEL, op: release}, until: {rival: holds}, for: 4s}]}'

# Operations with a race, the same hunt with the race accepted, and correct operations.
cp "$here/vouchers.py" .
operations_hunt=(hunt --system redis --seed 1 --parallel 1)
expect 1 "${operations_hunt[@]}" --client "python3 -BS vouchers.py" --runs hunt-race
expect 0 "${operations_hunt[@]}" --client "python3 -BS vouchers.py" --runs hunt-accepted-race \
	--known hunt-race/hunt-*/known.yaml
expect 0 "${operations_hunt[@]}" --client "python3 -BS vouchers.py atomic" --runs hunt-atomic
rm faultline.py

# Several workloads on one cluster. The bug concerns only the cache.
expect 1 run --on local --bug lost-delete --workload counter,cache --nemesis none --nodes 3 --time 4s --rate 200 \
	--seed 1 --runs together

# A run with written rounds, and a hunt that draws them.
expect 1 run --on sim --seed 1 --opt vary=false --bug ack-before-commit --runs rounds \
	--plan '{rounds: [{away: leader, last-writes: nobody, writes: 2}]}'
expect 1 hunt --on local --stage rounds --bug ack-before-commit --workload set --nodes 3 --seed 1 --for 15s \
	--parallel 1 --findings 1 --replays 1 --shrink 0 --runs hunt-rounds

# A round that cuts a single link.
expect 0 run --on sim --seed 1 --opt vary=false --nodes 3 --runs cut \
	--plan '{rounds: [{cut: "leader|follower1", writes: 2}]}'

# A program's own workload, whose model finds a stale read.
cp "$examples/client/custom/tickets.py" "$examples/client/faultline.py" .
expect 1 run --on local --client "python3 -BS tickets.py" --opt reads=local --nemesis partition:one --seed 1 \
	"${short[@]}" --runs custom

# A system file with promises, which the preflight tries: a run that erases a node, and a hunt.
cp "$here/promising.yaml" "$examples"/anystore/{store,client}.py .
promising=(--system ./promising.yaml --on local --nodes 3 --rate 60 --seed 1)
expect 1 run "${promising[@]}" --level promised --runs promising --plan '{time: 6s, steps: [
  {fault: "partition:n3", at: 500ms, for: 2s}, {fault: "erase:n1", at: 4s, for: 500ms}]}'
expect 1 hunt "${promising[@]}" --nemesis partition --time 4s --for 2m --parallel 1 --findings 1 --replays 1 \
	--shrink 0 --runs hunt-promising

# Redis with Sentinel loses writes in a fail-over, which its promise allows.
expect 0 run --system redis --opt mode=sentinel --workload set --level promised --rate 60 --seed 1 --runs failover \
	--plan '{time: 15s, steps: [{fault: "partition:leader", at: 2s, for: 7s}]}'

# A crash of a Redis primary that syncs once a second. The run has safeguards, and names its image.
image=$("$binary" images list | awk '$1 ~ /^faultline\/redis:/ && !found++ {print $1}')
expect 0 run --system redis --image "$image" --opt mode=replicated --opt fsync=everysec --opt wait=1 \
	--opt 'config=min-replicas-to-write 1;min-replicas-max-lag 2' --workload set --level promised --rate 60 --seed 1 \
	--runs rollback --plan '{rounds: [{for: 4s}, {away: [n1], fault: kill, end: at-once}, {for: 2s}]}'

# Rounds under load, with an outage within its limit. Then a partial partition, whose outage exceeds the limit.
limited=(run --on sim --seed 1 --opt vary=false --max-outage 5s)
expect 0 "${limited[@]}" --nodes 3 --rate 60 --runs under-load \
	--plan '{rounds: [{for: 1s}, {away: [leader], for: 2s}, {for: 1s}]}'
expect 1 "${limited[@]}" --nodes 5 --rate 10 --bug leads-without-majority --runs outage \
	--plan '{rounds: [{for: 1s}, {away: [follower4], cut: "leader|follower1+follower2"}]}'

# A suite with promises, of which one is broken.
cp "$here/promises-suite.yaml" .
expect 1 suite promises-suite.yaml --runs promises

# A round with a quiet end, which needs format 5 of schedules.
expect 0 run --on sim --seed 1 --opt vary=false --nodes 3 --rate 60 --runs quiet \
	--plan '{rounds: [{for: 1s, quiet: 2s}, {away: [leader], for: 2s}]}'

# A deployment that never syncs its log: a run with several workloads, and a suite with advice.
printf '%s\n' 'dir /var/lib/redis' 'requirepass correct-horse' 'appendonly yes' 'appendfsync no' >redis.conf
unsynced=(--config redis.conf --version 7.0.15 --seed 1)
expect 1 run --system redis "${unsynced[@]}" --workload register,set --rate 150 --runs configured \
	--plan '{time: 6s, steps: [{fault: "disk:lose-unsynced", at: 2s, for: 1s}]}'
expect 1 suite redis "${unsynced[@]}" --case 'a power cut' --fail-fast --runs deployment
faultline suite redis "${unsynced[@]}" --case 'a power cut' --shrink 0 --runs deployment-accepted \
	--known deployment/suite-*/known-risks.yaml >/dev/null
grep -q '"known"' deployment-accepted/suite-*/suite.json

# A deployment that takes no writes. Its risk has no known cause, so known-risks.yaml names the situation.
echo 'maxmemory 1' >no-writes.conf
expect 1 suite redis --config no-writes.conf --version 7.0.15 --seed 1 --case 'nothing fails' --shrink 0 \
	--runs deployment-without-writes

# A hunt whose experiments say what its finding needs.
expect 1 hunt --on local --bug stale-read --workload register --nemesis partition,kill --nodes 3 --time 6s --rate 100 \
	--seed 1 --for 5m --parallel 1 --findings 1 --replays 2 --shrink 1m --runs hunt-needs

# Only a run on real nodes gets a shrink.json when it is shrunk.
expect 1 run --on local --bug lost-delete --workload cache --nemesis none --nodes 3 --time 3s --rate 100 --seed 1 \
	--runs unshrunk
expect 1 shrink unshrunk/latest --tries 1 --limit 15s --runs shrunk
rm -r unshrunk

cp "$examples/crashes/store.yaml" .
CGO_ENABLED=0 GOOS=linux go -C "$examples/crashes" build -trimpath -o "$dir/crashes" .
store=(--system ./store.yaml --opt mistake=rewrite-in-place)
expect 1 hunt "${store[@]}" --stage crashes --seed 1 --findings 1 --parallel 1 --replays 1 --shrink 0 \
	--runs hunt-crashes
expect 1 replay "${store[@]}" hunt-crashes/hunt-*/findings/1-*/run
rm crashes

cp "$examples"/compose/{compose,faultline}.yaml .
expect 1 run --system ./faultline.yaml --workload set --rate 60 --seed 1 --time 4s \
	--nemesis kill:main --opt kill.for=500ms --opt kill.interval=2s

find . \( -name latest -o -name index.html -o -name junit.xml -o -name summary.md \) -delete # `report` writes these
find . -name nodes.json -exec sed -i -e "s|$dir/||g" -e "s|$binary|faultline|g" {} + # the commands of local nodes
find . -name '*.log' -exec sed -i "s|$HOME/|~/|g" {} + # Python's tracebacks
if grep -r -l -F -e "$dir" -e "$binary" -e "$HOME/" .; then
	echo "these files have paths of this machine" >&2
	exit 1
fi
python3 -m zipfile -c "$here/$name.zip" ./*
