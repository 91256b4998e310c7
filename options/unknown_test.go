package options

import "testing"

func TestUnknown(t *testing.T) {
	known := []string{"etcd", "raft", "redis", "zookeeper"}
	for name, want := range map[string]string{
		"etdc":    `unknown system "etdc"; did you mean etcd? Expected one of etcd, raft, redis, zookeeper`,
		"rfat":    `unknown system "rfat"; did you mean raft? Expected one of etcd, raft, redis, zookeeper`,
		"rust":    `unknown system "rust"; expected one of etcd, raft, redis, zookeeper`,
		"Redis":   `unknown system "Redis"; did you mean redis? Expected one of etcd, raft, redis, zookeeper`,
		"zoo":     `unknown system "zoo"; did you mean zookeeper? Expected one of etcd, raft, redis, zookeeper`,
		"mongodb": `unknown system "mongodb"; expected one of etcd, raft, redis, zookeeper`,
		"":        `unknown system ""; expected one of etcd, raft, redis, zookeeper`,
	} {
		if got := Unknown("system", name, known).Error(); got != want {
			t.Errorf("%q: %s\nwant %s", name, got, want)
		}
	}
	if got := Unknown("option", "x", nil).Error(); got != `unknown option "x": no option is available` {
		t.Error(got)
	}
}
