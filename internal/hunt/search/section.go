package search

// A Section is what a search adds to the summary of a hunt.
type Section struct {
	// Work says in a sentence or two how much the search has tried, and Tried has the details.
	Work  string
	Tried []string
	// Gaps name what it has left out, such as "the workload lock". Untested has whole sentences on that.
	Gaps, Untested []string
	// Examples are runs that it has kept, although they are no findings.
	Examples []Example
}

// An Example is a run with a heading, and a paragraph that explains it.
type Example struct{ Heading, Folder, Text string }

// Omit records why a search gets no turns, or no more. With "", it gets them again. No turn may be in progress.
func (c *Core) Omit(search, why string) error {
	if c.Record.Omitted[search] == why {
		return nil
	}
	return c.Add(Entry{Omits: map[string]string{search: why}})
}
