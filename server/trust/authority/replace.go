package authority

import (
	"crypto/x509"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/identity"
	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/trust/party"
)

// Replacing (rotating) the authority takes three steps. Each step writes a new record of
// the authorities. Members and agents then renew their certificates.
//
//  1. Both authorities are trusted. The old one issues certificates.
//  2. The new one issues certificates.
//  3. Only the new one is trusted.
//
// Each step waits until all members and nodes have renewed after the previous step. Step
// 3 also waits until the user certificates from the old authority have expired. Users
// renew their certificates before then, so they do not lose access.

// ErrReplacing means that a replacement is in progress.
var ErrReplacing = errors.New("the authority is being replaced already: `roster ca status` says what that waits for")

// ErrNotReplacing means that there is no replacement in progress.
var ErrNotReplacing = errors.New("the authority is not being replaced: begin with `roster ca rotate`")

// BeginReplacement returns the record for the first step.
func (s *Signer) BeginReplacement() (*storev1.Authorities, error) {
	now := s.Machine.State().Authorities()
	if now == nil {
		return nil, ErrExternal
	}
	if len(now.GetAuthorities()) > 1 {
		return nil, ErrReplacing
	}
	key, err := readUnsealKey(s.Dir)
	if err != nil {
		return nil, err
	}
	old, err := unseal(now.GetAuthorities()[0], key)
	if err != nil {
		return nil, err
	}
	next := proto.CloneOf(now)
	made, successor, err := newAuthority(s.Machine.State().Cluster().GetName(), key)
	if err != nil {
		return nil, err
	}
	if made.CrossCertificate, err = old.CertifyAuthority(successor); err != nil {
		return nil, err
	}
	next.Authorities = append(next.Authorities, made)
	return next, nil
}

// NextStep returns the record for the next step of a replacement, or nil if there is
// none in progress.
func NextStep(now *storev1.Authorities, at time.Time) *storev1.Authorities {
	if len(now.GetAuthorities()) < 2 {
		return nil
	}
	next := proto.CloneOf(now)
	if now.GetIssuer() == 0 {
		next.Issuer, next.IssuerTime = 1, timestamppb.New(at)
		return next
	}
	next.Authorities, next.Issuer = next.GetAuthorities()[1:], 0
	return next
}

// Ending reports whether less than a quarter of the authority's lifetime is left. The
// cluster should then replace it: with an expired authority, members cannot connect.
func Ending(now *storev1.Authorities, at time.Time) bool {
	if len(now.GetAuthorities()) != 1 {
		return false
	}
	certificate, err := x509.ParseCertificate(now.GetAuthorities()[0].GetCertificate())
	return err == nil && at.After(certificate.NotAfter.Add(-certificate.NotAfter.Sub(certificate.NotBefore)/4))
}

// EndTime returns when the last user certificate from the old authority expires. It
// returns the zero time unless a replacement is in step 2.
func EndTime(a *storev1.Authorities) time.Time {
	if len(a.GetAuthorities()) < 2 || a.GetIssuer() == 0 {
		return time.Time{}
	}
	return a.GetIssuerTime().AsTime().Add(a.GetValidity().AsDuration())
}

// Waiting returns the names of the members and the ids of the nodes whose certificate
// files do not match the current authorities yet. It omits those that cannot renew their
// certificates, because these were revoked or have expired. They get the current
// authorities when they join again.
func Waiting(state *fsm.State) (members, nodes []string) {
	want, validity := TrustHash(state.Authorities()), state.Authorities().GetValidity().AsDuration()
	for _, m := range state.Members() {
		if m.GetTrust() != want && !party.Revoked(state, identity.Member, m.GetName()) {
			members = append(members, m.GetName())
		}
	}
	for _, n := range state.Nodes() {
		expired := n.GetState() == v1.NodeState_NODE_STATE_DOWN && state.Time().Sub(n.GetStateChangeTime().AsTime()) > validity
		if n.GetTrust() != want && n.GetRenamedTo() == "" && !expired && !party.Revoked(state, identity.Agent, n.GetId()) {
			nodes = append(nodes, n.GetId())
		}
	}
	return members, nodes
}
