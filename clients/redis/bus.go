package redis

import (
	"slices"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/options"
)

// busProtection is the setting with which Redis refuses to start a node of a Cluster whose bus has no TLS.
// It is on by default since 8.12. Older releases have it only since some patch release, and abort on an unknown setting.
const busProtection = "cluster-bus-port-protected-mode"

// openBus is a shell script that adds to FLAGS what turns busProtection off, if the server has that setting.
// To find out, it gives the setting a wrong value, which only such a server complains about. The wrong port
// ends all other servers before they start: Redis 8 takes an unknown setting for that of a module.
const openBus = `case $(${SERVER:-redis-server} --` + busProtection + ` maybe --port none 2>&1) in
  *"'yes' or 'no'"*) FLAGS="$FLAGS --` + busProtection + ` no" ;;
esac
`

// opensBus reports whether faultline's own settings need openBus. A line of the option config takes precedence.
func opensBus(o options.Values) bool {
	return o.String("mode") == clustered && setting(linesOfOption(o), busProtection) == ""
}

// replaceBusTLS turns busProtection off for an operator's node whose bus has TLS, since the test removes TLS.
// Files without TLS stay as they are: if the release refuses them, it does so in production too.
func replaceBusTLS(p *deployed.Program) {
	if isOn(p.Settings, "cluster-enabled") && isOn(p.Settings, "tls-cluster") {
		p.SetIn(conffile.TLS, conffile.Arguments, busProtection, "no")
	}
}

// isOwnBusFlag reports whether replaceBusTLS has added a line. The server gets that line only through openBus.
func isOwnBusFlag(l conffile.Line) bool {
	return l.Key == busProtection && l.Value == "no" && l.In == conffile.Arguments && l.Path == ""
}

// entrypointOf returns the command that starts an operator's server or sentinel.
func entrypointOf(p *deployed.Program) []string {
	if slices.ContainsFunc(p.Settings, isOwnBusFlag) {
		return []string{"sh", "-c", openBus + `exec redis-server "$@" $FLAGS`, "sh"}
	}
	return []string{"redis-server"}
}
