#!/bin/sh
# The first process of the Debian that run.sh has prepared. It starts the engine, and runs the tests.
set -eu
[ $$ = 1 ] || { echo "only run.sh may start this script"; exit 1; }
export PATH=/usr/sbin:/usr/bin HOME=/root
cd /tests
. ./settings

mount -t tmpfs run /run
mkdir -p /dev/shm
mount -t tmpfs shm /dev/shm
mountpoint -q /sys/fs/cgroup || mount -t cgroup2 cgroup /sys/fs/cgroup
# A cgroup with processes cannot pass its controllers on.
mkdir /sys/fs/cgroup/init
echo 1 >/sys/fs/cgroup/init/cgroup.procs
if grep -q init=/tests/inside.sh /proc/cmdline; then # in the emulator
	mount -t securityfs security /sys/kernel/security
	modprobe -a fuse overlay
fi
ip link set lo up
echo '127.0.0.1 localhost' >/etc/hosts
: >/etc/resolv.conf
useradd --create-home --groups docker tester

if [ "$ENGINE" = podman ]; then
	grep -qw pids /sys/fs/cgroup/cgroup.controllers || { echo "Podman needs the controllers; set EMULATE=1"; exit 1; }
	socket=/run/podman/podman.sock
	mkdir /run/podman
	podman --cgroup-manager cgroupfs system service --time 0 "unix://$socket" >engine.log 2>&1 &
else
	socket=/var/run/docker.sock
	echo '{"features": {"containerd-snapshotter": true}}' >daemon.json
	containerd >containerd.log 2>&1 &
	dockerd --config-file daemon.json --containerd /run/containerd/containerd.sock >engine.log 2>&1 &
fi
export DOCKER_HOST="unix://$socket"
timeout 10m sh -c "until docker version >/dev/null 2>&1; do kill -0 $! || exit; sleep 1; done" ||
	{ tail engine.log; exit 1; }
chgrp docker $socket
chmod g+rw $socket
docker info --format '{{.ServerVersion}}, Linux {{.KernelVersion}}, cgroup v{{.CgroupVersion}}, {{.DriverStatus}}, {{.SecurityOptions}}'
for image in *.tar; do
	docker load -q -i "$image"
done

as_tester() { HOME=/home/tester setpriv --reuid tester --regid tester --init-groups "$@"; }

run_tests() {
	skip=
	if ! grep -qw memory /sys/fs/cgroup/cgroup.controllers; then
		skip=TestIntegrationLimits
		echo "skipping $skip, since this cgroup has no controllers; EMULATE=1 has them"
	fi
	for test in *.test; do
		as_tester env FAULTLINE_BIN=/tests/faultline FAULTLINE_REQUIRE_DOCKER=1 "./$test" \
			-test.v -test.timeout 1h -test.run "$TESTS" -test.skip "$skip" || result="some tests failed"
	done
}

# This Debian has neither micromamba nor Maven, so faultline asks for the official image of Redis. Without a
# network, the image that was loaded must take that name.
run_readme() {
	built=$(docker images --format '{{.Repository}}:{{.Tag}}' faultline/redis)
	official=${built#faultline/}
	docker tag "$built" "${official%-*}"
	docker rmi "$built"
	cd /home/tester
	as_tester /tests/readme.sh /tests/faultline /tests/README.md || result="a command of the README failed"
}

result="all tests passed"
if [ -f README.md ]; then run_readme; else run_tests; fi
echo "$result"
sleep 1 # the emulator's console must write that line before the machine ends
