package wire

import (
	"cmp"
	"errors"
	"slices"
	"strings"
)

// redis follows a connection to Redis or Sentinel, which answer commands in order.
type redis struct {
	requests int64
	waiting  []command
	multi    *transaction // nil outside of MULTI
	// watched has the keys on which the next transaction depends.
	watched []string
	// In RESP2 pushes look like replies, so one must know whether there are subscriptions.
	// The server counts those of shard channels separately.
	subscribed, shardSubscribed bool
	// confirmations is how many are still to come for a command that named several channels.
	confirmations int
	// advertises is true if the latest message may contain the addresses of nodes.
	advertises bool
	// CLIENT REPLY turns off all replies, or that to the next command. silenced is set once the client has used it.
	repliesOff, skipsNext, silenced bool
}

// transaction has the commands since MULTI.
type transaction struct {
	texts, briefs []string
	secret        bool
	lease         Lease
	// keys has Access.Keys of each command, up to the number from which they all count as unknown.
	keys       []string
	readsClock bool
	// writes is set if one of the commands may change data.
	writes bool
}

// keysOf returns Access.Keys for several commands.
func keysOf(commands []string) string {
	if len(commands) >= maxRemembered || slices.Contains(commands, "") {
		return ""
	}
	return strings.Join(commands, "\n")
}

func (r *redis) next(from Side, b []byte) (m Message, err error) {
	r.advertises = false
	var v resp
	if from == Client && b[0] != '*' {
		v, err = readInline(b)
	} else {
		v, err = readRESP(b, 0, 0)
	}
	switch {
	case errors.Is(err, errShort):
		return m, nil
	case err != nil:
		return m, err
	case from == Client:
		m, err = r.request(v)
	case r.silenced && len(r.waiting) == 0 && v.kind == '-':
		return m, errLost // the server has refused CLIENT REPLY, so it answers commands that are not in r.waiting
	default:
		m = r.reply(v)
	}
	m.Size = v.end
	return m, err
}

func (r *redis) request(v resp) (Message, error) {
	if v.kind != '*' || len(v.items) == 0 || len(r.waiting) >= maxRemembered {
		return Message{}, errLost
	}
	c := readCommand(v)
	answered := r.willAnswer(c.name, v.keyword(2))
	access := redisAccess(v)
	switch {
	case c.name == "CLIENT REPLY" && r.multi != nil, !answered && isSubscription(c.name):
		return Message{}, errLost // the versions of Redis differ in what they answer
	case c.name == "MULTI" && r.multi == nil:
		r.multi, c.plumbing = &transaction{}, true
	case c.name == "DISCARD" || c.name == "RESET":
		r.multi, r.watched, c.plumbing = nil, nil, true
	case c.name == "EXEC" && r.multi != nil:
		c.whole = "EXEC " + list(r.multi.texts)
		c.text = fitting(c.whole, "EXEC "+list(r.multi.briefs))
		c.secret, c.lease = r.multi.secret, r.multi.lease
		access.Keys, access.ReadsClock = keysOf(append(r.watched, r.multi.keys...)), r.multi.readsClock
		access.ReadOnly = !r.multi.writes
		r.multi, r.watched = nil, nil
	case r.multi != nil:
		r.multi.writes = r.multi.writes || !access.ReadOnly
		r.multi.keys = append(r.multi.keys[:min(len(r.multi.keys), maxRemembered)], access.Keys)
		r.multi.readsClock = r.multi.readsClock || access.ReadsClock
		r.multi.texts = listed(r.multi.texts, c.text)
		r.multi.briefs = listed(r.multi.briefs, c.brief)
		r.multi.secret = r.multi.secret || c.secret
		r.multi.lease = cmp.Or(r.multi.lease, c.lease)
		c.plumbing = true
	case c.name == "WATCH":
		r.watched = append(r.watched[:min(len(r.watched), maxRemembered)], access.Keys)
	case c.name == "UNWATCH":
		r.watched = nil
	}
	var m Message
	if !c.plumbing {
		r.requests++
		c.id = r.requests
		m = Message{Kind: Request, ID: c.id, Name: c.name, Text: c.text, Heartbeat: c.name == "PING", Lease: c.lease}
		m.Access, m.Whole = access, c.whole
	}
	if answered {
		r.waiting = append(r.waiting, c)
	}
	return m, nil
}

// willAnswer follows CLIENT REPLY, and reports whether the server will answer a command. mode is its third word.
func (r *redis) willAnswer(name, mode string) bool {
	skipped := r.skipsNext
	r.skipsNext = false
	switch {
	case name == "RESET":
		r.repliesOff = false
	case name != "CLIENT REPLY":
	case mode == "ON":
		r.repliesOff, skipped = false, false
	case mode == "OFF":
		r.repliesOff, r.silenced = true, true
	case mode == "SKIP":
		r.skipsNext, r.silenced = !r.repliesOff, true
		return false
	}
	return !r.repliesOff && !skipped
}

func (r *redis) reply(v resp) Message {
	event := v.keyword(0)
	mayPush := v.kind == '>' || r.subscribed || r.shardSubscribed || r.confirmations > 0
	asked := len(r.waiting) > 0 && r.waiting[0].confirmedBy(v)
	switch {
	case isSubscription(event) && (mayPush || asked):
		r.count(v)
		if r.confirmations > 0 || !asked {
			r.confirmations = max(0, r.confirmations-1)
			return Message{}
		}
		r.confirmations = max(0, r.waiting[0].arguments-1)
	case v.kind == '>' || mayPush && strings.HasSuffix(event, "MESSAGE"):
		return r.push(v)
	case len(r.waiting) == 0:
		return Message{} // a line of MONITOR, or an error before the server closes the connection
	}
	c := r.waiting[0]
	r.waiting, r.advertises = r.waiting[1:], c.discovery
	if c.name == "RESET" {
		r.subscribed, r.shardSubscribed = false, false
	}
	if c.plumbing {
		return Message{Name: c.name}
	}
	return Message{Kind: Reply, ID: c.id, Text: v.show(c.secret), Lease: c.leaseIn(v)}
}

// count notes whether a confirmation leaves any subscriptions in RESP2.
func (r *redis) count(confirmation resp) {
	left := confirmation.kind == '*' && string(confirmation.at(2)) != "0"
	switch confirmation.keyword(0) {
	case "SSUBSCRIBE", "SUNSUBSCRIBE":
		r.shardSubscribed = left
	default:
		r.subscribed = left
	}
}

func (r *redis) push(v resp) Message {
	name := value(v.at(0))
	first := 1
	if name == "pmessage" {
		first = 2 // after the pattern
	}
	r.advertises = sentinelEvent.Match(v.at(first))
	if r.advertises {
		return Message{}
	}
	parts := []string{name}
	for _, item := range v.items[min(first, len(v.items)):] {
		parts = listed(parts, item.show(false))
	}
	return Message{Kind: Push, Name: name, Text: words(parts...)}
}
