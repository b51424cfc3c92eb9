package identity

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// ErrRevoked means that a certificate was revoked.
var ErrRevoked = errors.New("certificate was revoked")

// Party returns whom the certificate belongs to: member/m1, agent/node-1 or user/ann. A
// user may have certificates with several roles. Revocations cover all of them.
func (i Identity) Party() string {
	if i.Role.IsUser() {
		return "user/" + i.Name
	}
	return string(i.Role) + "/" + i.Name
}

// AllUsers is the party of a revocation that covers the certificates of every user. A restore or a recovery
// makes one, since the writes that it has lost may have revoked any of them. It does not cover hosts.
const AllUsers = "user/*"

// HostPrefix begins the name of a user that has joined with a token, such as the host of a balancer.
const HostPrefix = "host-"

// rootPrefix begins the name of the admin that root is on a member's host.
const rootPrefix = "root-of-"

// RootOf returns the admin that root is on the host of a member. It has its rights only while that member
// belongs to the cluster.
func RootOf(cluster, member string) Identity {
	return Identity{Cluster: cluster, Role: Admin, Name: rootPrefix + member}
}

// RootsMember returns the member for which RootOf returns this identity.
func (i Identity) RootsMember() (member string, isRoot bool) {
	member, isRoot = strings.CutPrefix(i.Name, rootPrefix)
	return member, isRoot && i.Role == Admin
}

// RevokedAt returns when the certificates of this identity were last revoked, or the zero time.
// ofParty returns that for one party.
func (i Identity) RevokedAt(ofParty func(party string) time.Time) time.Time {
	own := ofParty(i.Party())
	isHost := i.Role == Viewer && strings.HasPrefix(i.Name, HostPrefix)
	if !i.Role.IsUser() || isHost {
		return own
	}
	times := []time.Time{own, ofParty(AllUsers)}
	if member, isRoot := i.RootsMember(); isRoot {
		times = append(times, ofParty(Identity{Role: Member, Name: member}.Party()))
	}
	return slices.MaxFunc(times, time.Time.Compare)
}

// CheckRevoked returns an error if a certificate was revoked. revokedAt returns when the
// certificates of a party were last revoked, or the zero time.
func CheckRevoked(leaf *x509.Certificate, revokedAt func(party string) time.Time) error {
	who, err := FromCertificate(leaf)
	if err != nil {
		return err
	}
	at := who.RevokedAt(revokedAt)
	if at.IsZero() || leaf.NotBefore.After(at) {
		return nil
	}
	return fmt.Errorf("%w: those of %s were revoked at %s, and this one is valid from %s; fix: issue a new one",
		ErrRevoked, who.Party(), at.UTC().Format(time.RFC3339), leaf.NotBefore.UTC().Format(time.RFC3339))
}

// RefuseRevoked returns a copy of a client's configuration that also refuses certificates
// that were revoked. See CheckRevoked.
func RefuseRevoked(client *tls.Config, revokedAt func(party string) time.Time) *tls.Config {
	client = client.Clone()
	verify := client.VerifyConnection
	client.VerifyConnection = func(state tls.ConnectionState) error {
		if err := verify(state); err != nil {
			return err
		}
		return CheckRevoked(state.PeerCertificates[0], revokedAt)
	}
	return client
}
