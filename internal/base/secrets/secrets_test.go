package secrets_test

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/base/secrets"
)

func TestWhatIsKnownToBeNoSecretIsShown(t *testing.T) {
	for line := range strings.Lines(`appendonly yes
appendfsync everysec
save 3600 1 300 100 60 10000
save ""
maxmemory 1073741824
maxmemory-policy allkeys-lru
client-output-buffer-limit replica 256mb 64mb 60
rdb-key-save-delay 60000
lazyfree-lazy-eviction no
notify-keyspace-events Ex
bind 198.51.100.1 -::1
replicaof db-1.example 6379
dir "/srv/my-cache"
tls-key-file /etc/tls/redis.key
requirepass ""
rename-command FLUSHALL ""
user default on nopass sanitize-payload ~* &* +@all -flushall %R~app:*
sentinel monitor shop 198.51.100.1 6379 2
sentinel down-after-milliseconds shop 30000
sentinel resolve-hostnames yes
tickTime=2000
syncLimit = 5000
server.1=zk-1.example:2888:3888:observer;2181
4lw.commands.whitelist=srvr, mntr
dataLogDir=/srv/zk
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
metricsProvider.className=com.example.metrics.Provider
JVMFLAGS="-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty"
peer-transport-security: {cert-file: /etc/etcd/peer.pem, key-file: /etc/etcd/peer.key, trusted-ca-file: "", auto-tls: true}
SERVER_JVMFLAGS="-Xmx512m -Dzookeeper.forceSync=no -Djute.maxbuffer=4194304"
election-timeout: 5000
client-cert-auth: true
initial-cluster: a=http://198.51.100.1:2380,b=https://b.example:2380
    - --quota-backend-bytes=8589934592
[Service]
Environment="ETCD_NAME=infra0" "ETCD_HEARTBEAT_INTERVAL=1000"
ExecStart=/usr/bin/etcd --name infra0 --snapshot-count 10000 --unsafe-no-fsync
ALLOW_EMPTY_PASSWORD=yes
synchronous_commit=remote_apply
until redis-cli ping; do sleep 1; done; exec redis-server /etc/redis.conf --port 7000`) {
		if got := new(secrets.Set).File(line); got != line {
			t.Errorf("%q became %q", line, got)
		}
	}
}

func TestEqualValuesGetEqualStandIns(t *testing.T) {
	var s secrets.Set
	for _, c := range [][3]string{
		{"user", fmt.Sprintf("app on #%x ~*", sha256.Sum256([]byte("early"))), "[hidden:user] on #[hidden:password] ~*"},
		{"requirepass", `"pa\\ss"`, "[hidden:requirepass]"},
		{"masterauth", `'pa\ss'`, "[hidden:requirepass]"},
		{"masterauth", `"two words"`, "[hidden:masterauth]"},
		{"masterauth", "early", "[hidden:password]"},
		{"masterauth", "other", "[hidden:masterauth-2]"},
		{"masterauth", "[hidden:requirepass]", "[hidden:requirepass]"},
		{"sentinel auth-pass", `shop pa\ss`, "shop [hidden:requirepass]"},
		{"sentinel sentinel-pass", "other", "[hidden:masterauth-2]"},
		{"sentinel rename-command", "shop CONFIG other", "shop CONFIG [hidden:masterauth-2]"},
		{"user", fmt.Sprintf(`default '>two words' <early #%x`, sha256.Sum256([]byte(`pa\ss`))), "default >[hidden:masterauth] <[hidden:password] #[hidden:requirepass]"},
		{"-Dzookeeper.ssl.keyStore.password", "123456", "[hidden:Dzookeeper.ssl.keyStore.password]"},
		{"unheard-of", "84629173", "[hidden:unheard-of]"},
		{"appendfsync", "s3cr3t", "[hidden:appendfsync]"},
		{"dir", "/data # was hunter2", "/data [hidden:comment]"},
		{"ssl.keyStore.password", "my.own.Secret1", "[hidden:ssl.keyStore.password]"},
		{"serverCnxnFactory", "Zq7pLm2x", "[hidden:serverCnxnFactory]"},
		{"tls", `{auto-tls: true, key-pass: "b, cert-file: c", other-one: Xk4vB9wq}`, "{auto-tls: true, key-pass: [hidden:key-pass], other-one: [hidden:other-one]}"},
		{"auth-token", "{correct-horse: true}", "[hidden:auth-token]"},
		{"listen-client-urls", "http://bob:pw@host:2379", "[hidden:listen-client-urls]"},
	} {
		if got := s.Setting(c[0], c[1]); got != c[2] {
			t.Errorf("%s %s: got %s", c[0], c[1], got)
		}
	}
	if got := s.Reveal("masterauth [hidden:requirepass] [hidden:unknown]"); got != `masterauth "pa\\ss" [hidden:unknown]` {
		t.Errorf("the servers would get %s", got)
	}
}

func TestACommandKeepsItsProgramAndItsFlags(t *testing.T) {
	for _, c := range [][2]string{
		{
			"redis-server|--save|60 1|--requirepass|redis|--user|app|on|>pw|~*|+@all|--port|7000",
			"redis-server|--save|60 1|--requirepass|[hidden:requirepass]|--user|[hidden:user]|on|>[hidden:password]|~*|+@all|--port|7000",
		},
		{"redis-cli|-a|redis|ping", "redis-cli|-a|[hidden:word]|ping"},
		{"mysql|-phunter2|s3cr3t", "mysql|[hidden:word]|[hidden:word-2]"},
		{"redis-server|--sentinel|auth-pass|shop|a|b|--port|1", "redis-server|--sentinel|auth-pass|shop|[hidden:auth-pass]|--port|1"},
		{
			"sh|-c|echo \"sentinel auth-pass shop pw\" >> /etc/s.conf && TOKEN=abc redis-sentinel /etc/s.conf",
			"sh|-c|echo \"sentinel auth-pass shop [hidden:auth-pass]\" >> /etc/s.conf && TOKEN=[hidden:TOKEN] redis-sentinel /etc/s.conf",
		},
	} {
		if got := strings.Join(new(secrets.Set).Command(strings.Split(c[0], "|")), "|"); got != c[1] {
			t.Errorf("%s: got %s", c[0], got)
		}
	}
}

func TestHideFindsTheFormsInWhichServersRepeatAValue(t *testing.T) {
	const value = `Zq9"x\é <Kw7&Vv/Jx3k`
	var s secrets.Set
	s.Setting("requirepass", strconv.Quote(value))
	inJSON, _ := json.Marshal(value)
	for _, form := range []string{
		value, strconv.Quote(value), string(inJSON), url.QueryEscape(value), `Zq9\"x\\\xc3\xa9 <Kw7&Vv/Jx3k`, "Jx3k", `line\nJx3k`,
		fmt.Sprintf("#%x", sha256.Sum256([]byte(value))), strings.ToLower(value),
	} {
		got := s.Hide("got " + form + ".")
		if rest := strings.Trim(strings.Replace(got, "[hidden:requirepass]", "", 1), `got "#.line\`); rest != "" || s.Hide(got) != got {
			t.Errorf("%s became %s", form, got)
		}
	}
}

func TestCommonValuesAreHiddenOnlyAfterTheirNames(t *testing.T) {
	var s secrets.Set
	s.File("requirepass redis\nmasterauth 1\nROLE=chief\nLEVEL=FATAL\nuser default >ab\nPIN=4711\nWORD=elect")
	s.Keep(`became chief \(term`)
	const log = "1:M redis became chief (term 1) FATAL ab 147110 reelected"
	for text, want := range map[string]string{
		log:                          log,
		">>> 'requirepass redis x'":  ">>> 'requirepass [hidden:requirepass] x'",
		`{"masterauth":"1"} >ab`:     `{"masterauth":"[hidden:masterauth]"} >[hidden:password]`,
		"ROLE=chief, 4711 and elect": "ROLE=[hidden:ROLE], [hidden:PIN] and [hidden:WORD]",
	} {
		if got := s.Hide(text); got != want {
			t.Errorf("%s became %s", text, got)
		}
	}
}

func TestAFileKeepsItsLinesButNotItsComments(t *testing.T) {
	const file = "# old: hunter2\n\n####\nhz 10\nssl.keyStore.password=Ab1\\\n  Cd2 ef\nLoneW0rd\n"
	var s secrets.Set
	want := "# …\n\n####\nhz 10\nssl.keyStore.password=[hidden:ssl.keyStore.password]\\\n  [hidden:word] [hidden:word-2]\n[hidden:word-3]\n"
	if got := s.File(file); got != want {
		t.Errorf("got %q", got)
	}
	if got := s.Hide("cat: # old: hunter2"); got != "cat: # …" {
		t.Errorf("got %q", got)
	}
}

func TestPasswordsOfClientsAreRemovedEverywhere(t *testing.T) {
	var none *secrets.Set
	err := none.WithPasswords("", "a").Error(fmt.Errorf("bad: %w", io.EOF))
	if err.Error() != "b[removed]d: EOF" || !errors.Is(err, io.EOF) || none.Hide("bad") != "bad" {
		t.Error(err)
	}
}

// The simple twin of Hide splits a text at its spaces.
func TestHideEqualsAReplacementWordByWord(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	word := func() string { return "q" + strconv.FormatInt(random.Int64N(3000), 3) }
	for range 100 {
		var s secrets.Set
		standIns := map[string]string{}
		for range 200 {
			if value := word(); len(value) >= 4 && len(value) < 8 {
				standIns[value] = s.Secret("", value)
			}
		}
		var words, want []string
		for range 100 {
			words = append(words, word())
		}
		for _, w := range words {
			if standIns[w] != "" {
				w = standIns[w]
			}
			want = append(want, w)
		}
		if got := strings.Fields(s.Hide(strings.Join(words, " "))); !slices.Equal(got, want) {
			t.Fatalf("%q became %q", words, got)
		}
	}
}

func FuzzAnyTextCanBeRead(f *testing.F) {
	for _, text := range []string{`user "" '>' --sentinel`, "a=\"\n'", `--x "a b" 'c`, "sentinel auth-pass", "-a"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var s secrets.Set
		s.Command(strings.Split(text, "|"))
		s.Variable("REDIS_ARGS", text)
		if s.File(text + "\nrequirepass Zq9xKw7"); strings.Contains(s.Hide(" Zq9xKw7 "), "Zq9xKw7") {
			t.Errorf("the password after %q is shown", text)
		}
	})
}

func BenchmarkHide(b *testing.B) {
	log := strings.Repeat("1:M 01 Jan 2026 10:00:00.123 * Background saving started by pid 4711 for user-x\n", 1000)
	for _, users := range []int{1, 2000} {
		var s secrets.Set
		for i := range users {
			s.Setting("user", fmt.Sprintf("user-%d on >password-%d ~* +@all", i, i))
		}
		b.Run(fmt.Sprint(users, " users"), func(b *testing.B) {
			b.SetBytes(int64(len(log)))
			for b.Loop() {
				s.Hide(log)
			}
		})
	}
}

func TestASealedFileIsRestoredWithTheSameValues(t *testing.T) {
	const own = "# was hunter2\nrequirepass \"pa\\\\ss w0rd\"\n"
	rewritten := own + fmt.Sprintf("user default on #%x\n", sha256.Sum256([]byte(`pa\ss w0rd`)))
	var writer, reader secrets.Set
	writer.File(own)
	reader.File("masterauth other\n" + own)
	stored := writer.Seal(rewritten)
	if got, err := reader.Unseal(stored); got != rewritten || err != nil || strings.Count(stored, "[hidden:") != 3 {
		t.Errorf("%q became %q, %v", stored, got, err)
	}
	if _, err := new(secrets.Set).Unseal(stored); err == nil {
		t.Error("an empty set restores the file")
	}
}

func BenchmarkFile(b *testing.B) {
	var text strings.Builder
	for i := range 2000 {
		fmt.Fprintf(&text, "user user-%d on >password-%d ~app:* +@all -flushall\n", i, i)
	}
	b.SetBytes(int64(text.Len()))
	for b.Loop() {
		new(secrets.Set).File(text.String())
	}
}
