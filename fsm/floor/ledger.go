package floor

import (
	"maps"

	"roster/proto/enum"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Ledger counts how many ready nodes remain for each floor while the moves of a wave are
// added to it. A service on a node counts for the floor over all nodes, and for the floor
// of each part that contains the node. Services that the wave starts are not counted:
// they are not ready until their probes pass.
type Ledger struct {
	Floors map[string]*storev1.FloorInForce
	// Ready nodes before the wave, by Key.
	Before map[string]uint32
	// Ready nodes that remain after the moves so far, by Key.
	Left map[string]uint32
}

// NewLedger returns the ledger of a wave without moves.
func NewLedger(ready map[string]uint32, floors map[string]*storev1.FloorInForce) *Ledger {
	return &Ledger{Floors: floors, Before: ready, Left: maps.Clone(ready)}
}

// Floor returns the number of ready nodes that moves must keep: min(floor in force,
// ready before).
func (l *Ledger) Floor(key string) uint32 {
	return min(l.Floors[key].GetFloor(), l.Before[key])
}

// Allows reports whether each of these floors can lose one more ready node. If not,
// blocked is the key of the first one that cannot.
func (l *Ledger) Allows(keys []string) (blocked string, ok bool) {
	for _, key := range keys {
		if l.Left[key] <= l.Floor(key) {
			return key, false
		}
	}
	return "", true
}

// Take subtracts one ready node from each of the given floors.
func (l *Ledger) Take(keys []string) {
	for _, key := range keys {
		if l.Left[key] > 0 {
			l.Left[key]--
		}
	}
}

// Explain returns the reason why a floor blocks a move.
func (l *Ledger) Explain(m *v1.Move, key string) *v1.Reason {
	service, part, restarts := key, "", ""
	if f := l.Floors[key]; f != nil {
		service, part = f.GetService(), PartName(f.GetWhere())
	}
	if service != m.GetService() {
		restarts = service
	}
	return reasons.New(reasons.FloorBlocksMove, "action", enum.Word(m.GetAction()), "service", m.GetService(), "node", m.GetNode(), "restarts", restarts,
		"ready", reasons.Number(l.Left[key]), "floor", reasons.Number(l.Floors[key].GetFloor()), "part", part)
}
