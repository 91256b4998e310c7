package cause

import "time"

// A Bound limits what an exception to a promise can explain, once its cause has occurred.
type Bound struct {
	// RollsBack is set if the cause, which must be a crash or a fail-over, can only take the data back to an
	// earlier state. The promise then holds for all operations but those that it can have undone.
	RollsBack bool `json:"rolls_back,omitempty"`
	// Within is how soon healthy nodes sync or replicate a write, so that no rollback can undo it. With 0, a
	// rollback can undo every earlier write, unless the run shows otherwise.
	Within time.Duration `json:"within_ns,omitempty"`
	// Local is set if only the nodes that the cause has hit can give wrong answers. For a rollback, it also means
	// that one primary orders the writes of a key, and that the client records which server has answered.
	Local bool `json:"local,omitempty"`
	// Brief is set if a known bug shows at once, and leaves no damage behind.
	Brief bool `json:"brief,omitempty"`
	// Backwards is set if the last line of a known bug's trace must name a lower position than the line before it.
	// A position is a hexadecimal number, such as the zxid 0x100000007.
	Backwards bool `json:"backwards,omitempty"`
}

// A Sighting is a moment at which the logs show the trace of a known bug.
type Sighting struct {
	At time.Duration
	// Node has the trace in its log. It is "" if that node has led afterwards, so that the damage can be anywhere.
	Node string
}
