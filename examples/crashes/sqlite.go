package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
)

// sqlite is a store in a database of SQLite. It talks to the program sqlite3, which ends after an error.
type sqlite struct {
	in  io.Writer
	out *bufio.Reader
}

func openSQLite(journalMode string) *sqlite {
	syncFolder() // a killed process can leave a commit whose journal is removed only in memory
	shell := exec.CommandContext(context.Background(), "sqlite3", "-batch", "-bail", "store.db")
	shell.Stderr = os.Stderr
	in, err := shell.StdinPipe()
	must(err)
	out, err := shell.StdoutPipe()
	must(err)
	must(shell.Start())
	s := &sqlite{in, bufio.NewReader(out)}
	if mode := s.ask("PRAGMA synchronous = EXTRA; PRAGMA journal_mode = %q;", journalMode); mode != journalMode {
		must(fmt.Errorf("the journal_mode is %s, not %s", mode, journalMode))
	}
	s.change("CREATE TABLE IF NOT EXISTS registers (k PRIMARY KEY, v)")
	s.change("CREATE TABLE IF NOT EXISTS sets (k, v, PRIMARY KEY (k, v))")
	return s
}

// ask executes statements that print one line in all, and returns it.
func (s *sqlite) ask(format string, args ...any) string {
	_, err := fmt.Fprintf(s.in, format+"\n", args...)
	must(err)
	line, err := s.out.ReadString('\n')
	if err != nil {
		must(fmt.Errorf("sqlite3 has ended: %w", err))
	}
	return strings.TrimSpace(line)
}

// change executes a statement, and waits until it is committed.
func (s *sqlite) change(format string, args ...any) { s.ask(format+"; SELECT 'done';", args...) }

// Keys are hexadecimal literals, and values are integers, so neither needs escaping.

func (s *sqlite) read(key string) string {
	return s.ask("SELECT coalesce((SELECT v FROM registers WHERE k = x'%x'), '%s');", key, absent)
}

func (s *sqlite) write(key, value string) {
	s.change("REPLACE INTO registers VALUES (x'%x', %s)", key, value)
}

func (s *sqlite) elements(key string) string {
	return s.ask("SELECT json_group_array(v) FROM sets WHERE k = x'%x';", key)
}

func (s *sqlite) contains(key, value string) bool {
	return s.ask("SELECT count(*) FROM sets WHERE k = x'%x' AND v = %s;", key, value) != "0"
}

func (s *sqlite) add(key, value string) {
	s.change("INSERT OR IGNORE INTO sets VALUES (x'%x', %s)", key, value)
}

func (s *sqlite) remove(key, value string) {
	s.change("DELETE FROM sets WHERE k = x'%x' AND v = %s", key, value)
}
