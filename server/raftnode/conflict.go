package raftnode

import (
	"maps"
	"net"
	"slices"
	"time"
)

// Conflict is a process that this member refuses to talk to, or a member that lost data.
type Conflict struct {
	// Member is the member id in the peer's greeting.
	Member string
	// Address is the address that was dialled, or the host that the peer called from.
	Address string
	// Epoch is the peer's epoch if the peer has another history. If Epoch and Lost are both
	// 0, two processes run as the same member.
	Epoch uint64
	// Lost is how many acknowledged entries the member has lost. Such a member is not
	// refused, since the leader sends the entries again.
	Lost uint64
}

// retention returns how long a conflict is reported after it was last seen. A refused
// process keeps calling, but lost entries are detected only once.
func (c Conflict) retention() time.Duration {
	if c.Lost > 0 {
		return time.Hour
	}
	return time.Minute
}

// recordConflict stores a conflict, and logs it if it is new.
func (n *Node) recordConflict(c Conflict) {
	n.conflicts.Lock()
	defer n.conflicts.Unlock()
	now := time.Now()
	if last, known := n.conflicts.seen[c]; !known || now.Sub(last) > c.retention() {
		what := "a member of another history of this cluster is refused; this one goes on. Fix: stop it, move its data folder away and run `roster join` there"
		switch {
		case c.Lost > 0:
			what = "a member lost entries that it had stored, and gets them again: its disk went back to an older state. Fix: never restore the disk of a member; look at its disk"
		case c.Epoch == 0:
			what = "a second process of a member is refused. Fix: stop it, move its data folder away and run `roster join` there"
		}
		n.cfg.Logger.Error(what, "peer", c.Member, "address", c.Address, "epoch", c.Epoch, "lost", c.Lost)
	}
	n.conflicts.seen[c] = now
}

// Conflicts returns the conflicts that this member has seen recently.
func (n *Node) Conflicts() []Conflict {
	n.conflicts.Lock()
	defer n.conflicts.Unlock()
	maps.DeleteFunc(n.conflicts.seen, func(c Conflict, last time.Time) bool { return time.Since(last) > c.retention() })
	return slices.Collect(maps.Keys(n.conflicts.seen))
}

func hostOf(a net.Addr) string {
	if host, _, err := net.SplitHostPort(a.String()); err == nil {
		return host
	}
	return a.String()
}
