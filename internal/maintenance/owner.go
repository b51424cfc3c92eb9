package maintenance

import (
	"slices"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// A grant belongs to the actor of the maintenance: a resume changes the actor, and ends all grants.

// OpenGrants returns the nodes on which the caller's command may still run: they have a grant and
// no result. An abort stops no command, so it leaves them open. m may be nil.
func OpenGrants(m *v1.Maintenance) (ids []string) {
	for _, e := range m.GetNodes() {
		if e.GetPhase() == Working && e.GetFailure() == nil && runsCommand(m) {
			ids = append(ids, e.GetNode())
		}
	}
	return ids
}

// LeftOpen reports whether an abort has left the grant of n open, and nobody has undrained n since.
func LeftOpen(m *v1.Maintenance, n *v1.Node) bool {
	return !Active(m) && n.GetSettings().GetDrain().GetMaintenance() != 0 && slices.Contains(OpenGrants(m), n.GetId())
}

// MayRunOn reports whether the command of a maintenance may run on n now, also after an abort.
func MayRunOn(m *v1.Maintenance, n *v1.Node) bool {
	return Active(m) && slices.Contains(OpenGrants(m), n.GetId()) || LeftOpen(m, n)
}

// MayStop returns the members that the work of a maintenance may stop now, also after an abort.
func MayStop(m *v1.Maintenance, node func(id string) *v1.Node) []string {
	members := GrantedMembers(m)
	for _, e := range m.GetNodes() {
		if Granted(e) && LeftOpen(m, node(e.GetNode())) {
			members = append(members, e.GetMembers()...)
		}
	}
	return members
}

// AgainstTakeOver returns why a user may not take these open grants unasked, or nil.
func AgainstTakeOver(m *v1.Maintenance, user string, grants []string) *v1.Reason {
	if len(grants) == 0 || user == m.GetActor() {
		return nil
	}
	return reasons.New(reasons.GrantOfOtherUser, "actor", m.GetActor(), "granted", reasons.List(grants))
}

// NoCaller returns who must act if nobody asks a running maintenance for nodes, or nil. m is a
// result of [Shown].
func NoCaller(m *v1.Maintenance) *v1.Reason {
	if m.GetState() != Running || m.GetConnected() {
		return nil
	}
	return reasons.New(reasons.MaintenanceNoCaller, "actor", m.GetActor(), "granted", reasons.List(OpenGrants(m)), "runs", reasons.Flag(runsCommand(m)))
}

// runsCommand reports whether the work of a maintenance is its caller's command.
func runsCommand(m *v1.Maintenance) bool { return m.GetSettings().GetWork() != Restart }
