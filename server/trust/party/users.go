package party

import (
	"cmp"
	"crypto/x509"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/identity"
	"roster/fsm"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// user is what is known about the certificates of one name and role.
type user struct {
	// created is the newest event user.created, or nil.
	created *v1.Event
	// issued is the earliest time at which the newest known certificate can have been issued.
	issued time.Time
	// acted is the time of the user's last change.
	acted time.Time
	// expires is when the newest known certificate expires, or zero.
	expires time.Time
}

// Users returns the known users, sorted by Key.
func Users(state *fsm.State, seen []*x509.Certificate) (users []*v1.User) {
	for who, u := range usersOf(state, seen) {
		one := &v1.User{Name: who.Name, Role: string(who.Role), CreateTime: u.created.GetTime(), Actor: u.created.GetActor()}
		if !u.expires.IsZero() {
			one.ExpireTime = timestamppb.New(u.expires)
		}
		if at := who.RevokedAt(state.RevokedAt); u.revokedBy(at) {
			one.RevokeTime = timestamppb.New(at)
		}
		users = append(users, one)
	}
	slices.SortFunc(users, func(a, b *v1.User) int { return cmp.Compare(Key(a), Key(b)) })
	return users
}

// Key returns a text that sorts users by name and role.
func Key(u *v1.User) string { return u.GetName() + " " + u.GetRole() }

// WaitingUsers returns the names of the users who would lose their access if a replacement
// of the authority ended now, sorted. It returns nil if no replacement is in progress.
func WaitingUsers(state *fsm.State, seen []*x509.Certificate, now time.Time) (names []string) {
	authorities := state.Authorities()
	if len(authorities.GetAuthorities()) < 2 {
		return nil
	}
	for who, u := range usersOf(state, seen) {
		if _, isRoot := who.RootsMember(); isRoot {
			continue // its member renews it
		}
		renewed := authorities.GetIssuer() == 1 && u.issued.After(authorities.GetIssuerTime().AsTime())
		expired := !u.expires.IsZero() && now.After(u.expires) && u.acted.Before(u.expires)
		if !renewed && !expired && !u.revokedBy(who.RevokedAt(state.RevokedAt)) {
			names = append(names, who.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// revokedBy reports whether a revocation at this time covers all known certificates.
func (u *user) revokedBy(at time.Time) bool {
	return !at.IsZero() && !u.issued.After(at) && !u.acted.After(at)
}

func usersOf(state *fsm.State, seen []*x509.Certificate) map[identity.Identity]*user {
	users, byURI := map[identity.Identity]*user{}, map[string]*user{}
	of := func(uri string) *user {
		if byURI[uri] == nil {
			byURI[uri] = &user{} // it is discarded if the URI is not a user's
			if who, err := identity.Parse(uri); err == nil && who.Role.IsUser() {
				users[who] = byURI[uri]
			}
		}
		return byURI[uri]
	}
	own, validity := state.Authorities() != nil, state.Authorities().GetValidity().AsDuration()
	if own {
		of(identity.Identity{Cluster: state.Cluster().GetName(), Role: identity.Admin, Name: "admin"}.URI()) // init and restore create it
	}
	for _, c := range seen {
		if who, err := identity.FromCertificate(c); err == nil {
			u := of(who.URI())
			u.issued, u.expires = c.NotBefore, c.NotAfter
		}
	}
	for _, c := range state.NotedCertificates() {
		u := of(c.GetIdentity())
		if u.expires = moment.Later(u.expires, c.GetExpireTime().AsTime()); own {
			u.issued = moment.Later(u.issued, u.expires.Add(-validity))
		}
	}
	eachEvent(state, func(e *v1.Event) {
		at, args := e.GetTime().AsTime(), e.GetMessage().GetArgs()
		switch e.GetKind() {
		case fsm.EventAccessRefused:
			return // its actor has no access
		case fsm.EventCertificateRenewed:
			u := of(args["identity"])
			u.issued = moment.Later(u.issued, at)
		case fsm.EventTokenUsed:
			role, name := joined(args)
			u := of(identity.Identity{Cluster: state.Cluster().GetName(), Role: role, Name: name}.URI())
			u.issued = moment.Later(u.issued, JoinedAt(identity.Role(args["kind"]).TokenKind(), at))
		case fsm.EventUserCreated:
			u := of(args["subject"])
			u.created, u.issued = cmp.Or(u.created, e), moment.Later(u.issued, at)
			// Certificates are backdated by at most a tenth of their life. So one that expires
			// much earlier is not the certificate of this event.
			if u.expires.Before(at.Add(validity - validity/10 - time.Second)) {
				u.expires = at.Add(validity)
			}
		}
		u := of(e.GetActor())
		u.acted = moment.Later(u.acted, at)
	})
	return users
}
