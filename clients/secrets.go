package clients

import (
	"context"
	"encoding/base64"
	"strings"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// Secrets returns the strings to redact from errors: the password and its HTTP basic auth forms.
func (a Access) Secrets() []string {
	if a.Password == "" {
		return nil
	}
	pair := a.User + ":" + a.Password
	return []string{base64.StdEncoding.EncodeToString([]byte(pair)), pair, a.Password}
}

// Without redacts secrets from a response. This is needed because servers may echo parts of a
// request.
func Without(secrets []string, text string) string {
	for _, s := range secrets {
		text = strings.ReplaceAll(text, s, "[removed]")
	}
	return text
}

// Conceal removes secrets from the text of an error.
func Conceal(secrets []string, err error) error {
	if err == nil || secrets == nil {
		return err
	}
	return concealed{err, Without(secrets, err.Error())}
}

// concealed is an error whose text contains no secrets.
type concealed struct {
	error

	text string
}

// Error implements error.
func (c concealed) Error() string { return c.text }

// Unwrap returns the original error, whose type says whether the operation had an effect.
func (c concealed) Unwrap() error { return c.error }

// Concealing returns the same system, but removes secrets from all its errors.
func (s System) Concealing(secrets []string) System {
	if secrets == nil {
		return s
	}
	if f := s.Init; f != nil {
		s.Init = func(ctx context.Context, c cluster.Cluster, o options.Values) error {
			return Conceal(secrets, f(ctx, c, o))
		}
	}
	if f := s.Ready; f != nil {
		s.Ready = func(ctx context.Context, t Target) error { return Conceal(secrets, f(ctx, t)) }
	}
	if f := s.Clean; f != nil {
		s.Clean = func(ctx context.Context, t Target, space string) error { return Conceal(secrets, f(ctx, t, space)) }
	}
	if f := s.Version; f != nil {
		s.Version = func(ctx context.Context, t Target) (string, error) {
			v, err := f(ctx, t)
			return Without(secrets, v), Conceal(secrets, err)
		}
	}
	if f := s.Leader; f != nil {
		s.Leader = func(ctx context.Context, c cluster.Cluster, rt cluster.Runtime, o options.Values) (string, error) {
			name, err := f(ctx, c, rt, o)
			return name, Conceal(secrets, err)
		}
	}
	open := s.Open
	s.Open = func(ctx context.Context, t Target) (Client, error) {
		c, err := open(ctx, t)
		return c, Conceal(secrets, err)
	}
	return s
}
