package job

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/health/logs"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// WithoutSecrets returns a test whose options and client command have stand-ins. Resolve does that too, so only
// code that stores or prints a test without a job needs it.
func WithoutSecrets(parts spec.Parts, t spec.Test) spec.Test {
	t = spec.WithHiddenClient(t, &secrets.Set{})
	if clients.IsSystemFile(t.System) {
		t = spec.WithMarkedOptions(t, new(secrets.Set).Option)
	}
	config := t.Options[options.Config]
	if spec.HiddenConfig(config, nil) == config {
		return t
	}
	calm := spec.Test{System: t.System, On: t.On, Config: t.Config, Nodes: t.Nodes, Nemesis: "none"}
	j, err := Resolve(parts, calm)
	if err != nil { // the test itself reports it
		return spec.Hidden(t, &secrets.Set{})
	}
	_, t = j.withoutSecrets(t)
	return t
}

// withoutSecrets hides the secrets of a test, and returns the subject whose system knows them.
func (s subject) withoutSecrets(t spec.Test) (subject, spec.Test) {
	s, t = s.withHiddenConfig(t)
	hidden := s.system.File.Secrets.Clone()
	before := hidden.Len()
	t = spec.WithHiddenClient(t, hidden)
	hidden.Marked(s.system.File.Source) // the logs and the commands of the nodes can repeat its values
	s, t = s.withHiddenOptions(t, hidden)
	if hidden.Len() > before {
		s.system.File.Secrets = hidden
	}
	return s, t
}

// withHiddenOptions hides the secrets in those options of a system file that take any text. No other option takes one.
func (s subject) withHiddenOptions(t spec.Test, hidden *secrets.Set) (subject, spec.Test) {
	takesText := map[string]bool{}
	s.system.Options = slices.Clone(s.system.Options)
	for i, o := range s.system.Options {
		if s.system.File.Path != "" && o.Kind == options.String && o.Values == nil && o.Name != options.Config {
			takesText[o.Name], s.system.Options[i].Default = true, hidden.Option(o.Name, o.Default)
		}
	}
	return s, spec.WithMarkedOptions(t, func(name, value string) string {
		if takesText[name] {
			return hidden.Option(name, value)
		}
		return value
	})
}

func (s subject) withHiddenConfig(t spec.Test) (subject, spec.Test) {
	config := t.Options[options.Config]
	isFilesOwn := s.system.File.Path != "" && (s.system.Startup.Compose == nil || s.system.Startup.Compose.Amend == nil) && spec.HasOption(s.system.Options, options.Config)
	if config == "" || isFilesOwn {
		return s, t
	}
	hidden := s.system.File.Secrets.Clone()
	if t = spec.Hidden(t, hidden); secrets.StandIns(t.Options[options.Config]) != nil {
		s.system.File.Secrets = hidden
	}
	return s, t
}

// login matches the stand-ins of the passwords and accounts with which servers log in to each other.
var login = regexp.MustCompile(`(?i)pass|auth\b|user`)

// checkStandIns returns an error if a program would get a stand-in, as in a command that a result has printed. Without
// files, the stand-in of a password works as well as the password, since equal ones stay equal.
func (s subject) checkStandIns(t spec.Test) error {
	if standIns := secrets.StandIns(spec.RealClient(t)); standIns != nil {
		return fmt.Errorf("--client: %s stands for a value that faultline does not store; write the real value in its place", standIns[0])
	}
	hasFiles := t.Config != "" || s.system.Startup.Compose != nil
	for name, value := range spec.Revealed(t, s.system.File.Secrets).Options {
		for _, standIn := range secrets.StandIns(value) {
			if hasFiles || name != options.Config || !login.MatchString(standIn) {
				return fmt.Errorf("--opt %s: %s stands for a value that faultline does not store; write the real value in its place", name, standIn)
			}
		}
	}
	return nil
}

// checkRecordedPassword returns an error if a replay would give the servers a password that does not fit their files.
func checkRecordedPassword(t spec.Test, recorded rundir.Test) error {
	isUnchanged := t.Options[options.Config] == recorded.Options[options.Config]
	if recorded.PasswordStandIn != "" && t.Config != "" && isUnchanged {
		return fmt.Errorf("--opt config: %s stands for a password; write the real one in its place", recorded.PasswordStandIn)
	}
	return nil
}

// HideInArguments returns a command line with stand-ins in its options and its client command.
func (j Job) HideInArguments(args []string) []string {
	args = slices.Clone(args)
	values := spec.Revealed(j.test, j.system.File.Secrets).Options
	for i, arg := range args {
		args[i] = strings.Replace(arg, spec.RealClient(j.test), j.test.Client, 1)
		for name, value := range values {
			args[i] = strings.Replace(args[i], name+"="+value, name+"="+j.test.Options[name], 1)
		}
		if flag, config, found := strings.Cut(arg, options.Config+"="); found && (flag == "" || flag == "--opt=") {
			args[i] = flag + options.Config + "=" + spec.HiddenConfig(config, j.system.File.Secrets)
		}
	}
	return args
}

// realOptions returns the options of the system as its servers get them.
func (s setting) realOptions() options.Values {
	return spec.Revealed(spec.WithSecretsOf(spec.Test{Options: s.sysOpts}, s.test), s.system.File.Secrets).Options
}

// secretsFor returns the secrets of a setup's system. They leave in logs and errors what faultline must read there.
func (j Job) secretsFor(setup clients.Setup) *secrets.Set {
	system := setup.System
	if system.File.Secrets == nil {
		return nil
	}
	hidden := system.File.Secrets.Clone()
	hidden.Keep(slices.Concat(setup.Nodes, []string{system.Logs.Failure, system.Logs.Harmless})...)
	for _, pattern := range logs.Patterns() {
		hidden.Keep(pattern.Regexp.String())
	}
	for _, risk := range system.Guide.Risks {
		hidden.Keep(risk.Quote)
	}
	for _, step := range j.plan.Steps {
		if step.When != nil {
			hidden.Keep(step.When.Log)
		}
	}
	if system.Logs.Paths != nil {
		for _, path := range system.Logs.Paths(setup) {
			hidden.Keep(path.Log)
		}
	}
	if system.Logs.Roles != nil {
		for _, role := range system.Logs.Roles(setup) {
			hidden.Keep(role.Log)
		}
	}
	return hidden
}
