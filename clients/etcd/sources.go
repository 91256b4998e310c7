package etcd

import "github.com/faultline-dev/faultline/options"

// The pages of the vendor's documentation that reports link to.
const (
	guaranteesPage = "https://etcd.io/docs/v3.6/learning/api_guarantees/"
	unsafePage     = "https://etcd.io/docs/v3.6/op-guide/configuration/#unsafe-features"
	flagsPage      = "https://etcd.io/docs/v3.6/op-guide/configuration/"
	membersPage    = "https://etcd.io/docs/v3.6/op-guide/runtime-configuration/"
	restorePage    = "https://etcd.io/docs/v3.6/op-guide/recovery/"
	locksPage      = "https://etcd.io/docs/v3.6/learning/why/#notes-on-the-usage-of-lock-and-lease"
)

// promiseSource implements clients.Guide.PromiseSource.
func promiseSource(_ string, o options.Values) (url string, inferred bool) {
	return guaranteesPage, o.String("reads") != linearizable
}
