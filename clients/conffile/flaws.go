package conffile

// Damage is a kind of harm, as known-risks.yaml spells it.
type Damage string

// The kinds of damage.
const (
	// NoStart means that the nodes do not work together even without a fault. Nobody can accept that.
	NoStart Damage = "start"
	// LostData means that acknowledged writes were lost, or that reads or locks went wrong.
	LostData Damage = "data"
	// NoFailover means that no other node took writes for a leader that was away.
	NoFailover Damage = "no fail-over"
	// LostRedundancy means that a node did not come back.
	LostRedundancy Damage = "redundancy"
	// LongOutage means that no write succeeded for longer than the operator allows.
	LongOutage Damage = "outage"
)

// Damages returns all kinds of damage, the worst first.
func Damages() []Damage { return []Damage{NoStart, LostData, NoFailover, LostRedundancy, LongOutage} }

// A Flaw is something in the files that can explain some damage. A row names it only beside such damage.
type Flaw struct {
	Name string
	// Harms are the kinds of damage that it can explain. Situations limits it to some, unless it is nil.
	Harms      []Damage
	Situations []string
	// Sign is a regular expression that a line in the log or the status of some node must match, unless it is "". The text
	// can then quote its groups, as in $1.
	Sign string
	// IsOfRelease is set if the files may be right for another release. It then proves nothing if faultline has guessed the release.
	IsOfRelease bool
	// Text says what is wrong, with the places of the lines.
	Text string
	// Fix has lines of the option config that should remove the flaw, and Omit are the lines that must go. A suite tries
	// them before it advises them.
	Fix  string
	Omit Lines
	// Remedy says what must change if no change of lines can be tried. It ends with NoSteps, unless a test in
	// internal/tests/deployments follows its steps on servers that hold data.
	Remedy string
}

// An Edit is a change of the files that a suite may advise.
type Edit struct {
	// Lines are those of the option config, and Omit those of the files that go.
	Lines []string
	Omit  Lines
}

// FromContainer ends the steps of a backup that copies files. Unlike docker cp, tar also reads a tmpfs.
const FromContainer = " For a container or a pod, run “tar -cf - FOLDER” through “docker exec” or “kubectl exec”, and save its output."

// NoSteps returns the end of an advice that faultline cannot try on servers with data. page is one of the vendor.
func NoSteps(page string) string {
	return " Faultline has no tested steps for servers that hold data (see " + page + ")."
}
