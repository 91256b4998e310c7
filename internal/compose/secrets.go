package compose

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
)

// shortestSecret is the length below which a value is not searched in texts: it would match by chance.
const shortestSecret = 4

var (
	secretName = regexp.MustCompile(`(?i)pass|secret|token|key|credential|auth|cookie|salt|licen[sc]e|_pwd?($|_)`)
	// serverPassword matches a password of Redis or Sentinel in a file, a flag, or a script that writes the file.
	serverPassword = regexp.MustCompile(`(?i)\b(?:requirepass|masterauth|primaryauth|sentinel-pass|auth-pass[ \t]+\S+)[ \t]+['"]?([^\s'"$<][^\s'";]*)`)
	// serverPasswordName matches the variables in which the images of Redis, etcd and ZooKeeper take a password.
	serverPasswordName = regexp.MustCompile(`^(REDIS|VALKEY|ETCD|ZOO)_\w*PASSWORDS?$`)
	commentLine        = regexp.MustCompile(`(?m)^[ \t]*#.*`)
	// urlPassword matches the password in scheme://user:password@host.
	urlPassword = regexp.MustCompile(`://[^/:@\s]*:([^/@\s]+)@`)
	// plainValue matches the values of switches, such as AUTH_ENABLED.
	plainValue = regexp.MustCompile(`(?i)^(true|false|none|trust)$`)
)

// remember notes a value that came from outside the Compose files. Options are no secrets.
func (src *source) remember(name, value string) {
	if _, option := src.options[name]; option {
		return
	}
	src.variables[name] = value
	if secretName.MatchString(name) && !plainValue.MatchString(value) {
		src.hidden = append(src.hidden, value)
	}
	for _, match := range urlPassword.FindAllStringSubmatch(value, -1) {
		src.hidden = append(src.hidden, match[1])
	}
}

// serverPasswords returns the passwords that the Compose file itself, or a mounted file, gives to a known server.
// Sentinel logs its commands, and a server prints a line that it refuses.
func (s *Service) serverPasswords() (all []string) {
	texts := append(s.fileTexts(), strings.Join(slices.Concat(s.Entrypoint, s.Command), " "))
	for name, value := range s.Env {
		texts = append(texts, value) // such as REDIS_ARGS
		if serverPasswordName.MatchString(name) && !plainValue.MatchString(value) {
			all = append(all, value)
		}
	}
	for _, text := range texts {
		for _, match := range serverPassword.FindAllStringSubmatch(commentLine.ReplaceAllString(text, ""), -1) {
			all = append(all, match[1])
		}
	}
	return all
}

// environment sets the variables of a service.
func (src *source) environment(s *Service, in types.ServiceConfig) {
	s.Env = in.Environment.ToMapping()
	for _, name := range slices.Sorted(maps.Keys(s.Env)) {
		outer, exported := src.Environment[name]
		if src.own[in.Name][name] == nil || exported && outer == s.Env[name] {
			s.fromOutside = append(s.fromOutside, name)
			src.remember(name, s.Env[name])
		}
	}
	if in.Build != nil {
		for name, value := range in.Build.Args.ToMapping() {
			if src.Environment[name] == value {
				src.remember(name, value)
			}
		}
	}
}

// secrets returns the single lines of all secrets, since logs are read by lines. The longest comes
// first, so that removing one leaves no part of another.
func (src *source) secrets() (all []string) {
	for _, secret := range src.hidden {
		for line := range strings.Lines(secret) {
			if line = strings.TrimSpace(line); len(line) >= shortestSecret {
				all = append(all, line)
			}
		}
	}
	slices.SortFunc(all, longestFirst)
	return slices.Compact(all)
}

func longestFirst(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) }

// Shown returns the container of a service as reports may show it. In its command and variables,
// ${NAME} replaces each value that came from outside the Compose files, whatever its name.
func (p *Project) Shown(s *Service, c cluster.Container) cluster.Container {
	names := slices.SortedFunc(maps.Keys(p.variables), func(a, b string) int {
		return cmp.Or(longestFirst(p.variables[a], p.variables[b]), strings.Compare(a, b))
	})
	var pairs []string
	for _, name := range names {
		if value := p.variables[name]; len(value) >= shortestSecret && !plainValue.MatchString(value) {
			pairs = append(pairs, value, "${"+name+"}")
		}
	}
	replacer := strings.NewReplacer(pairs...)
	hide := func(text string) string { return clients.Without(p.Secrets, replacer.Replace(text)) }
	c.Entrypoint, c.Args, c.Env = slices.Clone(c.Entrypoint), slices.Clone(c.Args), maps.Clone(c.Env)
	for _, words := range [][]string{c.Entrypoint, c.Args} {
		for i := range words {
			words[i] = hide(words[i])
		}
	}
	for name, value := range c.Env {
		if c.Env[name] = hide(value); slices.Contains(s.fromOutside, name) {
			c.Env[name] = "${" + name + "}"
		}
	}
	return c
}
