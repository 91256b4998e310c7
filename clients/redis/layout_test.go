package redis

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheRolesOfServersGiveTheirMode(t *testing.T) {
	primary, replica := standing{isPrimary: true}, standing{}
	for want, servers := range map[string][]standing{
		"mode:independent":         {primary, primary, primary},
		"mode:replicated":          {primary, replica, replica},
		"give their primary first": {replica, primary},
		"no other primary":         {primary, replica, primary},
		"with Sentinel":            {{isPrimary: true, redirects: true}, replica},
	} {
		if got := fmt.Sprint(layoutOf(servers)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
