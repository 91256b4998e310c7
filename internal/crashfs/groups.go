package crashfs

// groupsMost is the number of groups above which they are made coarser. A slow server should get through
// one state of each in some minutes.
const groupsMost = 400

// group has what similar states have in common.
type group struct {
	need               Need
	loss, subject      string // the subject is a file's pattern or an operation's shape, or ""
	last, next         string // the shapes of the operations around the crash
	lastKind, nextKind string
}

func (s *sweep) group(need Need, loss, subject string) group {
	g := group{need, loss, subject, s.last, s.next, s.last, s.next}
	if s.at > 0 {
		g.lastKind = s.ops[s.at-1].Kind.String()
	}
	if s.at < len(s.ops) {
		g.nextKind = s.ops[s.at].Kind.String()
	}
	return g
}

// The levels of detail in the names of groups.
const (
	byNeighbors = iota // the loss, its subject, and the operations around the crash
	bySubject          // the loss, and its subject or else the last operation
	byKinds            // the loss, and the kinds of the operations; a kill keeps the last one's path
)

func (g group) name(level int) string {
	loss := g.loss
	if g.need != Kill {
		loss = g.need.String() + ", " + loss
	}
	switch {
	case level == byNeighbors && g.need == Kill:
		return loss + ": after " + g.last + ", before " + g.next
	case level == byNeighbors && g.subject == "":
		return loss + ": after " + g.last + ", before " + g.nextKind
	case level == byNeighbors:
		return loss + " " + g.subject + ": after " + g.lastKind + ", before " + g.nextKind
	case level == bySubject && g.subject != "":
		return loss + " " + g.subject
	case level == bySubject || g.need == Kill:
		return loss + ": after " + g.last
	default:
		return loss + ": after " + g.lastKind
	}
}

// nameGroups sets State.Group, with as much detail as groupsMost allows.
func (s *sweep) nameGroups() {
	level := byNeighbors
	for ; level < byKinds; level++ {
		names := map[string]bool{}
		for g := range s.groups {
			names[g.name(level)] = true
		}
		if len(names) <= groupsMost {
			break
		}
	}
	for g, members := range s.groups {
		name := g.name(level)
		for _, i := range members {
			s.states[i].Group = name
		}
	}
}
