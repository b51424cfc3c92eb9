package health

import (
	"cmp"
	"slices"
	"time"

	"roster/internal/diagnosis"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// UserServer is the daemon of a node that keeps groups of users. All its services share these users,
// and it runs for them also after the services have ended. So it has a health of its own.
type UserServer struct {
	node *v1.Node
	// Assignments are those of its services.
	Assignments []*v1.Assignment
}

// UserServerOf returns that daemon of a node. n may be nil.
func UserServerOf(n *v1.Node) UserServer {
	hasUsers := func(a *v1.Assignment) bool { return node.HasUsers(n, a.GetService()) }
	return UserServer{n, slice.Filter(n.GetAssignments(), hasUsers)}
}

func (u UserServer) report(a *v1.Assignment) *v1.ServiceReport {
	return node.Report(u.node, a.GetService())
}

func (u UserServer) wasReady(a *v1.Assignment) bool { return node.WasReady(u.node, a.GetService()) }

// WasReady reports whether one of its services should serve, and has been ready.
func (u UserServer) WasReady() bool { return slices.ContainsFunc(u.Assignments, u.wasReady) }

// Answers reports whether one of its services serves or drains.
func (u UserServer) Answers() bool {
	return slices.ContainsFunc(u.Assignments, func(a *v1.Assignment) bool {
		state := u.report(a).GetState()
		return state == v1.ServiceState_SERVICE_STATE_SERVING || state == v1.ServiceState_SERVICE_STATE_DRAINING
	})
}

// Guarded reports whether it runs, and has shown that it refuses the users of other nodes.
func (u UserServer) Guarded() bool { return node.Users(u.node).GetGuard().GetProven() }

// GuardFault returns why it must get no users under a grouping that is on, or nothing. A guard without a
// result counts only while a service is ready.
func (u UserServer) GuardFault(by v1.Grouping) diagnosis.Text {
	if fault := GuardFault(u.node, by); fault.Cause != "" {
		return fault
	}
	if slices.ContainsFunc(u.Assignments, func(a *v1.Assignment) bool { return node.Serves(u.report(a)) }) {
		guard := node.Users(u.node).GetGuard()
		return diagnosis.Read(guard.GetUnknown(), guard.GetUnknownDiagnosis())
	}
	return diagnosis.Text{}
}

// Outlook returns the worst outlook among its services that have been ready.
func (u UserServer) Outlook() Grade {
	worst := Good
	for _, a := range slice.Filter(u.Assignments, u.wasReady) {
		worst = max(worst, Of(u.node, a.GetService()).Outlook)
	}
	return worst
}

// Fails reports whether the daemon, or a service of it, has stopped working and is not ready again.
func (u UserServer) Fails() bool {
	switch {
	case u.WasReady():
		return slices.ContainsFunc(u.Assignments, u.relapsed)
	case node.Users(u.node).GetFails():
		return true
	case len(u.Assignments) == 0: // it runs only for its users
		hasUsers := func(b *v1.Backoff) bool { return node.HasUsers(u.node, b.GetService()) }
		return slices.ContainsFunc(u.node.GetBackoffs(), hasUsers) || !u.Guarded()
	}
	return slices.ContainsFunc(u.Assignments, func(a *v1.Assignment) bool { return Of(u.node, a.GetService()).Sick })
}

// relapsed reports whether a service was ready, and is not now. The failed start of one more service
// harms no user.
func (u UserServer) relapsed(a *v1.Assignment) bool {
	r := u.report(a)
	if !u.wasReady(a) || node.Serves(r) {
		return false
	}
	agentJustReturned := r.GetChangeTime().AsTime().Equal(u.node.GetReturnTime().AsTime())
	stillRuns := agentJustReturned && u.Guarded() // after a boot, the guard is not proven yet
	return node.Fails(r) || !stillRuns
}

// Confirmed is Peers.Confirmed for all its services.
func (u UserServer) Confirmed(p Peers) bool {
	return !slices.ContainsFunc(u.Assignments, func(a *v1.Assignment) bool { return !p.Confirmed(u.node, a.GetService()) })
}

// recoversWithin is how much later than a peer a Dovecot may find its database again. It pauses that long between
// two attempts to connect.
const recoversWithin = 25 * time.Second

// RecoversAfter reports whether the daemon may be about to recover from a fault that a peer has had too: a check that
// fails here has just begun to pass again there. It ignores a time in the future, since that agent's clock is wrong.
func (u UserServer) RecoversAfter(peer *v1.Node, now time.Time) bool {
	for _, a := range u.Assignments {
		ofPeer := node.Report(peer, a.GetService())
		for _, failed := range FailedParts(u.report(a)) {
			there := Reported(ofPeer, failed.GetName())
			passesSince := there.GetChangeTime().AsTime()
			passesAgain := there.GetValue() == True && passesSince.After(ofPeer.GetChangeTime().AsTime()) // not since its start
			if passesAgain && !passesSince.After(now) && now.Sub(passesSince) < recoversWithin {
				return true
			}
		}
	}
	return false
}

// Overdue returns its services that have not been ready for downAfter. After a restart, a daemon that
// greets and waits for its first check is not known to fail. It gets the time of a start, if that is longer.
func (u UserServer) Overdue(now time.Time, downAfter time.Duration) (services []string) {
	for _, a := range u.Assignments {
		if a.GetUnreadyTime() == nil {
			continue
		}
		since := a.GetUnreadyTime().AsTime()
		inTime := now.Sub(later(since, u.node.GetReturnTime())) < node.StartLimit(u.report(a))
		if inTime && u.restarts(a) {
			continue
		}
		if now.Sub(since) >= downAfter {
			services = append(services, a.GetService())
		}
	}
	return services
}

// restarts reports whether a service starts, and nothing shows that the daemon fails.
func (u UserServer) restarts(a *v1.Assignment) bool {
	starts := u.report(a).GetState() == v1.ServiceState_SERVICE_STATE_STARTING
	return starts && !node.Users(u.node).GetFails() && !Of(u.node, a.GetService()).Sick
}

// GuardFault returns why a node must get no users under a grouping, or nothing.
func GuardFault(n *v1.Node, by v1.Grouping) diagnosis.Text {
	if !usergroup.On(by) {
		return diagnosis.Text{}
	}
	return cmp.Or(usergroup.Fault(node.Users(n).GetGuard(), by), diagnosis.Read(node.Users(n).GetError(), node.Users(n).GetErrorDiagnosis()))
}
