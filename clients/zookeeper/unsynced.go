package zookeeper

import (
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/symptoms"
	"github.com/faultline-dev/faultline/options"
)

// fromConfig implements clients.Guide.FromConfig.
func fromConfig(o options.Values) options.Values {
	value, _ := tunings().Configured(o, "forceSync")
	return options.Values{"forceSync": value}
}

// unsyncedRisks returns what a power cut can do to servers that do not sync their logs.
func unsyncedRisks() []clients.Risk {
	loss := clients.Risk{
		Options: "forceSync=no", Fault: "disk", Variants: clients.PowerCuts,
		URL: unsafePage, Inferred: true,
		Text: "With forceSync=no, a server acknowledges writes before they are on disk, so a power failure " +
			"loses them. ZooKeeper lists this setting as unsafe. Remove it.",
	}
	damage := loss
	loss.Anomalies, loss.Bound = symptoms.Rollback+" duplicated "+symptoms.WeakRollback, clients.Bound{RollsBack: true}
	damage.Anomalies, damage.Lasting = symptoms.ForgottenLog, true
	return []clients.Risk{loss, damage}
}
