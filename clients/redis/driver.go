package redis

// A user who tests an older go-redis pins it with `replace`, and then this package is compiled with that release too.
// So the package names only what go-redis 9.7.1 has, and this file evens out the differences between the releases.

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"

	driver "github.com/redis/go-redis/v9"
)

// newerOptions returns the values of the options that some releases lack. Such a release also lacks the
// feature that the value turns off.
func newerOptions() map[string]any {
	return map[string]any{
		"DialerRetries":    1,  // counts the first attempt too
		"PipelinePoolSize": -1, // EXEC must use the connection of WATCH
	}
}

// newDriver returns a client of go-redis with the given options, and with the newer options that its release has.
func newDriver(o *driver.Options) *driver.Client {
	o.DisableIndentity = true //nolint:staticcheck // go-redis 9.7.1 has only this spelling
	for name, value := range newerOptions() {
		if field := reflect.ValueOf(o).Elem().FieldByName(name); field.IsValid() {
			field.Set(reflect.ValueOf(value))
		}
	}
	return driver.NewClient(o)
}

// isAuthError reports whether the server has refused a login, or a command without one.
func isAuthError(err error) bool {
	reply, isReply := errors.AsType[driver.Error](err)
	code := codeOf(err)
	return code == "NOAUTH" || code == "WRONGPASS" || isReply && strings.Contains(reply.Error(), "unauthenticated")
}

// sendAll sends the commands of a pipeline and returns them, each with its own result or error. If go-redis 9.7 gets
// no connection, it gives the commands no error, so they would seem to have succeeded.
func sendAll(ctx context.Context, p driver.Pipeliner) []driver.Cmder {
	commands, err := p.Exec(ctx)
	if !slices.ContainsFunc(commands, func(c driver.Cmder) bool { return c.Err() != nil }) {
		for _, c := range commands {
			c.SetErr(err)
		}
	}
	return commands
}
