package crashfs

// Torn reports whether only a part of some write survives.
func (s State) Torn() bool { return s.except.partial() }
