package traits

// fault has the traits of one fault's variants.
type fault struct {
	byDefault string // the variant of a step that names none
	variants  map[string]Set
	others    Set // of all other variants, such as those that only choose nodes
}

const (
	kills     = Down | Crash
	cutsPower = kills | Disk | PowerCut
	atRequest = Clients | AtRequest
)

var table = map[string]fault{ //nolint:gochecknoglobals // a table
	"kill":    {byDefault: "one", others: kills | KeepsAway},
	"restart": {byDefault: "one", others: kills},
	"rolling": {others: kills | InTurn},
	"upgrade": {byDefault: "leader-last", others: kills | Upgrades | InTurn},
	"erase":   {byDefault: "one", others: kills | Erases},
	// These three kill a node only if it does not shut down in time.
	"stop":  {byDefault: "one", others: Down | KeepsAway},
	"pod":   {byDefault: "delete", others: Down},
	"drain": {byDefault: "one", others: Down},

	"pause": {byDefault: "one", others: Pauses | KeepsAway | Silences, variants: map[string]Set{
		"clients": Clients | PausesClient | Silences,
	}},
	"partition": {byDefault: "one", others: Network | Cuts | Silences, variants: map[string]Set{
		"clients": Clients | CutsClient | Silences,
	}},
	"delay":     {byDefault: "all", others: Network | Slows | Lags},
	"loss":      {byDefault: "all", others: Network | Slows | Lags},
	"rate":      {byDefault: "all", others: Network | Slows | Lags},
	"reorder":   {byDefault: "all", others: Network | Slows},
	"duplicate": {byDefault: "all", others: Network | Slows | Repeats},
	"corrupt":   {byDefault: "all", others: Network}, // without checksums, a node gets wrong data

	"clock": {byDefault: "jump", others: Clock},
	"disk": {byDefault: "lose-unsynced", variants: map[string]Set{
		"lose-unsynced": cutsPower,
		"torn":          cutsPower | Tears,
		"eio":           Disk | DiskError,
		"enospc":        Disk | DiskError,
		"bitflip":       Disk | Corrupts,
		"slow":          Disk | Slows,
	}},
	"call": {byDefault: "hold", variants: map[string]Set{
		"hold": Disk | Slows,
		"fail": Disk | DiskError,
	}},

	"member": {byDefault: "remove", others: Membership},
	// The other variants are the tasks of system files.
	"admin": {others: Maintenance, variants: map[string]Set{
		"bulk":       Maintenance,
		"checkpoint": Maintenance,
		"compact":    Maintenance,
		"defragment": Maintenance,
		"failover":   Maintenance | Failover,
		"fill":       Maintenance | Fills,
		"flush":      Maintenance,
		"purge":      Maintenance,
		"repair":     Maintenance,
		"reshard":    Maintenance | MovesKeys,
		"rewrite":    Maintenance,
		"save":       Maintenance,
		"snapshot":   Maintenance,
		"transfer":   Maintenance, // no fail-over, since the new leader gets all writes first
		"vacuum":     Maintenance,
	}},

	"client": {byDefault: "cut", variants: map[string]Set{
		"cut":  Clients | CutsClient,
		"kill": Clients | KillsClient,
	}},
	"request": {others: atRequest, variants: map[string]Set{
		"hold":         atRequest,
		"delay":        atRequest,
		"cancel":       atRequest,
		"lose":         atRequest,
		"reset":        atRequest,
		"kill-client":  atRequest | KillsClient,
		"pause-client": atRequest | PausesClient,
		"cut-client":   atRequest | CutsClient,
	}},
}
