package conffile

import "github.com/faultline-dev/faultline/internal/base/secrets"

// OmitOption is the option with the IDs of lines that a test leaves out, separated by commas. Experiments use it to
// find the line that does the damage.
const OmitOption = "omit-lines"

// A Request asks a system to run with the operator's files.
type Request struct {
	Files []File
	// Nodes is the number of nodes that the user has given, or 0.
	Nodes int
	// Secrets gets the hidden values of all that the servers read.
	Secrets *secrets.Set
}

// LastNode returns the highest number of a node that has a file of its own, or 0.
func (r Request) LastNode() (n int) {
	for _, f := range r.Files {
		n = max(n, f.Node)
	}
	return n
}

// An Account says what has become of the files.
type Account struct {
	// Nodes describes each node in a line.
	Nodes []string
	// Release is the one that the files name, or "".
	Release string
	// Used are the user's lines that the servers get. Equal lines of several nodes stand once.
	Used Lines
	// Spare are those of them that an experiment may leave out. Without all Essential ones there would be new damage, so
	// an experiment omits only one of these.
	Spare, Essential Lines
	// Differences lists all in which the test is not what the files describe.
	Differences Differences
	// Warnings are sentences on lines that have no effect.
	Warnings []string
}

// Note adds a harmless difference.
func (a *Account) Note(sentence string) { a.Differences.Add(Difference{Kind: Assumed, Text: sentence}) }
