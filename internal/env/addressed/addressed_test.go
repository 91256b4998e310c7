package addressed

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

var twoPorts = clients.System{Ports: []cluster.Port{{Name: "sql", Number: 5432}, {Name: "peer", Number: 1, Peer: true}, {Name: "admin", Number: 8008}}}

func TestAddresses(t *testing.T) {
	for given, want := range map[string]string{
		"10.0.0.1":                    "n1=10.0.0.1:5432,10.0.0.1:8008",
		"a=db1:1000, b=db2:1001/1002": "a=db1:1000,db1:8008 b=db2:1001,db2:1002",
		"[::1]:7000,[::2]":            "n1=[::1]:7000,[::1]:8008 n2=[::2]:5432,[::2]:8008",
		"x:0":                         "expected addresses like",
		"a=x:1,a=y:1":                 "used twice",
		"a=x:1/2/3":                   "too many",
		"me:secret@db:1":              "must not contain a user or password",
		"clients=x:1":                 "cannot be the name of a node",
		":7000":                       "expected addresses like",
	} {
		c, err := New(clients.Setup{System: twoPorts, Addresses: given})
		var got []string
		if err != nil {
			got = append(got, err.Error())
		} else {
			for _, n := range c.Nodes() {
				got = append(got, n.Name+"="+n.Ports["sql"]+","+n.Ports["admin"])
			}
		}
		if text := strings.Join(got, " "); !strings.Contains(text, want) || err == nil && text != want || strings.Contains(text, "secret") {
			t.Errorf("%s: got %s, want %s", given, text, want)
		}
	}
}

func TestAccess(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("from a file\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("DB_PASSWORD", "from the environment")
	for _, c := range []struct {
		given     options.Values
		want, err string
	}{
		{options.Values{"password-env": "DB_PASSWORD"}, "from the environment", ""},
		{options.Values{"password-file": file}, "from a file", ""},
		{options.Values{"password-env": "DB_PASSWORD_2"}, "", "not set"},
		{options.Values{"password-env": "DB_PASSWORD", "password-file": file}, "", "mutually exclusive"},
		{options.Values{"tls-ca": file}, "from a file", "no certificate"},
		{options.Values{"tls-cert": file}, "", "must be used together"},
	} {
		a, err := Access(c.given)
		if err == nil != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) || err == nil && a.Password != c.want {
			t.Errorf("%v: got %q, %v; want %q, %q", c.given, a.Password, err, c.want, c.err)
		}
	}
}
