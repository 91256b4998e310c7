// Command lock is a client program with a correct lock for each of three stores. Its first argument names the
// store. A second one, such as "drop:watch", breaks the lock at one place.
package main

import (
	"os"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

func main() {
	locks := map[string]func() faultline.Lock{"zookeeper": onZooKeeper, "etcd": onEtcd, "redis": onRedis}
	lock := locks[os.Args[1]]()
	lock.Renews = true
	lock.Serve()
}

// Each check and each request of a lock passes one of the functions below. The test finds them in the source.

func mutated(how, name string) bool { return os.Args[len(os.Args)-1] == how+":"+name }

// check returns a condition. Without the check, the code always takes one of the two branches.
func check(name string, condition bool) bool {
	return mutated("always", name) || condition && !mutated("never", name)
}

// request sends a request, and returns its error.
func request(name string, send func() error) error {
	if mutated("drop", name) {
		return nil
	}
	if err := send(); !mutated("ignore", name) {
		return err
	}
	return nil
}

// inOrder performs two steps with requests, and ends at the first error.
func inOrder(name string, first, second func() error) error {
	if mutated("swap", name) {
		first, second = second, first
	}
	if err := first(); err != nil {
		return err
	}
	return second()
}
