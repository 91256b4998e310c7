package relational

import (
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/options"
)

// Values of the option "upsert".
const (
	UpdateFirst = "update-first"
	InsertFirst = "insert-first"
	OnConflict  = "on-conflict"
	Merge       = "merge"
)

// Values of the option "row-lock".
const (
	ForUpdate      = "for-update"
	ForNoKeyUpdate = "for-no-key-update"
	ForShare       = "for-share"
	ForKeyShare    = "for-key-share"
	NoWait         = "nowait"
)

// Values of the option "commit".
const (
	Autocommit = "autocommit"
	Redo       = "rollback-to"
	Chain      = "chain"
	TwoPhase   = "two-phase"
	Pipelined  = "pipelined"
)

// Values of the option "index".
const (
	Primary   = "primary"
	Secondary = "secondary"
	Scan      = "scan"
)

// Usual is the default of the options "upsert", "row-lock" and "commit".
const Usual = "usual"

// Offer lists the forms that a server has, besides Usual.
type Offer struct{ Upserts, Locks, Commits []string }

// Options returns the options that choose among the forms. Hunts reach the forms that some
// servers lack only through mixed, which leaves them out there.
func (f Offer) Options() []options.Option {
	option := func(name string, values []string, doc string) options.Option {
		all := slices.Concat([]string{Usual}, values, []string{forms.Mixed})
		return options.Option{
			Name: name, Kind: options.String, Advanced: true, Default: Usual, Values: all,
			Hunt: Without(all, Usual, Merge, Chain, TwoPhase),
			Doc:  doc + "; mixed chooses for each operation",
		}
	}
	upsert := option("upsert", f.Upserts, "how a client writes a row that may not exist yet")
	upsert.Except = []string{"set", "set-full", "queue", "queue-total"}
	lock := option("row-lock", f.Locks, "how a transaction that writes locks the rows that it reads")
	lock.Only = []string{"register", "append", "rmw", "bank", "write-skew"}
	return []options.Option{upsert, lock, option("commit", f.Commits, "how a client commits")}
}

// IndexOption returns the option "index".
func IndexOption() options.Option {
	all := []string{Primary, Secondary, Scan}
	return options.Option{
		Name: "index", Kind: options.String, Advanced: true, Default: Primary, Values: all, Hunt: all[1:],
		Doc: "how clients look up registers and lists: by the primary key, by a secondary index, or with a scan",
	}
}

// Without returns a copy of values that lacks some of them.
func Without(values []string, lacking ...string) []string {
	return slices.DeleteFunc(slices.Clone(values), func(v string) bool { return slices.Contains(lacking, v) })
}

// Uses reports whether the option "commit" can choose a form.
func Uses(o options.Values, commit string) bool {
	return o.String("commit") == commit || o.String("commit") == forms.Mixed
}

// form is how one operation is written. An empty field means the usual way.
type form struct{ upsert, lock, commit string }

// JoinForms returns the value of history.Reply.Form for an operation with several forms.
func JoinForms(names ...string) string { return strings.Join(Without(names, ""), "+") }

// chooser chooses the forms of a client's operations.
type chooser struct {
	among Offer

	mu  sync.Mutex
	rng *rand.Rand
}

func newChooser(f Offer, o options.Values) *chooser {
	among := func(chosen string, offered []string) []string {
		switch chosen {
		case "", Usual:
			return []string{""}
		case forms.Mixed:
			return append([]string{""}, offered...)
		}
		return []string{chosen}
	}
	return &chooser{
		among: Offer{
			Upserts: among(o.String("upsert"), f.Upserts),
			Locks:   among(o.String("row-lock"), f.Locks),
			Commits: among(o.String("commit"), f.Commits),
		},
		rng: rand.New(rand.NewPCG(uint64(time.Now().UnixNano()), 0)),
	}
}

func (c *chooser) next() form {
	c.mu.Lock()
	defer c.mu.Unlock()
	pick := func(values []string) string { return values[c.rng.IntN(len(values))] }
	return form{pick(c.among.Upserts), pick(c.among.Locks), pick(c.among.Commits)}
}
