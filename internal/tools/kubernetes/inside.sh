#!/usr/bin/env bash
# The programs of the test cluster. cluster.sh starts this script in new namespaces.
#
# The addresses are from the range for tests of networks (RFC 2544). The control plane has
# 198.18.0.1. That is also the address of the Service "kubernetes", so no kube-proxy is needed.
# Node N has 198.18.N.1, and its pods have 198.19.N.0/24.
set -euo pipefail
control=198.18.0.1

daemon() { "$@" &>"$1.log" & }

router() { # ADDRESS
  ip link set lo up
  ip address add "$1" dev lo
  echo 1 >/proc/sys/net/ipv4/ip_forward
}

credentials() {
  local token
  token=$(openssl rand -hex 20)
  echo "$token,admin,admin,system:masters" >tokens
  openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=kubernetes -addext subjectAltName=IP:$control
  cat >kubeconfig <<END
apiVersion: v1
kind: Config
current-context: $NAME
contexts: [{name: $NAME, context: {cluster: $NAME, user: admin, namespace: faultline}}]
clusters: [{name: $NAME, cluster: {server: "https://$control", certificate-authority: cert.pem}}]
users: [{name: admin, user: {token: "$token"}}]
END
}

control() { # FOLDER
  cd "$1"
  mount -t tmpfs run /run
  router $control
  credentials
  mkdir shared
  daemon etcd --data-dir /run/etcd
  daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $control --secure-port 443 \
    --service-cluster-ip-range 198.18.0.0/24 --tls-cert-file cert.pem --tls-private-key-file key.pem \
    --token-auth-file tokens --authorization-mode RBAC --allow-privileged --kubelet-preferred-address-types InternalIP \
    --service-account-issuer "$NAME" --service-account-key-file key.pem --service-account-signing-key-file key.pem
  until kubectl get --raw /readyz; do sleep 1; done
  daemon kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file cert.pem
  daemon kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
  printf '%s\n' '. {' 'kubernetes cluster.local {' 'kubeconfig kubeconfig' '}' '}' >Corefile
  daemon coredns
  for n in 1 2; do
    ip netns add m$n
    ip link add m$n up type veth peer name eth0 netns m$n
    ip -n m$n link set eth0 up
    ip route add 198.18.$n.1 dev m$n
    ip route add 198.19.$n.0/24 via 198.18.$n.1
    nsenter --net=/run/netns/m$n unshare --mount --uts "$0" node $n &
  done
  exec catatonit -P # collects ended processes
}

# isolate gives a node its own folders and kernel settings. Only /var/lib/shared is the same on all
# nodes; tests use it in place of persistent volumes.
isolate() {
  mkdir -p run var/lib/shared var/log
  mount --bind ../shared var/lib/shared
  for folder in run var/lib var/log; do mount --rbind $folder /$folder; done
  # The kubelet writes these settings, which would apply to the whole machine.
  for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
    cat /proc/sys/$setting >"run/${setting##*/}"
    mount --bind "run/${setting##*/}" /proc/sys/$setting
  done
  mount --make-rshared /
}

node() { # NUMBER
  mkdir "m$1" && cd "m$1"
  hostname "m$1"
  isolate
  router "198.18.$1.1"
  ip route add default via $control dev eth0 onlink src "198.18.$1.1"
  for hierarchy in /sys/fs/cgroup/*/; do mkdir -p "$hierarchy$NAME-$1"; done
  mkdir cni
  cat >cni/pods.conf <<END
{"cniVersion": "1.0.0", "name": "pods", "type": "ptp",
 "ipam": {"type": "host-local", "subnet": "198.19.$1.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}
END
  cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$NAME/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$CLUSTER/bin", conf_dir = "$PWD/cni"}
END
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupRoot: /$NAME-$1
clusterDNS: [$control]
clusterDomain: cluster.local
resolvConf: ""
# This machine has no route to the kubelets.
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
# A full disk must remove neither images nor pods.
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: 0%}
failSwapOn: false
oomScoreAdj: 0
makeIPTablesUtilChains: false
volumePluginDir: /run/volume-plugins
END
  daemon containerd --config containerd.toml
  until ctr version; do sleep 1; done
  daemon kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip "198.18.$1.1"
  wait
}

"$@"
