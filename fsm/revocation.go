package fsm

import (
	"errors"
	"maps"
	"strings"
	"time"

	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// A party is the owner of a certificate, such as "agent/mail-1". Removing a node or a
// member revokes the certificates of the party with one of these prefixes.
const (
	partyAgent  = "agent/"
	partyMember = "member/"
)

// Revocations returns all revocations, sorted by party.
func (s *State) Revocations() []*v1.Revocation {
	return slice.Map(sortedKeys(s.revocations), func(party string) *v1.Revocation { return s.revocations[party] })
}

// RevokedMembers returns the revocations of members, sorted by party. Members send this
// list to agents.
func (s *State) RevokedMembers() []*v1.Revocation { return s.revokedMembers }

// RevokedAt returns when the certificates of a party, such as user/anna, were last
// revoked. It is zero if they never were. Certificates that became valid later are
// accepted.
func (s *State) RevokedAt(party string) time.Time {
	if r := s.revocations[party]; r != nil {
		return r.GetRevokeTime().AsTime()
	}
	return time.Time{}
}

// revokeCertificates revokes the certificates that a party has now.
func (d *draft) revokeCertificates(c *storev1.RevokeCertificates) *storev1.Result {
	if err := checkText("party", c.GetParty(), maxName+len(partyMember)); err != nil {
		return invalid(err)
	}
	if _, name, _ := strings.Cut(c.GetParty(), "/"); name == "" {
		return invalid(errors.New("party must be KIND/NAME, such as user/anna"))
	}
	d.revoke(c.GetParty())
	d.emit(&v1.Event{Kind: EventCertificateRevoked, Message: reasons.OfEvent(EventCertificateRevoked, "party", c.GetParty())})
	return &storev1.Result{Changed: true}
}

// revoke records a revocation, which also ends the trust in a host. If there are too many, it deletes
// the oldest revocation.
func (d *draft) revoke(party string) {
	if host, is := strings.CutPrefix(party, partyHost); is {
		d.trustedHosts.drop(host)
	}
	d.revocations = maps.Clone(d.revocations)
	if d.revocations == nil {
		d.revocations = map[string]*v1.Revocation{}
	}
	d.revocations[party] = &v1.Revocation{Party: party, RevokeTime: d.env.GetTime(), Actor: d.env.GetCaller()}
	oldest := party
	if len(d.revocations) > d.limits.revocations {
		for _, key := range sortedKeys(d.revocations) {
			if d.revocations[key].GetRevokeTime().AsTime().Before(d.revocations[oldest].GetRevokeTime().AsTime()) {
				oldest = key
			}
		}
		delete(d.revocations, oldest)
	}
	if ofMember(party) || ofMember(oldest) {
		d.revokedMembers = nil
		for _, key := range sortedKeys(d.revocations) {
			if ofMember(key) {
				d.revokedMembers = append(d.revokedMembers, d.revocations[key])
			}
		}
	}
}

func ofMember(party string) bool { return strings.HasPrefix(party, partyMember) }
