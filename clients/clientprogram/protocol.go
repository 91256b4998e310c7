package clientprogram

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/lock/ownstore"
)

// Pipe is a connection to a client program. Both sides send lines of text.
type Pipe interface {
	// Send sends one line, which ends in a line break.
	Send(ctx context.Context, line []byte) error
	// Receive returns the next line. The returned bytes are valid until the next call of Receive.
	Receive(ctx context.Context) ([]byte, error)
	// Close ends the program. It may be called twice.
	Close() error
}

// hello is the first line that a client program gets.
type hello struct {
	Node    string            `json:"node"`
	Address string            `json:"address"` // address of the port to which clients connect
	Ports   map[string]string `json:"ports"`   // port → address
	Options map[string]string `json:"options"`
	Timeout float64           `json:"timeout"` // time limit of an operation in seconds
	// Nodes has the Ports of all nodes, and Addresses has their Address.
	Nodes     map[string]map[string]string `json:"nodes,omitempty"`
	Addresses []string                     `json:"addresses,omitempty"`
	// These three are explained at clients.Connection.
	URL       string   `json:"url,omitempty"`
	Sentinels []string `json:"sentinels,omitempty"`
	Master    string   `json:"master,omitempty"`
	Workload  string   `json:"workload,omitempty"`
	TTL       float64  `json:"ttl,omitempty"` // of the workload's leases or sessions, in seconds
	// Stores has the servers of a built-in system by their names, such as "redis" and "postgres".
	Stores map[string]store `json:"stores,omitempty"`
	// Probe is set if faultline only wants the first answer, and no node is running.
	Probe bool `json:"probe,omitempty"`
	// The fields below are set only for an existing cluster (clients.Existing).
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	TLS      bool   `json:"tls,omitempty"`
}

// greeting is the program's answer to hello.
type greeting struct {
	Operations []string `json:"operations"`
	Lock       string   `json:"lock"`      // what the locks guarantee
	Isolation  string   `json:"isolation"` // isolation level of the transactions
	Keep       bool     `json:"keep"`      // the program goes on after an unknown outcome
	Connects   bool     `json:"connects"`  // it prints another line when it has connected
	Renews     *bool    `json:"renews"`    // it renews leases in the background; nil if it does not say
	Waits      bool     `json:"waits"`     // its acquire can block
	Permits    int      `json:"permits"`   // how many may hold its lock at once
	Shared     bool     `json:"shared"`    // its lock can be taken for reading
	Reentrant  bool     `json:"reentrant"` // its holder may take the lock again
	Expiry     string   `json:"expiry"`    // what its cache guarantees
	TTLStep    float64  `json:"ttl_step"`  // its cache supports only multiples of these seconds
	Staleness  float64  `json:"staleness"` // seconds for which its cache may return a replaced value
	Library    string   `json:"library"`
	Stacks     bool     `json:"stacks"`  // it answers questions for its stack
	Cancels    bool     `json:"cancels"` // the caller of its operation can give up

	// Custom is set if the program brings its own workload. Operations does not matter then.
	Custom *declared.Declaration `json:"custom"`

	// These are explained at appdata.Declaration.
	Observers   []string `json:"observers"`
	Retried     []string `json:"retried"`
	Ordered     []string `json:"ordered"`
	Setup       bool     `json:"setup"`
	Invariant   bool     `json:"invariant"`
	Final       []string `json:"final"`
	AtLeastOnce []string `json:"at_least_once"`
	IgnoredData []string `json:"ignored_data"`
	Recovery    string   `json:"recovery"`
	Clock       string   `json:"clock"`
}

// question is a request to perform an operation.
type question struct {
	ID    int64  `json:"id"`
	F     string `json:"f"`
	Key   string `json:"key,omitempty"`
	Value any    `json:"value"`
	// Fixture is the result of the setup of a program with its own operations.
	Fixture json.RawMessage `json:"fixture,omitempty"`
	// Trace announces questions for the stack during this operation.
	Trace bool `json:"trace,omitempty"`
}

// answer is the program's answer to a question.
type answer struct {
	ID       int64           `json:"id"`
	Type     string          `json:"type"`
	Value    json.RawMessage `json:"value"`
	Observed json.RawMessage `json:"observed"`
	Error    string          `json:"error"`
	// Server is the name or address of the node that answered.
	Server        string `json:"server"`
	ServerVersion string `json:"server_version"`
}

// shown is the maximum number of bytes that an error quotes from a line.
const shown = 120

func excerpt(line []byte) string {
	if len(line) > shown {
		return fmt.Sprintf("%q…", line[:shown])
	}
	return fmt.Sprintf("%q", line)
}

// Connect performs the handshake with a client program and returns a Client that talks to it.
func Connect(ctx context.Context, p Pipe, node, address string) (*Client, error) {
	return connect(ctx, p, hello{Node: node, Address: address})
}

// connect sends the hello line and reads which operations the program supports. No operation has
// been sent yet, so all errors are marked with history.Definite.
func connect(ctx context.Context, p Pipe, h hello) (*Client, error) {
	g, err := greet(ctx, p, h)
	if err != nil {
		return nil, history.Definite(errors.Join(err, p.Close()))
	}
	return &Client{Caller: &session{pipe: p, keep: g.Keep, custom: g.Custom != nil}, greeting: g, data: &ownstore.Store{}}, nil
}

func greet(ctx context.Context, p Pipe, h hello) (greeting, error) {
	const expected = `expected {"operations": ["read", …]} as the answer to the first line, before the program connects to its node`
	var g greeting
	line, err := json.Marshal(h)
	if err == nil {
		err = p.Send(ctx, append(line, '\n'))
	}
	if err != nil {
		return g, fmt.Errorf("%w; %s", err, expected)
	}
	b, err := p.Receive(ctx)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return g, fmt.Errorf("the client program did not answer in time%s; %s; does it flush its output? "+
			"If it starts slowly, raise --opt client-start", misprintOf(p), expected)
	case err != nil:
		return g, fmt.Errorf("%w; %s", err, expected)
	case json.Unmarshal(b, &g) != nil || len(g.Operations) == 0 && g.Custom == nil:
		return g, fmt.Errorf("the client program printed %s; %s", excerpt(b), expected)
	}
	if g.Custom != nil {
		return g, g.checkCustom()
	}
	if g.declaresOwn() {
		return g, g.checkOwn()
	}
	known := AllOperations()
	for _, f := range g.Operations {
		if !slices.Contains(known, f) {
			return g, fmt.Errorf("the client program lists an operation that faultline does not know: %.80q; "+
				`expected one of %s, or "observers" or "custom" for a program's own operations`, f, strings.Join(known, ", "))
		}
	}
	return g, g.check()
}

// check returns an error if the fields of a greeting have unknown values, or contradict each other.
func (g greeting) check() error {
	const longestStep, stalest = 60, 3600
	locks, expiries := []string{exclusion, withinLease, fencedData}, []string{notLate, notEarly, exact, noPromise}
	switch has := func(f string) bool { return slices.Contains(g.Operations, f) }; {
	case g.Lock != "" && !slices.Contains(locks, g.Lock):
		return fmt.Errorf(`the client program's "lock" is %.80q; expected one of %s`, g.Lock, strings.Join(locks, ", "))
	case g.Expiry != "" && !slices.Contains(expiries, g.Expiry):
		return fmt.Errorf(`the client program's "expiry" is %.80q; expected one of %s`, g.Expiry, strings.Join(expiries, ", "))
	case g.Staleness < 0 || g.Staleness > stalest:
		return fmt.Errorf(`the client program's "staleness" is %v; expected 0 to %d seconds`, g.Staleness, stalest)
	case g.TTLStep < 0 || g.TTLStep > longestStep:
		return fmt.Errorf(`the client program's "ttl_step" is %v; expected 0 to %d seconds`, g.TTLStep, longestStep)
	case g.Permits < 0 || g.Permits > 1 && (g.Shared || g.Lock == fencedData):
		return fmt.Errorf(`the client program's "permits" is %d; expected a positive number, and neither "shared" nor %s`, g.Permits, fencedData)
	case has("acquire") && has("load") != has("store") && !has("read"):
		return errors.New("the client program lists only one of load and store; list both, or neither, so that faultline keeps the data")
	}
	return nil
}
