package zookeeper

import "github.com/faultline-dev/faultline/options"

// The pages of the vendor's documentation that reports link to.
const (
	// The addresses name a release, because the pages of 3.10 have other paths.
	manualPages     = "https://zookeeper.apache.org/doc/r3.9.3/"
	consistencyPage = manualPages + "zookeeperInternals.html#sc_consistency"
	unsafePage      = manualPages + "zookeeperAdmin.html#Unsafe+Options"
	membersPage     = manualPages + "zookeeperReconfig.html"
	restorePage     = manualPages + "zookeeperAdmin.html#sc_dataFileManagement"
	sessionsPage    = manualPages + "zookeeperProgrammers.html#ch_zkSessions"
)

// promiseSource implements clients.Guide.PromiseSource.
func promiseSource(string, options.Values) (url string, inferred bool) {
	return consistencyPage, false
}
