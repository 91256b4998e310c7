package clients

import "testing"

func TestPasswordsOfTheEnvironmentAreSecret(t *testing.T) {
	t.Setenv("PGPASSWORD", "one")
	t.Setenv("MYSQL_PWD", "two")
	if got := Without(Access{}.Secrets(), "one or two"); got != "[removed] or [removed]" {
		t.Error(got)
	}
}

func TestQuotedPasswordsAreSecret(t *testing.T) {
	if got := Without(Access{Password: `a"b`}.Secrets(), `reply "a\"b"`); got != `reply "[removed]"` {
		t.Errorf("got %s", got)
	}
}
