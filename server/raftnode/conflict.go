package raftnode

import (
	"net"
	"time"
)

// A recovery or a restore starts a new history for a cluster that lost its quorum.
// Members of the old history that come back must then stop. But an operator may recover
// one member by mistake while the others still have a majority. The majority then
// continues, and refuses the new history.

// refuseEpoch stores an epoch that began while this history still had a majority. After
// a restart, perhaps no other member can tell it.
func (n *Node) refuseEpoch(epoch uint64) {
	if epoch <= n.refused.Load() {
		return
	}
	n.refused.Store(epoch)
	if err := n.amend(func(i *Identity) { i.Refused = max(i.Refused, epoch) }); err != nil {
		n.cfg.Logger.Warn("the refused epoch was not noted in the member's file", "error", err)
	}
}

// confirmed reports whether the other history has had a leader for long enough. A
// member whose host was suspended may claim so for a moment, although its cluster was
// recovered meanwhile. A member that has just started does not wait: no agent follows
// it yet.
func (n *Node) confirmed(worked bool, now time.Time) bool {
	n.conflicts.Lock()
	defer n.conflicts.Unlock()
	switch {
	case !worked:
		n.conflicts.worked = time.Time{}
		return false
	case n.conflicts.worked.IsZero():
		n.conflicts.worked = now
	}
	return now.Sub(n.began) < 2*n.silence() || now.Sub(n.conflicts.worked) >= 2*n.silence()
}

func hostOf(a net.Addr) string {
	if host, _, err := net.SplitHostPort(a.String()); err == nil {
		return host
	}
	return a.String()
}

// Conflict is a process that this member refuses to talk to, or a member that lost data.
type Conflict struct {
	// Member is the id that the process gives.
	Member string
	// Address is where it answered, or the host that it called from.
	Address string
	// Epoch is the epoch of its history. Zero: another process runs as the same member.
	Epoch uint64
	// Lost is how many entries a member lacks that it had confirmed. Such a member is not
	// refused, since it gets them again.
	Lost uint64
}

// kept returns how long a conflict is reported after it was last seen. Refused processes
// call again and again, but a loss is seen once.
func (c Conflict) kept() time.Duration {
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
	if last, known := n.conflicts.seen[c]; !known || now.Sub(last) > c.kept() {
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

// Conflicts returns what this member saw lately.
func (n *Node) Conflicts() (all []Conflict) {
	n.conflicts.Lock()
	defer n.conflicts.Unlock()
	for c, last := range n.conflicts.seen {
		if time.Since(last) > c.kept() {
			delete(n.conflicts.seen, c)
			continue
		}
		all = append(all, c)
	}
	return all
}
