#!/bin/sh
# Runs container tests with the engine of a newer Debian, on cgroup v2, as a user other than root. That
# Debian lives in a folder and has no network; this machine's engine only builds the images.
# Needs root, mmdebstrap and bin/faultline.
#
#   ENGINE    docker, with its containerd image store, or podman
#   SUITE     Debian's suite, and MIRROR its source; sid has the newest engine
#   README    if set, run the commands of README.md instead of the tests; see readme.sh
#   PACKAGES  folders of the tests, and TESTS a pattern for their names
#   IMAGES    the systems whose images these tests need
#   EMULATE   if set, boot Debian's own kernel in qemu-system-x86: slow, but with AppArmor, netem and all controllers
set -eu
[ -z "${README:-}" ] || IMAGES="redis etcd zookeeper"
: "${ENGINE:=docker}" "${SUITE:=trixie}" "${PACKAGES:=docker docker/images faultlinetc}" "${TESTS:=^TestIntegration}"
: "${IMAGES:=redis redis:7.0.15 etcd etcd:3.5.2 zookeeper}"
here=$(cd "$(dirname "$0")" && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/faultline-engines
debian=$cache/$SUITE-$ENGINE${EMULATE:+-emulated}

debs=docker.io,docker-cli,iptables,nftables,iproute2,procps,mount,passwd
[ "$ENGINE" != podman ] || debs=$debs,podman,netavark,aardvark-dns
[ -z "${EMULATE:-}" ] || debs=$debs,apparmor,kmod,linux-image-amd64,initramfs-tools

mkdir -p "$cache"
# After a week, Debian may have a newer engine.
if ! [ -d "$debian" ] || [ -n "$(find "$debian" -maxdepth 0 -mtime +6)" ]; then
	rm -rf --one-file-system "$debian" "$debian.new"
	mmdebstrap --variant=apt --include="$debs" "$SUITE" "$debian.new" ${MIRROR:-}
	mv "$debian.new" "$debian"
	touch "$debian"
fi

work=$(mktemp -d "$cache/run.XXXXXX")
root=$work/root
group=
clean_up() {
	if [ -n "$group" ]; then # after an interruption, the engine may still run
		echo 1 >"$group/cgroup.kill"
		timeout 30 sh -c 'while grep -q "populated 1" "$0"; do sleep 1; done' "$group/cgroup.events"
		find "$group" -depth -type d -exec rmdir {} +
	fi
	rm -rf --one-file-system "$work"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

cp -a --reflink=auto "$debian" "$root"
mkdir "$root/tests" "$root/old"
cp bin/faultline "$here/inside.sh" "$root/tests/"
printf "ENGINE='%s' TESTS='%s'\n" "$ENGINE" "$TESTS" >"$root/tests/settings"
if [ -n "${README:-}" ]; then
	cp README.md "$here/readme.sh" "$root/tests/"
else
	for package in $PACKAGES; do
		${GO:-go} test -vet=off -c -o "$root/tests/" "./$package"
	done
fi
for system in $IMAGES; do
	docker save -o "$root/tests/$system.tar" "$(bin/faultline images build "$system")"
done

in_emulator() {
	mkfs.ext4 -q -d "$root" "$work/disk" 8G
	timeout 2h qemu-system-x86_64 -accel tcg -smp 1 -m 3G -nographic -no-reboot -nic none \
		-drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" -kernel "$root/vmlinuz" -initrd "$root/initrd.img" \
		-append 'console=ttyS0 loglevel=0 mitigations=off panic=-1 root=/dev/vda rw init=/tests/inside.sh'
}

# The engine gets a cgroup of its own as its root. If this machine's controllers are bound to cgroup v1,
# that has the freezer of v2, but no limits.
in_namespaces() {
	unshare --mount --net --pid --ipc --uts --kill-child sh -ec '
		echo $$ >"$1/cgroup.procs"
		mount --bind "$0" "$0"
		cd "$0"
		mount -t proc proc proc
		mount -t sysfs sys sys
		mount --rbind /dev dev
		mount --bind "$1" sys/fs/cgroup
		pivot_root . old
		umount -l /old
		exec unshare --cgroup env -i /tests/inside.sh' "$root" "$group"
}

start=in_emulator
if [ -z "${EMULATE:-}" ]; then
	start=in_namespaces
	hierarchy=$(findmnt -n -f -t cgroup2 -o TARGET) || { echo "cgroup v2 is not mounted; set EMULATE=1"; exit 1; }
	group=$hierarchy/faultline-engines-$$
	mkdir -m 755 "$group"
fi
$start </dev/null 2>&1 | tee "$work/log"
grep -q '^all tests passed' "$work/log"
