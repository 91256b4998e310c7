// Package symptoms lists the anomalies that one cause can have in different workloads, for clients.Risk.
package symptoms

// Rollback lists the anomalies of a system that returns to an earlier state, and so loses acknowledged
// writes. It leaves out those that no earlier state explains, such as half a transaction.
const Rollback = "lost lost-write lost-update stale-read resurrected out-of-bounds early-eviction nonlinearizable " +
	"not-bounded-staleness double-hold lost-update-under-lock incompatible-order G-single G-nonadjacent G2-item " +
	"G0-process G1c-process G-single-process G-nonadjacent-process G2-item-process " +
	"G0-realtime G1c-realtime G-single-realtime G-nonadjacent-realtime G2-item-realtime"
