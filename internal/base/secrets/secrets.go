// Package secrets decides which values of a user's files, variables and commands faultline may store and print. A value
// is shown only if it is known to be no secret. Every other value gets a stand-in, such as [hidden:requirepass].
//
// Readers pass what they read to Setting, Variable, Command or File. These return what may be shown, and remember the
// rest. Hide then removes the remembered values from logs and errors. The servers get the real values.
package secrets

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// A Set has the hidden values of one test. The zero value is empty, and all methods are safe for concurrent use. A nil
// Set hides nothing, and cannot be filled.
type Set struct {
	mu sync.RWMutex
	// standIns has the stand-in of each value by its SHA-256, since an ACL of Redis can name a password in that form.
	standIns map[string]string
	// written has the value of each stand-in, as the user first wrote it.
	written map[string]string
	// counts says how many stand-ins are named after each setting.
	counts map[string]int
	// forms has the texts that Hide replaces. lengths has their lengths by their first bytes, the longest first.
	forms   map[string]form
	lengths map[string][]int
	// public has the texts of Keep, in lower case.
	public string
}

// standIn matches a stand-in. It is named after the first setting with its value, so it stays the same when other lines
// of the files change.
var standIn = regexp.MustCompile(`\[hidden:[\w.-]+\]`)

// StandIns returns the stand-ins in a text.
func StandIns(text string) []string { return standIn.FindAllString(text, -1) }

// Clone returns a copy that can be filled further, also of a nil Set.
func (s *Set) Clone() *Set {
	if s == nil {
		return &Set{}
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return &Set{
		standIns: maps.Clone(s.standIns), written: maps.Clone(s.written), counts: maps.Clone(s.counts),
		forms: maps.Clone(s.forms), lengths: maps.Clone(s.lengths), public: s.public,
	}
}

// Len returns the number of hidden values.
func (s *Set) Len() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.standIns)
}

// Secret hides a whole value, whatever it looks like, and returns its stand-in. name is its setting or variable, or "".
func (s *Set) Secret(name, value string) string {
	plain := unquote(strings.TrimSpace(value))
	if plain == "" || standIn.FindString(plain) == plain {
		return value
	}
	shown := s.standInFor(name, digestOf(plain), value)
	s.remember(plain, shown, name)
	s.remember(withoutQuotes(value), shown, name)
	return shown
}

func digestOf(value string) string {
	digest := sha256.Sum256([]byte(value))
	return hex.EncodeToString(digest[:])
}

// notInNames matches what the name of a stand-in cannot contain.
var notInNames = regexp.MustCompile(`[^\w.-]+`)

// standInFor returns the stand-in of the value with a digest. written is "" if only the digest is known.
func (s *Set) standInFor(name, digest, written string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.standIns == nil {
		s.standIns, s.written, s.counts = map[string]string{}, map[string]string{}, map[string]int{}
	}
	shown, isKnown := s.standIns[digest]
	if !isKnown {
		shown = s.newStandIn(cmp.Or(notInNames.ReplaceAllString(strings.TrimLeft(name, "-"), "-"), "word"))
		s.standIns[digest] = shown
		s.add(digest, form{shown: shown, isWhole: true})
		s.add(shown, form{shown: shown, isWhole: true}) // so a text can be hidden twice
	}
	s.written[shown] = cmp.Or(s.written[shown], written)
	return shown
}

func (s *Set) newStandIn(name string) string {
	for {
		s.counts[name]++
		shown := "[hidden:" + name + "]"
		if s.counts[name] > 1 {
			shown = "[hidden:" + name + "-" + strconv.Itoa(s.counts[name]) + "]"
		}
		if _, isTaken := s.written[shown]; !isTaken {
			return shown
		}
	}
}

// Reveal replaces the stand-ins of this Set by their values. The result is only for servers.
func (s *Set) Reveal(text string) string {
	if s == nil {
		return text
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return standIn.ReplaceAllStringFunc(text, func(shown string) string { return cmp.Or(s.written[shown], shown) })
}

// Keep names texts that results show anyway: the names of nodes, and the regular expressions with which faultline reads
// logs. Hide leaves a value that is a part of such a text, except after the name of its setting.
func (s *Set) Keep(texts ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.public += strings.ToLower(strings.ReplaceAll(strings.Join(texts, "\n"), `\`, "")) + "\n"
}

// Passwords returns a Set with only the passwords of faultline's clients, or nil if there are none.
func Passwords(passwords ...string) *Set { return (*Set)(nil).WithPasswords(passwords...) }

// WithPasswords returns a Set that also removes the passwords of faultline's clients, even from inside other words. A
// server can repeat them in any reply.
func (s *Set) WithPasswords(passwords ...string) *Set {
	passwords = slices.DeleteFunc(slices.Clone(passwords), func(p string) bool { return p == "" })
	if len(passwords) == 0 {
		return s
	}
	s = s.Clone()
	for _, password := range passwords {
		s.add(password, form{shown: "[removed]", isWhole: true, isEverywhere: true})
	}
	return s
}
