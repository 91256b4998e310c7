package clients

import "testing"

func TestPasswordsOfTheEnvironmentAreSecret(t *testing.T) {
	t.Setenv("PGPASSWORD", "one")
	t.Setenv("MYSQL_PWD", "two")
	if got := Without(Access{}.Secrets(), "one or two"); got != "[removed] or [removed]" {
		t.Error(got)
	}
}
