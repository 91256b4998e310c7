package redis

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients/appdata"
)

// serverState is what a program can change besides the keys. A field is empty if the server lacks
// the feature or denies it to this user, and so to the program too.
type serverState struct {
	// functions is the dump of all libraries.
	functions string
	settings  map[string]string
	// users has the rules of each user.
	users   map[string][]string
	indexes []string
}

// aclWord matches a word in a line of ACL LIST. A selector, which is in parentheses, is one word.
var aclWord = regexp.MustCompile(`\([^)]*\)|\S+`)

func (s *appStore) readServer(ctx context.Context) (serverState, error) {
	p := s.conn.rdb.Pipeline()
	functions, settings := p.FunctionDump(ctx), p.ConfigGet(ctx, "*")
	users, indexes := p.Do(ctx, "acl", "list"), p.FT_List(ctx)
	for _, c := range sendAll(ctx, p) {
		var refused driver.Error
		if c.Err() != nil && !errors.As(c.Err(), &refused) {
			return serverState{}, c.Err()
		}
	}
	state := serverState{
		functions: functions.Val(), settings: settings.Val(),
		users: map[string][]string{}, indexes: indexes.Val(),
	}
	lines, _ := users.StringSlice() // none if the server has refused the command
	for _, line := range lines {    // user NAME RULE…
		if words := aclWord.FindAllString(line, -1); len(words) > 2 {
			state.users[words[1]] = words[2:]
		}
	}
	return state, nil
}

func (s *appStore) restoreServer(ctx context.Context) error {
	now, err := s.readServer(ctx)
	if err != nil {
		return err
	}
	saved, p := s.server, s.conn.rdb.Pipeline()
	for name, value := range saved.settings {
		if now.settings[name] != value {
			p.ConfigSet(ctx, name, value)
		}
	}
	if now.functions != saved.functions {
		p.Do(ctx, "function", "restore", saved.functions, "flush")
	}
	for name := range now.users {
		if saved.users[name] == nil {
			p.Do(ctx, "acl", "deluser", name)
		}
	}
	for name, rules := range saved.users {
		if !slices.Equal(now.users[name], rules) {
			command := []any{"acl", "setuser", name, "reset"}
			for _, rule := range rules {
				command = append(command, rule)
			}
			p.Do(ctx, command...)
		}
	}
	for _, index := range now.indexes {
		if !slices.Contains(saved.indexes, index) {
			p.FTDropIndex(ctx, index)
		}
	}
	_, err = p.Exec(ctx)
	for _, index := range saved.indexes {
		if !slices.Contains(now.indexes, index) { // the server cannot dump the definition of an index
			return fmt.Errorf("%w: it has dropped the search index %s", appdata.ErrIrreversible, index)
		}
	}
	return err
}
