package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// meanings is a flag that takes NAME=MEANING, several times or separated by commas. A name can be the
// text of an error, so it may contain commas, or else equals signs.
type meanings struct {
	of *map[string]string
	// keepsCase is set for the names of operations, which a user's model gets as they are.
	keepsCase bool
}

func (meanings) String() string { return "" }

func (meanings) Type() string { return "NAME=MEANING" }

func (m meanings) Set(text string) error {
	if *m.of == nil {
		*m.of = map[string]string{}
	}
	pair := ""
	for part := range strings.SplitSeq(text, ",") {
		pair += part
		at := strings.LastIndex(pair, "=")
		if at < 0 {
			pair += ","
			continue
		}
		name, meaning := strings.TrimSpace(pair[:at]), strings.TrimSpace(pair[at+1:])
		if !m.keepsCase {
			meaning = strings.ToLower(meaning)
		}
		if name == "" || meaning == "" {
			break
		}
		if other, found := (*m.of)[name]; found && !strings.EqualFold(other, meaning) {
			return fmt.Errorf("%s cannot mean both %s and %s", name, other, meaning)
		}
		(*m.of)[name], pair = meaning, ""
	}
	if pair != "" {
		return errors.New("expected NAME=MEANING; if the name has a space, put both in quotes")
	}
	return nil
}

// Append, Replace and GetSlice implement pflag.SliceValue, which lets the flag occur several times.
func (m meanings) Append(text string) error { return m.Set(text) }

func (m meanings) Replace(pairs []string) error {
	clear(*m.of)
	if len(pairs) == 0 {
		return nil
	}
	return m.Set(strings.Join(pairs, ","))
}

func (m meanings) GetSlice() (pairs []string) {
	for name, meaning := range *m.of {
		pairs = append(pairs, name+"="+meaning)
	}
	slices.Sort(pairs)
	return pairs
}

// addNames adds the flags that say what the names and words in a history mean.
func (f *checkFlags) addNames(c *cobra.Command) {
	c.Flags().Var(meanings{of: &f.names.Fields}, "field", "what a field means: client, type, op, key, value, input, "+
		"output, expected, new, time, start, end, id, status, error, ok, found, applied, failed, unknown, version, "+
		"if-version, token, owner or ignore")
	c.Flags().Var(meanings{of: &f.names.Operations, keepsCase: true}, "op", "the operation for which a name or code stands, as in 0=get,1=put")
	c.Flags().Var(meanings{of: &f.names.Outcomes}, "outcome", "what a type, status or error means: "+
		"ok|fail|info|absent|invoke|return; OPERATION:WORD also matches replies, and WORD* all that begin so")
	c.Flags().Var(meanings{of: &f.replies}, "reply", "what the updates with a name return: previous|new|changed|token|ignore")
}
