package conffile

import "slices"

// A Kind is a sort of Difference, as --accept names it. A kind that is not listed here can affect every situation. That is
// so for each field of a manifest, a unit or a Compose file that faultline does not know: its name is the kind.
type Kind string

// The harmless kinds, which results only note.
const (
	Assumed    Kind = "assumed"
	SharedFile Kind = "shared-file"
	Logs       Kind = "logs"
	Access     Kind = "access"
	Container  Kind = "container"
	AsInImage  Kind = "as-in-image"
)

// The kinds that keep situations from passing.
const (
	Repaired      Kind = "lines"
	ProtectedMode Kind = "protected-mode"
	TLS           Kind = "tls"
	SASL          Kind = "sasl"
	Extensions    Kind = "extensions"
	Encoding      Kind = "encoding"
	Machines      Kind = "machines"
	Services      Kind = "services"
	OtherRelease  Kind = "release"
	Probes        Kind = "probes"
	Script        Kind = "script"
	Value         Kind = "value"
	Restart       Kind = "restart"
	Volume        Kind = "volume"
	PodAddress    Kind = "pod-address"
	MemoryLimit   Kind = "memory-limit"
)

// IsHarmless reports whether no situation depends on the kind.
func (k Kind) IsHarmless() bool {
	return slices.Contains([]Kind{Assumed, SharedFile, Logs, Access, Container, AsInImage}, k)
}

// Affects reports whether a situation can end otherwise in production than in the test.
func (k Kind) Affects(situation string) bool {
	switch k { //nolint:exhaustive // all others affect every situation, or none
	case Restart, Volume, PodAddress:
		return !slices.Contains([]string{Calm, LeaderCutOff, Full}, situation) // no server starts again in these
	case MemoryLimit:
		return situation == Full
	}
	return !k.IsHarmless()
}

// Misleads reports whether the servers lack settings that the user's servers have, so that a failure proves nothing either.
func (k Kind) Misleads() bool { return k == Script || k == Value }

// words returns why faultline changes lines for the kind, and how the user can avoid that.
func (k Kind) words() (why, supply string) {
	words := map[Kind][2]string{
		SharedFile: {"One file stands for several nodes"},
		Logs:       {"Faultline starts the servers and reads their logs"},
		Access:     {"Faultline's clients need a login and the state of each server"},
		Container:  {"The containers are not your machines"},
		AsInImage:  {"The test assumes Redis's container image, which accepts other machines without a password"},
		Repaired: {
			"Your files alone do not make the servers work together",
			"Pass the files of each node as they are on its machine, with --config n1=FILE, --config n2=FILE and so on.",
		},
		ProtectedMode: {
			"Without a password, a server refuses other machines, except in Redis's container image",
			"If “CONFIG GET protected-mode” returns no on your servers, add that line to your file.",
		},
		TLS:        {"The test uses no TLS"},
		SASL:       {"The test uses no SASL"},
		Extensions: {"The containers lack the modules, scripts and services that your files name"},
		Services:   {"A test has only one primary", "Pass a copy of the file for each primary, in a suite of its own."},
	}[k]
	return words[0], words[1]
}
