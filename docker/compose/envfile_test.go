package compose

import (
	"bytes"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/faultline-dev/faultline/clients"
)

const withEnvFile = "services: {db: {image: db, env_file: db.env}}"

func TestAMistakeInAnEnvFileDoesNotShowItsContent(t *testing.T) {
	for name, content := range map[string]string{
		"an unclosed quote":     `PASSWORD="hunter2`,
		"an unclosed variable":  "PASSWORD=a${hunter2",
		"a key without quotes":  "KEY=-----BEGIN KEY-----\nhunter2+/x y\n",
		"a variable's own text": "PASSWORD=${UNSET:?hunter2}",
	} {
		c := clients.Compose{Files: []string{write(t, withEnvFile, "db.env", content)}}
		_, err := Load(t.Context(), c, nil, 6379)
		if err == nil || strings.Contains(err.Error(), "hunter2") || !strings.Contains(err.Error(), "db.env") {
			t.Errorf("%s: %v", name, err)
		}
	}
	_, err := Load(t.Context(), clients.Compose{Files: []string{write(t, withEnvFile)}}, nil, 6379)
	if err == nil || !strings.Contains(err.Error(), "db.env not found") {
		t.Errorf("a missing file: %v", err)
	}
}

func TestADollarInAPasswordIsNotLogged(t *testing.T) {
	var log bytes.Buffer
	usual := logrus.StandardLogger().Out
	logrus.SetOutput(&log)
	defer logrus.SetOutput(usual)

	p := load(t, clients.Compose{}, withEnvFile, "db.env", "PASSWORD=ab$hunter2", ".env", "OTHER=cd$hunter3")
	wantNotes(t, p, "an env_file uses a variable that is not set", ".env uses a variable that is not set")
	if shown := log.String() + strings.Join(p.Notes, "\n"); strings.Contains(shown, "hunter") {
		t.Errorf("a part of a password is shown:\n%s", shown)
	}
}

func TestARawEnvFileKeepsItsValues(t *testing.T) {
	t.Setenv("FAULTLINE_TEST_TOKEN", "inherited")
	p := load(t, clients.Compose{}, "services: {db: {image: db, env_file: [{path: db.env, format: raw}]}}",
		"db.env", "\ufeff# comment\r\nPASSWORD=\"a$b\"\r\n\r\nFAULTLINE_TEST_TOKEN\r\nFAULTLINE_TEST_UNSET\r\n")
	same(t, "variables", p.Named("db").Env, map[string]string{"PASSWORD": `"a$b"`, "FAULTLINE_TEST_TOKEN": "inherited"})
}

func TestADollarInAComposeFileShowsNoPartOfAPassword(t *testing.T) {
	service := func(password string) string {
		return "services:\n  db:\n    image: db\n    command: redis-server --requirepass " + password
	}
	for _, password := range []string{"ab$hunter2", "$hunter2", "AB$HUNTER2", "ab${hunter2}"} {
		p := load(t, clients.Compose{}, service(password))
		wantNotes(t, p, "compose.yaml:4 uses a variable that is not set")
		if shown := strings.Join(p.Notes, "\n"); strings.Contains(strings.ToLower(shown), "hunter") {
			t.Errorf("a part of %s is shown:\n%s", password, shown)
		}
	}
	_, err := Load(t.Context(), clients.Compose{Files: []string{write(t, service("ab${hunter2"))}}, nil, 6379)
	if err == nil || strings.Contains(err.Error(), "hunter2") || !strings.Contains(err.Error(), "services.db.command") {
		t.Errorf("an unclosed variable: %v", err)
	}
}
