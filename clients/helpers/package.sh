#!/bin/sh
# Builds packages of the helpers in the folder OUT. The wheel and the npm packages contain the command.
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
# An installer skips a version that it already has, so each development build gets its time as a suffix.
case $VERSION in *-dev) VERSION=$VERSION.$SOURCE_DATE_EPOCH ;; esac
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

npm_name() { # npm_name OS/ARCH
	echo "faultline-${1%/*}-${1#*/}" | sed s/amd64/x64/
}

# The pattern faultline-*.tgz must not match this file. If a project depends on it directly, npm refuses to install
# that project on other platforms.
npm_file() { # npm_file OS/ARCH
	echo "faultline_npm_${VERSION}_${1%/*}_${1#*/}.tgz"
}

# The package faultline installs on all platforms. It names the packages with the command as files, which npm looks
# for beside it, and not in a registry. It names only those that OUT has so far, since `npm ci` fails for a missing one.
build_npm() {
	build_npm_command
	enter_copy node
	npm install --loglevel=error --no-audit --no-fund --ignore-scripts
	set -- "version=$VERSION"
	for platform in linux/amd64 linux/arm64 darwin/amd64 darwin/arm64; do
		file=$(npm_file "$platform")
		[ ! -f "$out/$file" ] || set -- "$@" "optionalDependencies.$(npm_name "$platform")=file:$file"
	done
	npm pkg set "$@"
	npm pack --loglevel=error --pack-destination "$out"
}

build_npm_command() {
	mkdir "$work/command"
	cd "$work/command"
	cp "$helpers/../../LICENSE" "$helpers/../../NOTICE" .
	add_command bin
	name=$(npm_name "$os/$arch")
	cat >package.json <<-END
		{
		  "name": "$name",
		  "version": "$VERSION",
		  "description": "The command of the package faultline for $os/$arch",
		  "license": "Apache-2.0",
		  "os": ["$os"],
		  "cpu": ["${name##*-}"]
		}
	END
	mv "$(npm pack --loglevel=error)" "$out/$(npm_file "$os/$arch")"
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
