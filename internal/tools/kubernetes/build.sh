#!/usr/bin/env bash
# build.sh FOLDER puts the programs of the test cluster into FOLDER, unless they are there.
# Kubernetes and CoreDNS come from Go modules, the others from Debian's packages.
set -euo pipefail
kubernetes=1.34.4 coredns=1.12.4
mkdir -p "$1"
bin=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CGO_ENABLED=0 GOWORK=off

new_module() { mkdir "$work/$1" && cd "$work/$1" && go mod init "$1" && go mod edit -require "$2"; }

if ! ls "$bin"/kube{-apiserver,-controller-manager,-scheduler,let,ctl} &>/dev/null; then
  new_module kubernetes "k8s.io/kubernetes@v$kubernetes"
  # Kubernetes replaces the other modules of its repository by folders. Use their releases.
  for module in $(awk '/=> \.\/staging/ {print $1}' "$(go list -mod=mod -m -f '{{.GoMod}}' "k8s.io/kubernetes@v$kubernetes")"); do
    go mod edit -replace "$module=$module@v0.${kubernetes#1.}"
  done
  go mod edit -tool=k8s.io/kubernetes/cmd/{kube-apiserver,kube-controller-manager,kube-scheduler,kubelet,kubectl}
  go mod tidy
  go build -trimpath -ldflags "-s -w -X k8s.io/component-base/version.gitVersion=v$kubernetes" -o "$bin/" tool
fi

if [ ! -e "$bin/coredns" ]; then
  new_module coredns "github.com/coredns/coredns@v$coredns"
  # The usual program contains all plug-ins, with the libraries of several clouds.
  cat >main.go <<END
package main

import (
	"github.com/coredns/coredns/coremain"
	_ "github.com/coredns/coredns/plugin/kubernetes"
)

func main() { coremain.Run() }
END
  go mod tidy
  go build -trimpath -ldflags '-s -w' -o "$bin/" .
fi

if [ ! -e "$bin/catatonit" ]; then
  cd "$work"
  apt-get download etcd-server containernetworking-plugins catatonit
  for package in *.deb; do dpkg-deb -x "$package" .; done
  cp -L usr/lib/cni/{ptp,host-local,loopback} usr/bin/{etcd,catatonit} "$bin/"
fi
