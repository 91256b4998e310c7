package zookeeper

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/secrets"
)

func TestAPurgeIntervalCanHaveAUnit(t *testing.T) {
	for interval, isOff := range map[string]bool{"1": false, "30m": false, "2H": false, "0": true, "0m": true} {
		text := "tickTime=2000\ndataDir=/data\nclientPort=2181\nautopurge.purgeInterval=" + interval + "\n"
		file := conffile.File{Path: "zoo.cfg", Name: "zoo.cfg", Text: text}
		s, err := deploy(conffile.Request{Files: []conffile.File{file}, Secrets: &secrets.Set{}})
		if err != nil {
			t.Fatal(err)
		}
		if warnings := strings.Join(s.Config.Deployment.Warnings, "\n"); strings.Contains(warnings, "turns purging off") != isOff {
			t.Errorf("%s gives the warnings:\n%s", interval, warnings)
		}
	}
}
