package zookeeper

import (
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/clients/internal/tuning"
	"github.com/faultline-dev/faultline/options"
)

// tunings returns the settings that decide how often rare code runs.
func tunings() tuning.Table {
	// Watches, sessions and metadata must survive a restart from a snapshot, so their workloads need many.
	streams := func(value string) map[string]string {
		return map[string]string{"watch": value, "session": value, "election": value, "api": value}
	}
	return tuning.Table{Separator: "=", Lines: "more lines of zoo.cfg, such as forceSync=no", Settings: append([]tuning.Setting{
		{
			Key: "snapCount", Usual: "100000",
			Option: options.Option{
				Name: "snap-count", Min: "2", Max: "1000000", Vary: []string{"10", "1000"}, For: streams("200"),
				Doc: "transactions between two snapshots, at most",
			},
		},
		{
			Key: "commitLogCount", Usual: "500",
			Option: options.Option{
				Name: "commit-log", Min: "500", Max: "1000000", Vary: []string{"500", "2000"}, Since: "3.6",
				Doc: "transactions that the leader keeps in memory for a follower that is behind",
			},
		},
		{
			Key: "snapshotSizeFactor", Usual: "0.33",
			Option: options.Option{
				Name: "log-sync-share", Kind: options.Float, Min: "-1", Max: "1000", Vary: []string{"0.01", "100"},
				Doc: "share of a snapshot's size up to which a follower gets the log on disk instead; -1 means never",
			},
		},
		{
			Key: "preAllocSize", Usual: "65536",
			Option: options.Option{
				Name: "prealloc", Min: "8", Max: "1048576", Vary: []string{"8", "1024"},
				Doc: "KiB by which a transaction log grows",
			},
		},
		{
			Key: "txnLogSizeLimitInKb", Usual: "no limit",
			Option: options.Option{
				Name: "log-size", Min: "8", Max: "1048576", Vary: []string{"16", "2048"}, Since: "3.6",
				Doc: "KiB after which a new transaction log begins",
			},
		},
		{
			Key: "maxBatchSize", Usual: "1000",
			Option: options.Option{
				Name: "sync-batch", Min: "1", Max: "100000", Vary: []string{"1", "20"}, Since: "3.6",
				Doc: "transactions that a server syncs together, at most",
			},
		},
		{
			Key: "flushDelay", Usual: "0", Unit: time.Millisecond,
			Option: options.Option{
				Name: "sync-delay", Kind: options.Duration, Min: "0s", Max: "1s", Vary: []string{"1ms", "20ms"}, Since: "3.6",
				Doc: "time for which a server collects transactions before it syncs",
			},
		},
		{
			Key: "extendedTypesEnabled", Usual: "false",
			Option: options.Option{
				Name: "ttl-nodes", Kind: options.String, Values: []string{"true", "false"},
				For:   map[string]string{"api": "true", "cache": "true", "cache-aside": "true"},
				Doc:   "whether znodes may have a TTL",
				Fixed: "the workloads that create such znodes turn them on",
			},
		},
		{
			Key: "globalOutstandingLimit", Usual: "1000",
			Option: options.Option{
				Name: "outstanding", Min: "10", Max: "1000000", Vary: []string{"10", "100"},
				Doc: "requests in progress from which a server stops reading",
			},
		},
	}, waits()...)}
}

// waits returns the settings that rounds adjust.
func waits() []tuning.Setting {
	return []tuning.Setting{
		{
			Key: "syncLimit", Usual: "5",
			Option: options.Option{
				Name: "sync-limit", Kind: options.Int, Min: "2", Max: "1000", Rounds: "12", Dense: "8",
				Doc:   "ticks after which a leader and a silent follower give up on each other",
				Fixed: "it only has to fit the tick",
			},
		},
		{
			Key: "fastleader.maxNotificationInterval", Usual: "60000", Unit: time.Millisecond,
			Option: options.Option{
				Name: "vote-interval", Kind: options.Duration, Min: "10ms", Max: "1m", Rounds: "200ms", Since: "3.6",
				Doc:   "longest pause before a server without a leader sends its vote again",
				Fixed: "a longer pause only delays a server that returns",
			},
		},
	}
}

// ttlCheckProperty is a property of the JVM. Unlike the other settings, it cannot be set in zoo.cfg.
const ttlCheckProperty = "-Dznode.container.checkIntervalMs"

func ttlCheckOption() options.Option {
	// The shortest TTL of the workload cache. With ZooKeeper's default of a minute, nothing expires in most runs.
	const often = "100ms"
	return options.Option{
		Name: "ttl-check", Kind: options.Duration, Advanced: true, Min: "10ms", Max: "1h", Server: true,
		For:   map[string]string{"cache": often, "cache-aside": often},
		Doc:   "how often the leader looks for znodes whose TTL has passed (znode.container.checkIntervalMs)",
		Fixed: "with a longer interval, fewer values expire",
	}
}

// ttlCheck returns the value of ttlCheckProperty, or "" for the server's default.
func ttlCheck(o options.Values) string {
	if o["ttl-check"] == "" {
		return ""
	}
	return strconv.FormatInt(o.Duration("ttl-check").Milliseconds(), 10)
}
