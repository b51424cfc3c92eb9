package fsm

import (
	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
)

// Users add freezes, join tokens, renderers and verifiers under names that they choose. One caller, such as a
// script in a loop, must not take the places of all others. So since schema 5, the limit of such a table is
// for each caller, and the table has room for several callers.

// sharesInTable is how many callers can reach their limit before a table is full.
const sharesInTable = 4

// refuseWithoutRoom returns why the caller may not add a row to a table, or nil. actors has the caller who
// added each row, and share is the table's limit.
func (d *draft) refuseWithoutRoom(kind string, actors []string, share int) *storev1.Result {
	own, room := 0, share
	if d.since(schema.Fifth) {
		room = sharesInTable * share
		for _, actor := range actors {
			if actor == d.env.GetCaller() {
				own++
			}
		}
	}
	switch {
	case own >= share:
		return refused(codeResourceExhausted, reasons.Full, "count", reasons.Number(own), "kind", kind, "identity", d.env.GetCaller())
	case len(actors) >= room:
		return refused(codeResourceExhausted, reasons.Full, "count", reasons.Number(len(actors)), "kind", kind)
	}
	return nil
}
