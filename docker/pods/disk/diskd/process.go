package diskd

import (
	"os"
	"strings"

	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// ConfigOfProcess returns the configuration of `faultline agent disk`, from its arguments and its environment.
func ConfigOfProcess(address, mount string, command []string) Config {
	cfg := Config{Key: agent.TakeKey(), Address: address, Mount: mount, Command: command, User: os.Getenv(disk.UserEnv)}
	cfg.Record = os.Getenv(disk.RecordEnv) != ""
	if mount == disk.Several {
		cfg.Folders = strings.FieldsFunc(os.Getenv(disk.FoldersEnv), func(r rune) bool { return r == '\n' })
	}
	return cfg
}
