package deployed

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/mattn/go-shellwords"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// This file reads the units of systemd, and their files of variables. See systemd.service(5) and systemd.exec(5).

var serviceSection = regexp.MustCompile(`(?m)^\s*\[Service\]`)

func isUnit(f conffile.File) bool { return serviceSection.MatchString(f.Text) }

// assignment matches a line of a file of variables.
var assignment = regexp.MustCompile(`^(?:export\s+)?([A-Z_][A-Z\d_]*)\s*=\s*(.*)$`)

// HasVariables reports whether a file begins with a variable, as in ETCD_NAME=a.
func HasVariables(f conffile.File) bool {
	for l := range f.Lines("#;", true) {
		return assignment.MatchString(l.Text)
	}
	return false
}

// WithVariables returns the Start with the variables of a file that systemd or Docker reads. Unlike a shell, these
// expand nothing, and need no quotes around spaces.
func (s Start) WithVariables(f conffile.File) (Start, error) {
	s = s.clone()
	s.sources = append(slices.Clip(s.sources), f)
	for l := range f.Lines("#;", true) {
		parts := assignment.FindStringSubmatch(l.Text)
		switch {
		case parts == nil && strings.Contains(l.Text, "="), strings.HasPrefix(l.Text, "["): // no server reads it
		case parts == nil:
			return s, fmt.Errorf("%s: expected a variable, such as NAME=value", l.Place())
		case strings.IndexAny(parts[2], `"'`) != 0:
			s.Env[parts[1]] = parts[2]
		default:
			words, err := wordsOf(parts[2], l)
			if err != nil {
				return s, err
			}
			s.Env[parts[1]] = append(words, "")[0]
		}
	}
	return s, nil
}

// wordsOf splits a text at the spaces outside of quotes.
func wordsOf(text string, at conffile.Line) ([]string, error) {
	words, err := shellwords.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: a quote is not closed", at.Place())
	}
	return words, nil
}

// readUnit returns the Start of a unit. The files after the first are its drop-ins.
func (n *Node) readUnit(files []conffile.File) (s Start, err error) {
	s = Start{UnitType: "simple", node: n.Number, sources: files}.clone()
	name := strings.TrimSuffix(files[0].Name, ".service")
	specifiers := strings.NewReplacer("%%", "%", "%H", s.hostname(), "%l", s.hostname(), "%m", s.hostname(), "%p", name, "%N", name)
	var command string
	var variableFiles conffile.Lines
	for _, f := range files {
		for l := range f.Lines("#;", true) {
			key, value, isSetting := strings.Cut(l.Text, "=")
			switch l.Value = specifiers.Replace(strings.TrimSpace(value)); strings.TrimSpace(key) {
			case "ExecStart":
				s.At, command = conffile.Line{Path: l.Path, Node: l.Node, Number: l.Number}, strings.TrimLeft(l.Value, "-+!:")
				if strings.Contains(strings.ToLower(command), "%i") {
					n.input.differs(conffile.Value, l, "faultline does not know the name of this unit's instance.", "Put the name in the place of %i.")
				}
			case "Type":
				s.UnitType = l.Value
			case "WorkingDirectory":
				s.Dir = strings.TrimPrefix(l.Value, "-")
			case "EnvironmentFile":
				variableFiles = append(variableFiles, l)
			case "Environment":
				words, err := wordsOf(l.Value, l)
				if err != nil {
					return s, err
				}
				for _, word := range words {
					variable, value, _ := strings.Cut(word, "=")
					s.Env[variable] = value
				}
			default:
				if key = strings.TrimSpace(key); isSetting && !harmlessInUnit.MatchString(key) {
					n.input.ignores(l, key)
				}
			}
		}
	}
	for _, l := range variableFiles { // they win over Environment, wherever they stand
		f, err := n.Refer(s, strings.TrimPrefix(l.Value, "-"), l, HasVariables)
		if err == nil {
			s, err = s.WithVariables(f)
		}
		if err != nil {
			return s, err
		}
	}
	if command == "" {
		s.At = conffile.Line{Path: files[0].Path, Node: files[0].Node, Number: 1}
		return s, nil
	}
	words, err := wordsOf(command, s.At)
	if err != nil {
		return s, err
	}
	s.Args = s.expanded(words)
	return s, n.followCommand(&s)
}

var (
	wholeVariable = regexp.MustCompile(`^\$(\w+)$`)
	innerVariable = regexp.MustCompile(`\$\$|\$\{\w+\}`)
)

// expanded replaces the variables in a command. Only one that is a whole word without braces is split at its spaces.
func (s Start) expanded(words []string) (all []string) {
	for _, word := range words {
		if match := wholeVariable.FindStringSubmatch(word); match != nil {
			all = append(all, strings.Fields(s.Env[match[1]])...)
			continue
		}
		all = append(all, innerVariable.ReplaceAllStringFunc(word, func(variable string) string {
			if variable == "$$" {
				return "$"
			}
			return s.Env[strings.Trim(variable, "${}")]
		}))
	}
	return all
}

// followCommand follows the command of a unit, which may be a script among the user's files.
func (n *Node) followCommand(s *Start) error {
	for _, word := range s.Args {
		i := slices.IndexFunc(n.loose, func(f conffile.File) bool { return f.Name == path.Base(word) && strings.HasPrefix(f.Text, "#!") })
		if i >= 0 {
			s.Files[s.Abs(word)] = n.take(i)
		}
	}
	before := s.clone()
	if err := follow(s, n.input.kind.Programs); err != nil {
		return fmt.Errorf("%s: %w; pass the script with --config too, or only the files that the server reads", s.At.Place(), err)
	}
	if s.Program == "" {
		return fmt.Errorf("%s: this command does not start %s", s.At.Place(), n.input.kind.Name)
	}
	n.input.noteRestarts([]Start{*s}, func(data appearance) ([]Start, error) {
		later := before.clone()
		later.Files, later.dataSeem = maps.Clone(s.Files), data
		err := follow(&later, n.input.kind.Programs)
		return []Start{later}, err
	})
	return nil
}

// Run returns the Start that a script leads to.
func (n *Node) Run(s Start, script conffile.File) (Start, error) {
	s = s.clone()
	s.At = conffile.Line{Path: script.Path, Node: script.Node, Number: 1}
	s.Args, s.Files["/start.sh"] = []string{"/start.sh"}, script
	return s, n.followCommand(&s)
}
