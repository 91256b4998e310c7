package relational

import (
	"context"
	"crypto/rand"
	"regexp"

	"github.com/faultline-dev/faultline/history"
)

// Transaction is a Tx that can continue after a duplicate key.
type Transaction interface {
	Tx
	// TryInsert executes an INSERT. If the key exists, it returns false and the transaction goes on.
	TryInsert(ctx context.Context, statement string, args ...any) (inserted bool, err error)
}

// Statement is a statement with its arguments. Into receives the result of a query, as Tx.Get returns
// it, and is nil for a write.
type Statement struct {
	Text string
	Args []any
	Into *any
}

// Request is one operation, which a system's client performs as one transaction.
type Request struct {
	// Writes is false if the operation only reads.
	Writes bool
	// Commit is a value of the option "commit" that fits the operation, or "" for a plain COMMIT.
	Commit string
	// Body performs the operation's statements.
	Body func(context.Context, Transaction) error
	// Script has the same statements, or is nil if one depends on the result of another.
	Script []Statement
}

// fit replaces a way to commit that is impossible for the request by a plain COMMIT.
func (r *Request) fit() {
	switch {
	case r.Commit == Autocommit && len(r.Script) != 1,
		r.Commit == Pipelined && r.Script == nil,
		(r.Commit == TwoPhase || r.Commit == Redo) && !r.Writes:
		r.Commit = ""
	}
}

// step is a part of an operation: one statement, or else run.
type step struct {
	Statement
	run func(context.Context, Transaction) error
}

func (s step) perform(ctx context.Context, tx Transaction) (err error) {
	switch {
	case s.run != nil:
		err = s.run(ctx, tx)
	case s.Into != nil:
		*s.Into, err = tx.Get(ctx, s.Text, s.Args...)
	default:
		_, err = tx.Exec(ctx, s.Text, s.Args...)
	}
	return err
}

// requestOf returns the request that performs the steps in turn.
func requestOf(writes bool, steps ...step) Request {
	r := Request{Writes: writes, Body: func(ctx context.Context, tx Transaction) error {
		for _, s := range steps {
			if err := s.perform(ctx, tx); err != nil {
				return err
			}
		}
		return nil
	}}
	for _, s := range steps {
		if s.run != nil {
			return Request{Writes: writes, Body: r.Body}
		}
		r.Script = append(r.Script, s.Statement)
	}
	return r
}

// send performs a request. If it succeeds, the reply has the value at result, which may be nil.
func (c *Client) send(ctx context.Context, f form, r Request, result *any) (history.Reply, error) {
	r.Commit = f.commit
	r.fit()
	reply, err := c.perform(ctx, r)
	reply.Form = JoinForms(reply.Form, f.upsert, f.lock, r.Commit)
	if err == nil && result != nil {
		reply.Value = *result
	}
	return reply, err
}

// Twice performs a write, rolls it back to a savepoint, and performs it again. exec executes a
// statement without arguments.
func Twice(exec func(string) error, write func() error) error {
	if err := exec("SAVEPOINT again"); err != nil {
		return err
	}
	if err := write(); err != nil {
		return err
	}
	if err := exec("ROLLBACK TO SAVEPOINT again"); err != nil {
		return err
	}
	return write()
}

// NewPreparedName returns a name for the prepared transactions of one session.
func NewPreparedName() string { return "faultline-" + rand.Text() }

// IsPreparedName reports whether a name has the form that NewPreparedName returns. Such a name needs no
// escaping.
func IsPreparedName(name string) bool { return preparedName.MatchString(name) }

var preparedName = regexp.MustCompile(`^faultline-[A-Z2-7]+$`)
