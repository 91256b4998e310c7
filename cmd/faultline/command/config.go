package command

import (
	"errors"
	"strings"

	"github.com/spf13/pflag"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// configFlag names the flag with the operator's files.
const configFlag = "config"

// addConfigFlag adds --config, which joins its values with commas.
func addConfigFlag(flags *pflag.FlagSet, list *string) {
	flags.Var(fileList{list}, configFlag, spec.ConfigDoc)
}

// A fileList is the value of --config. It implements pflag.SliceValue, so that the flag may be repeated.
type fileList struct{ list *string }

func (f fileList) String() string { return *f.list }

func (fileList) Type() string { return "file" }

func (f fileList) Set(path string) error { return f.Append(path) }

func (f fileList) Append(path string) error {
	if path == "" {
		return errors.New("the value is empty; perhaps a shell variable is not set")
	}
	*f.list = strings.TrimPrefix(*f.list+","+path, ",")
	return nil
}

func (f fileList) Replace(paths []string) error {
	*f.list = strings.Join(paths, ",")
	return nil
}

func (f fileList) GetSlice() []string { return spec.Names(*f.list) }

// noteFiles says what has become of the lines of --config. The test reports the errors in the files.
func (env *Env) noteFiles(t faultline.Test) {
	if t.Config == "" {
		return
	}
	parts := spec.Parts{Systems: env.Systems, Workloads: env.Workloads, Faults: env.Faults, Environments: env.Environments}
	j, err := job.Resolve(parts, faultline.Test{System: t.System, Config: t.Config, Nodes: t.Nodes, Nemesis: "none"})
	if err != nil {
		return
	}
	system, _ := j.System()
	for _, sentence := range system.Config.Deployment.Differences.Sentences() {
		hang(env.Stderr, "", sentence, env.width())
	}
	env.warn(system.Config.Deployment.Alarms()...)
}
