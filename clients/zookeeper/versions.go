package zookeeper

import (
	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// Values of the option "versions".
const (
	zxidVersions  = "zxid"
	znodeVersions = "znode"
)

func versionsOption() options.Option {
	return options.Option{
		Name: "versions", Kind: options.String, Advanced: true, Default: zxidVersions, Values: []string{zxidVersions, znodeVersions},
		Only: []string{"register"}, Hunt: []string{zxidVersions, znodeVersions},
		Doc: "which number in a reply is checked: the zxid of the change, or the znode's own version, on which a compare-and-set relies",
	}
}

// ordered implements clients.System.Promises.Ordered.
func ordered(workload string, o options.Values) history.Sequence {
	switch {
	case o.String("versions") != znodeVersions:
		return history.PerStore
	case workload == "register":
		return history.PerKey
	}
	return history.Unordered // other workloads may delete a znode, whose version then begins again
}

// numbering says which number of a znode goes into a reply. It is a value of the option "versions".
type numbering string

// of returns the version of a znode's data.
func (n numbering) of(stat *zk.Stat) int64 {
	if n == znodeVersions {
		return int64(stat.Version)
	}
	return stat.Mzxid
}
