package systemfile

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/internal/base/strictyaml"
	"github.com/faultline-dev/faultline/options"
)

// options reads the field "options". An option is its default, a list of values, or the long form.
func (r *reader) options(n *yaml.Node) error {
	return r.pairs(n, "options with their defaults, like mode: async", func(name string, v *yaml.Node) (err error) {
		o := options.Option{Name: name, Kind: options.String, Doc: "an option of " + string(r.File)}
		switch resolved := strictyaml.Resolve(v); {
		case resolved.Kind == yaml.SequenceNode:
			err = r.optionValues(&o, v)
		case resolved.Kind == yaml.MappingNode && !isBare(resolved):
			err = r.option(&o, v)
		default:
			o.Default, err = r.literal(v)
		}
		r.d.options = append(r.d.options, o)
		return err
	})
}

// isBare reports whether a mapping is really a placeholder without quotes.
func isBare(n *yaml.Node) bool { return len(n.Content) > 0 && n.Content[0].Kind == yaml.MappingNode }

// option reads the long form, such as {default: 5000, range: 10..5000}.
func (r *reader) option(o *options.Option, n *yaml.Node) error {
	var given, inRounds *yaml.Node
	fields := []string{"default", "values", "range", "rounds", "description"}
	err := r.Fields(n, "an option, like {default: 5000, range: 10..5000}", fields, func(key string, v *yaml.Node) (err error) {
		switch {
		case key == "default":
			given = v
		case key == "rounds":
			inRounds = v
		case key == "description":
			o.Doc, err = r.literal(v)
		case o.Vary != nil:
			err = r.Errorf(v, "set either values or range, not both")
		case key == "values":
			err = r.optionValues(o, v)
		default:
			err = r.optionRange(o, v)
		}
		return err
	})
	if err == nil && inRounds != nil {
		o.Rounds, err = r.optionValue(*o, inRounds)
	}
	switch {
	case err != nil || given == nil && o.Values != nil:
		return err
	case given == nil:
		return r.Errorf(n, "the field \"default\" is missing; give the value for runs that do not vary %s", o.Name)
	}
	o.Default, err = r.optionValue(*o, given)
	return err
}

// optionValue reads a value that an option can have.
func (r *reader) optionValue(o options.Option, n *yaml.Node) (value string, err error) {
	if value, err = r.literal(n); err != nil {
		return "", err
	}
	o.Default = value
	if _, err := options.Resolve([]options.Option{o}, map[string]string{o.Name: value}); err != nil {
		return "", r.Errorf(n, "%w", err)
	}
	return value, nil
}

// optionValues reads the values that an option can have. The first is its default.
func (r *reader) optionValues(o *options.Option, n *yaml.Node) error {
	items, err := r.List(n, "the option's values", maxItems)
	if err != nil {
		return err
	}
	for _, item := range items {
		value, err := r.literal(item)
		if err != nil {
			return err
		}
		if slices.Contains(o.Values, value) {
			return r.Errorf(item, "the value %.80q is listed twice", value)
		}
		o.Values = append(o.Values, value)
	}
	if len(o.Values) == 0 {
		return r.Errorf(n, "the list of values is empty; expected one like [sync, async]")
	}
	o.Default, o.Vary = o.Values[0], o.Values
	return nil
}

// optionRange reads the bounds between which hunts choose. Their form decides the option's kind.
func (r *reader) optionRange(o *options.Option, n *yaml.Node) error {
	text, _ := r.Text(n)
	from, to, _ := strings.Cut(text, "..")
	from, to = strings.TrimSpace(from), strings.TrimSpace(to)
	for _, kind := range []options.Kind{options.Int, options.Float, options.Duration} {
		least, isLeast := numberOf(kind, from)
		most, isMost := numberOf(kind, to)
		if isLeast && isMost && 0 <= least && least < most && most < 1<<62 {
			o.Kind, o.Vary = kind, []string{from, to}
			return nil
		}
	}
	return r.Errorf(n, "expected a range from 0 or more to a larger value, like 10..5000, 0.1..0.9 or 50ms..2s, found %s",
		strictyaml.Kind(n))
}

func numberOf(kind options.Kind, text string) (float64, bool) {
	switch kind {
	case options.Int:
		n, err := strconv.Atoi(text)
		return float64(n), err == nil
	case options.Duration:
		d, err := time.ParseDuration(text)
		return float64(d), err == nil
	default:
		f, err := strconv.ParseFloat(text, 64)
		return f, err == nil
	}
}
