package api

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"

	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/api/dataapi"
)

// drawsMax limits the draws for one sequence if the options rule out most requests.
const drawsMax = 100

func choiceOptions() []options.Option {
	const users = "users narrow a run with it"
	return []options.Option{
		{
			Name: "sequence", Kind: options.Int, Advanced: true, Default: "40", Min: "1", Max: "500", Vary: []string{"15", "100"},
			Doc: "number of requests that one operation sends to a new key space",
		},
		{
			Name: "requests", Kind: options.String, Fixed: users,
			Doc: "regular expression for the whole names of the requests to send, such as 'H.*|DEL'; all by default",
		},
		{
			Name: "skip", Kind: options.String, Fixed: users,
			Doc: "regular expression for the whole names of requests not to send",
		},
		{
			Name: "leave-out", Kind: options.Int, Advanced: true, Default: "0", Min: "0", Max: "90", Vary: []string{"25", "50"},
			Doc: "percentage of the kinds of requests that the run leaves out at random, so that one crash does not hide the rest",
		},
	}
}

// A choice says which requests a run sends.
type choice struct {
	length, leaveOut int
	only, skip       *regexp.Regexp // nil if the option is not set
}

func newChoice(o options.Values) (c choice, err error) {
	c = choice{length: o.Int("sequence"), leaveOut: o.Int("leave-out")}
	if c.only, err = pattern(o, "requests"); err != nil {
		return c, err
	}
	c.skip, err = pattern(o, "skip")
	return c, err
}

func pattern(o options.Values, name string) (*regexp.Regexp, error) {
	text := o.String(name)
	if text == "" {
		return nil, nil
	}
	if _, err := regexp.Compile(text); err != nil {
		return nil, fmt.Errorf("--opt %s=%s: %w", name, text, err)
	}
	return regexp.Compile("(?i)^(?:" + text + ")$")
}

// wanted reports whether the user's options allow a request.
func (c choice) wanted(name string) bool {
	return (c.only == nil || c.only.MatchString(name)) && (c.skip == nil || !c.skip.MatchString(name))
}

// draw returns the requests for a seed. The lowest byte of all seeds of a run is the same.
func (c choice) draw(api *dataapi.API, seed int64) (all []dataapi.Request) {
	rng := rand.New(rand.NewPCG(uint64(seed), 0))
	unwanted := func(r dataapi.Request) bool {
		return !c.wanted(r.Name) || c.leaveOut > 0 && dataapi.LeftOut(r.Name, c.leaveOut, byte(seed))
	}
	for i := 0; i < drawsMax && 2*len(all) < c.length; i++ {
		all = append(all, slices.DeleteFunc(api.Draw(rng, c.length), unwanted)...)
	}
	return all
}
