package secrets_test

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/base/secrets"
)

func TestMarkedValuesGetStandIns(t *testing.T) {
	for text, want := range map[string]string{
		"python3 a.py --password tulip88 plain":              "python3 a.py --password [hidden:password] plain",
		"a --db-pass='tulip88 and more' -v":                  "a --db-pass=[hidden:db-pass] -v",
		"a redis://app:tulip88@db/0 redis://:tulip88@db":     "a redis://app:[hidden:password]@db/0 redis://:[hidden:password]@db",
		"a postgres://app:p@/tulip88@db/test":                "a postgres://app:[hidden:password]@db/test",
		"a root:tulip88@tcp(db)/test":                        "a root:[hidden:password]@tcp(db)/test",
		"a jdbc:mysql://db/test?password=tulip88":            "a jdbc:mysql://db/test?password=[hidden:password]",
		"PGPASSWORD=tulip88 ./client":                        "PGPASSWORD=[hidden:PGPASSWORD] ./client",
		"java -Dapi.token=tulip88 Main":                      "java -Dapi.token=[hidden:Dapi.token] Main",
		"sh -c 'redis-cli -a tulip88'":                       "sh -c 'redis-cli -a [hidden:password]'",
		"a -u app:tulip88 -p $tulip88x":                      "a -u app:[hidden:password-2] -p [hidden:password]",
		"a -H 'Authorization: Bearer tulip88x'":              "a -H 'Authorization: Bearer [hidden:Bearer]'",
		`a '{"secret":"tulip88", "n":1}'`:                    `a '{"secret":[hidden:secret], "n":1}'`,
		"client: {password: tulip88, user: app}":             "client: {password: [hidden:password], user: app}",
		"command: [server, --requirepass, tulip88]\nport: 1": "command: [server, --requirepass, [hidden:requirepass]]\nport: 1",
		"- --token\n- tulip88\n- -v":                         "- --token\n- [hidden:token]\n- -v",
	} {
		hidden := &secrets.Set{}
		if got := hidden.Marked(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := hidden.Hide("cannot use " + text); strings.Contains(got, "tulip88") {
			t.Errorf("an error keeps the secret: %q", got)
		}
		if again := new(secrets.Set).Marked(want); again != want {
			t.Errorf("%q changes again, to %q", want, again)
		}
	}
}

func TestUnmarkedWordsStay(t *testing.T) {
	for _, text := range []string{
		"python3 -BS lock.py get-then-del --key orders --seed 5", "a --password-file pw.txt --token-ttl 5s", "a --auth --verbose",
		"a --no-auth lock.py --fencing-token=true", "docker run -p 80:80 -a ./x redis://db:6379/0 app@sha256:12", "mvn exec:java@client",
		`a --password "$PW" --token $(cat token) redis://app:${PW}@db`, "password-env: PW\npassword:\n  default: x",
		`command: [a, "--password={{.Options.password}}"]`, "options: {token: {default: x}}",
	} {
		if got := new(secrets.Set).Marked(text); got != text {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

func TestAMarkedVariableIsHiddenInLogs(t *testing.T) {
	t.Setenv("PW", "tulip88")
	hidden := &secrets.Set{}
	hidden.Marked(`a --password "$PW"`)
	if got := hidden.Hide("wrong: tulip88"); got != "wrong: [hidden:password]" {
		t.Errorf("got %q", got)
	}
}

// Journals of earlier releases have this digest of their variables.
func TestTheSlowDigestIsThatOfAStoredPassword(t *testing.T) {
	if got := secrets.SlowDigest("tulip77", "salt"); got != "f2d3147a1d0b1676e1f6ef94" {
		t.Errorf("got %s", got)
	}
}
