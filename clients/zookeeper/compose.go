package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/anyserver"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/options"
)

var (
	zookeeperProgram = regexp.MustCompile(`(^|[/-])zookeeper[:@ ]|zkServer\.sh`)
	// These match a line of zoo.cfg, a property of the JVM, and the variables of Bitnami's and Confluent's images.
	portSetting      = regexp.MustCompile(`\b(?:clientPort|ZOO_PORT_NUMBER|ZOOKEEPER_CLIENT_PORT)\s*=\s*(\d+)`)
	forceSyncSetting = regexp.MustCompile(`\b(?:forceSync|ZOOKEEPER_FORCE_SYNC)\s*=\s*(\w+)`)
)

// original implements clients.Protocol.Original.
func original(services []clients.Service) (_ clients.Original, recognized bool) {
	s := anyClient()
	s.Versions.Running, s.Config.Settings, s.State.Status, s.Startup.Formed = version, settingsOf(services), System().State.Status, notStandalone
	s.Promises.Consistency, s.Logs.Paths, s.Logs.Roles, s.Config.Deployment = promise, paths, roles, new(usualDeployment())
	s.Config.Deployment.EmptyDisk.Fault = "erase"
	s.Config.Deployment.Flaws = deployed.FlawsOf(services, kind(), deployOf, signs())
	found := clients.Original{System: anyserver.WithTmpfs(s, services, dataFolder), PortSetting: anyserver.OfServers(portSetting)}
	return found, anyserver.AllRun(services, zookeeperProgram)
}

// settingsOf returns serverSettings for some services. The official image does not allow mntr, so there only the service's
// own settings show forceSync=no. If they lack it, the image may still have it.
func settingsOf(services []clients.Service) func(context.Context, clients.Target) (options.Values, error) {
	described := clients.Compose{Services: services}
	return func(ctx context.Context, t clients.Target) (options.Values, error) {
		found, err := serverSettings(ctx, t)
		if errors.Is(err, errSyncsUntold) && anyserver.SettingOf(described.Of(t.Node.Name), forceSyncSetting) == "no" {
			found[forceSync], err = "no", nil
		}
		return found, err
	}
}

// notStandalone returns an error if a server knows no others. It would never join them.
func notStandalone(ctx context.Context, nodes []clients.Target) error {
	for _, t := range nodes {
		if mode, _ := srvrField(ctx, t.Cluster, t.Node, "Mode: "); mode == "standalone" {
			return fmt.Errorf("%w: %s runs standalone, so the servers do not form one cluster: no lines such as server.1=%[2]s:2888:3888 "+
				"and no ZOO_SERVERS name the others. Adding these to servers that hold data can lose the data", clients.ErrMisconfigured, t.Node.Name)
		}
	}
	return nil
}

var dataDir = regexp.MustCompile(`(?m)^dataLogDir=(.*?)(/version-2)?$`)

// dataFolder returns the folder of the transaction log. A server may refuse to tell it, but the official image has a
// variable for it.
func dataFolder(ctx context.Context, t clients.Target, s clients.Service) string {
	answer, _ := fourLetters(ctx, t.Cluster, t.Node, "conf")
	reported := ""
	if match := dataDir.FindStringSubmatch(answer); match != nil {
		reported = match[1]
	}
	return cmp.Or(reported, s.Env["ZOO_DATA_LOG_DIR"])
}
