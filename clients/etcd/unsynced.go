package etcd

import (
	"cmp"
	"strconv"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/symptoms"
	"github.com/faultline-dev/faultline/options"
)

// fromConfig implements clients.Guide.FromConfig.
func fromConfig(o options.Values) options.Values {
	value, found := tunings().Configured(o, "--unsafe-no-fsync")
	on, _ := strconv.ParseBool(cmp.Or(value, "true")) // etcd refuses other values
	return options.Values{"unsafe-no-fsync": strconv.FormatBool(found && on)}
}

// unsyncedRisks returns what a power cut can do to servers that do not sync their logs.
func unsyncedRisks() []clients.Risk {
	loss := clients.Risk{
		Options: "unsafe-no-fsync=true", Fault: "disk", Variants: clients.PowerCuts,
		URL: unsafePage,
		Text: "With --unsafe-no-fsync, a power failure loses acknowledged writes, and can leave files from " +
			"which a member cannot start. etcd documents that this flag causes data loss. Remove it.",
	}
	damage := loss
	loss.Anomalies, loss.Bound = symptoms.Rollback+" duplicated "+symptoms.WeakRollback, clients.Bound{RollsBack: true}
	damage.Anomalies, damage.Lasting = symptoms.ForgottenLog+" no-recovery panic fatal", true
	return []clients.Risk{loss, damage}
}
