// Package party finds out who has a certificate of the cluster: users, agents and members.
// The state has no table of certificates, so the answers come from records and events.
// They may be incomplete, since old events are deleted and a restore loses new ones.
//
// The package must not issue, revoke or refuse certificates. Its functions have no side
// effects. Begin reading at Known.
package party

import (
	"cmp"
	"crypto/x509"
	"maps"
	"slices"
	"time"

	"roster/client/identity"
	"roster/fsm"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Known returns all known parties, such as user/anna and agent/mail-1, sorted. seen are the
// certificates that this member has seen.
func Known(state *fsm.State, seen []*x509.Certificate) []string {
	known := map[string]bool{}
	add := func(role identity.Role, name string) { known[identity.Identity{Role: role, Name: name}.Party()] = true }
	for who := range usersOf(state, seen) {
		add(who.Role, who.Name)
	}
	for _, m := range state.Members() {
		add(identity.Member, m.GetName())
		if state.Authorities() != nil {
			add(identity.Admin, identity.RootOf("", m.GetName()).Name)
		}
	}
	for _, n := range state.Nodes() {
		add(identity.Agent, n.GetId())
	}
	for _, c := range seen {
		if who, err := identity.FromCertificate(c); err == nil {
			add(who.Role, who.Name)
		}
	}
	eachEvent(state, func(e *v1.Event) {
		switch args := e.GetMessage().GetArgs(); e.GetKind() {
		case fsm.EventTokenUsed:
			add(joined(args))
		case fsm.EventMemberRemoved:
			add(identity.Member, args["name"])
		}
	})
	return slices.Sorted(maps.Keys(known))
}

// joined returns the party of an event about the use of a join token.
func joined(args map[string]string) (identity.Role, string) {
	role := identity.Role(args["kind"])
	if fsm.IsForHost(role.TokenKind()) {
		return identity.Viewer, identity.HostPrefix + args["name"]
	}
	if role == identity.Backup {
		return role, identity.HostPrefix + args["name"]
	}
	return role, args["name"]
}

// JoinedAt returns the time from which a party counts as joined, if it has used a token at some time. A token that
// grants trust revokes the earlier certificates of its name at that very time.
func JoinedAt(kind v1.TokenKind, used time.Time) time.Time {
	if fsm.GrantsTrust(kind) {
		return used.Add(time.Nanosecond)
	}
	return used
}

// KnowsAll reports whether Known has every party that got a certificate from the cluster's own
// authority. It has not after a restore or a recovery, or once the events of operators no longer
// reach back to the start of the cluster.
func KnowsAll(state *fsm.State) bool {
	start := lastEvent(state, func(e *v1.Event) bool {
		return e.GetKind() == fsm.EventEpochRaised || e.GetKind() == fsm.EventClusterInitialised
	})
	return start.GetKind() == fsm.EventClusterInitialised
}

// IsMember reports whether the cluster has a member with this name.
func IsMember(state *fsm.State, name string) bool {
	return slice.Find(state.Members(), (*v1.Member).GetName, name) != nil
}

// Former reports whether a member certificate of the cluster's own authority must be from
// before the last restore or recovery: its owner is not a member, and has not used a join
// token since. Such an owner may have joined after the snapshot, so that no revocation
// names it.
func Former(state *fsm.State, name string) bool {
	if IsMember(state, name) {
		return false
	}
	last := lastEvent(state, func(e *v1.Event) bool {
		return e.GetKind() == fsm.EventEpochRaised || usedToken(e, identity.Member, name)
	})
	return last.GetKind() == fsm.EventEpochRaised
}

// Revoked reports whether the certificates of an agent or a member were revoked, and it has
// not used a join token since.
func Revoked(state *fsm.State, role identity.Role, name string) bool {
	party := identity.Identity{Role: role, Name: name}.Party()
	if state.RevokedAt(party).IsZero() {
		return false
	}
	// A restore gives its member a new certificate without a token. Its revocations have no actor.
	last := lastEvent(state, func(e *v1.Event) bool {
		revokes := e.GetKind() == fsm.EventCertificateRevoked && e.GetMessage().GetArgs()["party"] == party && e.GetActor() != ""
		return revokes || usedToken(e, role, name) || role == identity.Member && e.GetKind() == fsm.EventEpochRaised
	})
	return last.GetKind() == fsm.EventCertificateRevoked
}

func usedToken(e *v1.Event, role identity.Role, name string) bool {
	hasRole, hasName := joined(e.GetMessage().GetArgs())
	return e.GetKind() == fsm.EventTokenUsed && hasRole == role && hasName == name
}

// lastEvent returns the newest stored event that matches, or nil.
func lastEvent(state *fsm.State, matches func(*v1.Event) bool) *v1.Event {
	found, _, _ := state.LastEvents(0, 1, matches) // without an index, it cannot fail
	return cmp.Or(found...)
}

// eachEvent visits all stored events, newest first.
func eachEvent(state *fsm.State, visit func(*v1.Event)) {
	lastEvent(state, func(e *v1.Event) bool { visit(e); return false })
}
