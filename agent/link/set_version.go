package link

import (
	"cmp"
	"fmt"
	"math"

	v1 "roster/proto/roster/v1"
)

// version says which of two assignment sets is newer. The cluster starts a new
// epoch when it is restored from a backup. The generation counts the changes
// of one node's set.
type version struct{ epoch, generation uint64 }

// versionOf returns the version in a message. It is zero for a nil message.
func versionOf(m interface {
	GetEpoch() uint64
	GetGeneration() uint64
},
) version {
	return version{m.GetEpoch(), m.GetGeneration()}
}

// after reports whether v is newer than other. It compares the epochs first.
func (v version) after(other version) bool {
	return cmp.Or(cmp.Compare(v.epoch, other.epoch), cmp.Compare(v.generation, other.generation)) > 0
}

// lastOf returns the highest possible version in an epoch.
func lastOf(epoch uint64) version { return version{epoch, math.MaxUint64} }

func (v version) String() string {
	return fmt.Sprintf("epoch %d generation %d", v.epoch, v.generation)
}

// replaces reports whether set replaces held. Normally, set must be newer. After a
// restore from a backup, an older set can replace held if its Supersedes field covers
// the version of held. A superseded version is never accepted again.
func replaces(set, held *v1.AssignmentSet) bool {
	next, now := versionOf(set), versionOf(held)
	over, was := versionOf(set.GetSupersedes()), versionOf(held.GetSupersedes())
	if over.after(was) && !now.after(over) {
		return true
	}
	if !next.after(now) {
		return false
	}
	return !was.after(over) || next.after(was)
}
