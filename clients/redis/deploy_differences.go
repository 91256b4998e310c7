package redis

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
)

// This file notes where Redis behaves otherwise in the test than under the user's systemd or Kubernetes.

// kindOfUnprotecting says what it means to turn protected-mode off, as Redis's container image does. That is harmless in a
// pod, and for a few lines that say nothing about their machine.
func kindOfUnprotecting(p *deployed.Program) conffile.Kind {
	ofMachine := p.Settings.Named("bind", "daemonize", "supervised", "pidfile", "logfile", "dir")
	isOfMachine := slices.ContainsFunc(ofMachine, func(l conffile.Line) bool { return word(l, 0) != "/data" })
	if p.Pod == nil && isOfMachine {
		return conffile.ProtectedMode
	}
	return conffile.AsInImage
}

// noteDaemon notes a server whose pod or unit would take its start for a failure. The test runs each in the foreground.
func noteDaemon(p *deployed.Program) {
	isSupervised := slices.Contains([]string{"systemd", "auto"}, strings.ToLower(setting(p.Settings, "supervised")))
	forks := isOn(p.Settings, "daemonize") && (!isSupervised || p.Pod != nil)
	switch {
	case p.Pod != nil && forks:
		p.Differs("daemonize", "with “daemonize yes”, the container ends as soon as the server has started.", "Remove that line.")
	case p.UnitType != "" && (forks != (p.UnitType == "forking") || p.UnitType == "notify" && !isSupervised):
		p.Differs("daemonize", "the unit's Type="+p.UnitType+" does not fit the settings daemonize and supervised, but the test has no systemd.", "")
	}
}

// notePod notes what a new pod would have lost. Sentinels and their servers store each fail-over in their own files.
func (d *deployment) notePod(p *deployed.Program) {
	p.Needs("maxmemory")
	switch main := p.Files[p.Main]; {
	case p.Pod == nil || d.mode != sentinel:
	case isSentinel(p) && main.IsReadOnly:
		p.Differs("readOnly", "a sentinel must be able to write "+p.Main+", which a ConfigMap does not allow, but the test does.",
			"Let an init container copy the file to a volume.")
	case !main.IsKept:
		p.Differs(conffile.Restart, "a new pod gets its first settings again, but in the test it remembers the last fail-over.", "")
	}
	if members := inFolder(p, cmp.Or(setting(p.Settings, "cluster-config-file"), "nodes.conf")); d.mode == clustered && !p.Outlasts(members) {
		p.Differs(conffile.Volume, "a new pod starts without "+members+", so it knows no other node. The test's restarts keep that file.", "")
	}
	usesAddresses := d.mode == clustered || isSentinel(p) && !isOn(p.Settings, "sentinel announce-hostnames")
	if p.HasNewAddress && usesAddresses {
		p.Differs(conffile.PodAddress, "the nodes remember each other's IP addresses. A new pod gets another one, but in the test it does not.", "")
	}
}
