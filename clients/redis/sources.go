package redis

import "github.com/faultline-dev/faultline/options"

// The pages of the vendor's documentation that reports link to.
const (
	manualPages          = "https://redis.io/docs/latest/"
	managementPages      = manualPages + "operate/oss_and_stack/management/"
	sentinelPage         = managementPages + "sentinel/#consistency-under-partitions"
	sentinelCommandsPage = managementPages + "sentinel/#sentinel-commands"
	replicationPage      = managementPages + "replication/"
	emptyPrimaryPage     = replicationPage + "#safety-of-replication-when-master-has-persistence-turned-off"
	replicaLoginPage     = replicationPage + "#setting-a-replica-to-authenticate-to-a-master"
	evictionPage         = manualPages + "develop/reference/eviction/"
	appendOnlyPage       = managementPages + "persistence/#how-durable-is-the-append-only-file"
	snapshotsPage        = managementPages + "persistence/#snapshotting"
	restorePage          = managementPages + "persistence/#backing-up-redis-data"
	sentinelsPage        = managementPages + "sentinel/#adding-or-removing-sentinels"
	scalingPage          = managementPages + "scaling/"
	latencyPage          = managementPages + "optimization/latency/"
	slowSyncPage         = latencyPage + "#latency-due-to-aof-and-disk-io"
	clusterPage          = manualPages + "operate/oss_and_stack/reference/cluster-spec/"
	writeSafetyPage      = clusterPage + "#write-safety"
	migratePage          = manualPages + "commands/migrate/"
	locksPage            = manualPages + "develop/clients/patterns/distributed-locks/"
	fencingPage          = locksPage + "#disclaimer-about-consistency"
)

// promiseSource implements clients.Guide.PromiseSource.
func promiseSource(_ string, o options.Values) (url string, inferred bool) {
	switch o.String("mode") {
	case "sentinel": // only this page names a model
		return sentinelPage, false
	case "cluster":
		return writeSafetyPage, true
	case "independent":
		return locksPage, true
	}
	if o.String("reads") == replicaReads {
		return replicationPage, true
	}
	return latencyPage, true // it says that one thread serves all requests in turn
}
