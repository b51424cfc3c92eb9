package fsm

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"roster/proto/enum"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// A balancer can pose as any client, and a verifier is exempt from bans. Both have the certificate of a viewer.
// So the state records which hosts have joined with a token that an admin has made for such a job.

// Limits for the trusted hosts, and for the addresses of one.
const (
	maxTrustedHosts  = 256
	MaxHostAddresses = 16
)

// These precede a host's name in its party and in its identity.
const (
	partyHost    = "user/host-"
	identityHost = "/viewer/host-"
)

// VerifierSuffix follows a verifier's name in the name of its host. A renderer on that host has the plain name.
const VerifierSuffix = "-verify"

// TrustedHosts returns the hosts that have joined as a balancer or a verifier, sorted by name.
func (s *State) TrustedHosts() []*storev1.TrustedHost { return tableTrustedHosts.all(s.db.Txn(false)) }

// TrustedHost returns the record of the host with an identity, or nil.
func (s *State) TrustedHost(identity string) *storev1.TrustedHost {
	return tableTrustedHosts.find(s.db.Txn(false), hostOf(identity))
}

// GrantsTrust reports whether a kind of token makes its host a trusted one.
func GrantsTrust(kind v1.TokenKind) bool {
	return kind == v1.TokenKind_TOKEN_KIND_BALANCER || kind == v1.TokenKind_TOKEN_KIND_VERIFIER
}

// IsForHost reports whether a kind of token gives the certificate of a viewer.
func IsForHost(kind v1.TokenKind) bool {
	return kind == v1.TokenKind_TOKEN_KIND_VIEWER || GrantsTrust(kind)
}

// hostOf returns the name under which the host with an identity has joined, or "".
func hostOf(identity string) string {
	_, name, _ := strings.Cut(identity, identityHost)
	return name
}

// admitHost returns why a token may not give a name to a host. Otherwise it stores the trust that the token grants.
// All certificates of one name have one identity, so no host with another kind of token may get or keep one.
func (d *draft) admitHost(name string, kind v1.TokenKind) *storev1.Result {
	before := d.trustedHosts.get(name)
	if before != nil && before.GetKind() != kind {
		return refused(codeAlreadyExists, reasons.HostIsTrusted, "name", name, "party", partyHost+name)
	}
	if !GrantsTrust(kind) {
		return nil
	}
	if count := len(d.trustedHosts.list()); before == nil && count >= maxTrustedHosts {
		return refused(codeResourceExhausted, reasons.Full, "count", reasons.Number(count), "kind", "balancers and verifiers")
	}
	d.revoke(partyHost + name)
	// A balancer that joins again serves clients meanwhile, so it keeps its addresses.
	d.trustedHosts.put(&storev1.TrustedHost{Name: name, Kind: kind, Addresses: before.GetAddresses()})
	return nil
}

func (d *draft) putHostAddresses(c *storev1.PutHostAddresses) *storev1.Result {
	before := d.trustedHosts.get(hostOf(d.env.GetCaller()))
	if before == nil {
		return invalid(errors.New("the caller has not joined as a balancer or a verifier"))
	}
	addresses := sortedOnce(c.GetAddresses())
	if err := checkHostAddresses(addresses); err != nil {
		return invalid(err)
	}
	if slices.Equal(addresses, before.GetAddresses()) {
		return &storev1.Result{}
	}
	d.trustedHosts.put(&storev1.TrustedHost{Name: before.GetName(), Kind: before.GetKind(), Addresses: addresses})
	d.emit(&v1.Event{Kind: eventHostTrusted, Message: reasons.OfEvent(eventHostTrusted,
		"kind", enum.Word(before.GetKind()), "name", before.GetName(), "addresses", reasons.List(addresses))})
	return &storev1.Result{Changed: true}
}

func checkHostAddresses(all []string) error {
	if len(all) > MaxHostAddresses {
		return fmt.Errorf("the host has %d addresses; at most %d", len(all), MaxHostAddresses)
	}
	for _, text := range all {
		if ip, err := netip.ParseAddr(text); err != nil || !NamesOneHost(ip) {
			return fmt.Errorf("%q is not the IP address of one host", clip(text))
		}
	}
	return nil
}

// NamesOneHost reports whether an address may be trusted. Loopback and link-local addresses mean another host
// on each node.
func NamesOneHost(ip netip.Addr) bool { return ip.IsGlobalUnicast() && !ip.Is4In6() && ip.Zone() == "" }

// distrust ends the trust in the hosts of a kind that have one of some names, and reports whether there was one.
func (d *draft) distrust(kind v1.TokenKind, names ...string) (found bool) {
	for _, name := range names {
		if d.trustedHosts.get(name).GetKind() == kind {
			d.trustedHosts.drop(name)
			found = true
		}
	}
	return found
}

// hostLeftBy returns the host of an actor whose report is forgotten, or "" if it makes a further report.
// actors has the actor of each report, also of that one.
func hostLeftBy(actor string, actors []string) string {
	if i := slices.Index(actors, actor); i < 0 || slices.Contains(actors[i+1:], actor) {
		return ""
	}
	return hostOf(actor)
}
