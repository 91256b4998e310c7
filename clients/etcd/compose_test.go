package etcd

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/options"
)

func TestALeaseFitsTheElectionTimeoutOfAComposeFile(t *testing.T) {
	for want, service := range map[time.Duration]clients.Service{
		15 * time.Second: {Image: "etcd", Command: []string{"etcd", "--election-timeout", "10000"}},
		9 * time.Second:  {Image: "etcd", Env: map[string]string{"ETCD_ELECTION_TIMEOUT": "6000"}},
		2 * time.Second:  {Image: "etcd"},
	} {
		found, _ := original([]clients.Service{service})
		values, err := options.Resolve(found.Timers, nil)
		if got := new(Client).LockTTL(values, time.Second); err != nil || got != want {
			t.Errorf("%v: a lease of %v, %v; want %v", service, got, err, want)
		}
	}
}
