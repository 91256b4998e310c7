#!/bin/sh
# Builds packages of the helpers in the folder OUT. The wheel and the npm package contain the command.
#
#   VERSION=0.5.0 package.sh OUT OS/ARCH COMMAND wheel|npm|jar...
#
# They also get the folder OUT/../licenses if it exists, and for macOS the file OUT/../faultline-linux-ARCH.
set -eu
helpers=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"
out=$(cd "$1" && pwd)
os=${2%/*} arch=${2#*/}
command=$(cd "$(dirname "$3")" && pwd)/$(basename "$3")
shift 3
export VERSION="${VERSION#v}" SOURCE_DATE_EPOCH="${SOURCE_DATE_EPOCH:-$(date +%s)}"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

enter_copy() { # enter_copy LANGUAGE
	cp -R "$helpers/$1" "$work"
	cd "$work/$1"
	cp "$helpers/../../LICENSE" "$helpers/../../NOTICE" .
}

add_command() { # add_command FOLDER
	mkdir "$1"
	install "$command" "$1/faultline"
	[ "$os" = linux ] || install "$out/../faultline-linux-$arch" "$1"
	[ ! -d "$out/../licenses" ] || cp -R "$out/../licenses" "$1"
}

build_wheel() {
	case $os/$arch in # the command is static, so it needs no C library
	linux/amd64) platform=manylinux2014_x86_64.musllinux_1_1_x86_64 ;;
	linux/arm64) platform=manylinux2014_aarch64.musllinux_1_1_aarch64 ;;
	darwin/amd64) platform=macosx_12_0_x86_64 ;;
	darwin/arm64) platform=macosx_12_0_arm64 ;;
	esac
	enter_copy python
	add_command faultline/bin
	python3 -m venv ../venv
	../venv/bin/pip install -q --disable-pip-version-check wheel==0.45.1
	../venv/bin/pip wheel -q --disable-pip-version-check --no-deps .
	mv "$(../venv/bin/wheel tags --platform-tag "$platform" ./*.whl)" "$out"
}

build_npm() {
	enter_copy node
	add_command bin
	npm install --loglevel=error --no-audit --no-fund --ignore-scripts
	npm pkg set "version=$VERSION" "os[]=$os" "cpu[]=$(echo "$arch" | sed s/amd64/x64/)"
	npm pack --loglevel=error
	mv ./*.tgz "$out/faultline-$VERSION-$os-$arch.tgz"
}

# The sources name no package, so that a copy works beside any program.
build_jar() {
	enter_copy java
	mkdir -p src/main/java/dev/faultline src/main/resources/META-INF
	for source in *.java; do
		sed '1s/^/package dev.faultline; /' "$source" >"src/main/java/dev/faultline/$source"
	done
	mv LICENSE src/main/resources/META-INF
	sed "s/>VERSION</>$VERSION</" "$helpers/java/pom.xml" >pom.xml
	mvn -q -B package
	mv target/*.jar "$out"
}

for kind; do
	"build_$kind"
done
