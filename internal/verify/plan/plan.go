// Package plan decides what a verifier tries: which endpoints, with which account, and for which
// names it verifies certificates. It must not open a connection or know a password. Begin at Make.
package plan

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/mail/trust"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// The services that users reach.
const (
	MX         = "smtp-inbound"
	Submission = "submission"
	IMAP       = "imap"
	JMAP       = "jmap"
	POP3       = "pop3"
	WebDAV     = "webdav"
	Exchange   = service.Exchange
)

// Services returns the services that a verifier tries, in the order of its table.
func Services() []string { return []string{MX, Submission, IMAP, JMAP, POP3, WebDAV, Exchange} }

// Sends reports whether a service takes messages.
func Sends(service string) bool { return service == MX || service == Submission }

// Reads reports whether a service shows a mailbox.
func Reads(service string) bool { return service == IMAP || service == JMAP || service == POP3 }

// ErrNothing means that the cluster has nothing to try.
var ErrNothing = errors.New("no node is assigned a service that users reach; fix: apply a topology, or see `roster status`")

// Account is a mailbox for tests.
type Account struct {
	Address string
	// Store is its store, or the node of a local store. Empty: the cluster's only store.
	Store string
}

// Domain returns the domain of the address.
func (a Account) Domain() string { return a.Address[strings.LastIndex(a.Address, "@")+1:] }

// Options has what the operator says about names and ports.
type Options struct {
	// Via has the public names or addresses.
	Via []string
	// Ports has their ports by the names of a balancer's backends, such as imap-tls. 0 leaves one out.
	Ports map[string]uint16
	// Balancers are those that the members know.
	Balancers []*v1.Balancer
	// TLSNames replaces the names for which the certificates of nodes are verified.
	TLSNames []string
}

// Target is one endpoint with one account.
type Target struct {
	// Exactly one of Node and Via is set. Via is a public address, or the name of a balancer.
	Node, Via string
	Service   string
	Endpoint  *v1.Endpoint
	// Account is the zero value if there is none.
	Account Account
	// The certificate must be valid for one of Names. ServerName is the name that the client asks for.
	Names      []string
	ServerName string
	// Obstacle and Why are set if the target cannot be tried.
	Obstacle v1.VerifyObstacle
	Why      string

	store string
}

// Host returns the node or the public address.
func (t Target) Host() string { return cmp.Or(t.Node, t.Via) }

// Address returns the host and port to dial, or "" without an endpoint.
func (t Target) Address() string {
	if t.Endpoint == nil {
		return ""
	}
	return net.JoinHostPort(t.Endpoint.GetHost(), fmt.Sprint(t.Endpoint.GetPort()))
}

// Blocked reports whether the target cannot be tried.
func (t Target) Blocked() bool { return t.Obstacle != v1.VerifyObstacle_VERIFY_OBSTACLE_UNSPECIFIED }

func (t Target) blockedBy(obstacle v1.VerifyObstacle, why string) Target {
	if !t.Blocked() {
		t.Obstacle, t.Why = obstacle, why
	}
	return t
}

// Make returns the targets, sorted by node, with the public addresses last. Their number is linear in
// the numbers of endpoints and accounts.
func Make(traffic *v1.Traffic, accounts []Account, o Options) ([]Target, error) {
	var targets []Target
	for _, b := range traffic.GetBackends() {
		if slices.Contains(Services(), b.GetService()) && slices.ContainsFunc(b.GetServers(), isInUse) {
			targets = slices.Concat(targets, ofNodes(b), o.ofPublicAddresses(b), o.ofBalancers(b))
		}
	}
	if len(targets) == 0 {
		return nil, ErrNothing
	}
	targets, err := withAccounts(withoutSharedAddresses(targets), accounts)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(targets, func(a, b Target) int {
		byService := slices.Index(Services(), a.Service) - slices.Index(Services(), b.Service)
		return cmp.Or(cmp.Compare(a.Via, b.Via), cmp.Compare(a.Node, b.Node), byService)
	})
	return slice.Map(targets, o.withNames), nil
}

func isInUse(s *v1.BackendServer) bool {
	return s.GetGetsClients() || s.GetVerdict() != v1.Verdict_VERDICT_UNSPECIFIED
}

// IsTested reports whether a verifier tests a server: it gets clients, or will once it has passed.
func IsTested(s *v1.BackendServer) bool { return s.GetGetsClients() || s.GetAwaitsTest() }

// ofNodes returns the targets on the nodes that are tested. If none gets clients, it names those that
// should, so that a lost service does not look like a success.
func ofNodes(b *v1.Backend) (targets []Target) {
	served := slices.ContainsFunc(b.GetServers(), (*v1.BackendServer).GetGetsClients)
	for _, s := range slice.Filter(b.GetServers(), isInUse) {
		t := Target{Node: s.GetNode(), Service: b.GetService(), store: storeOf(b)}
		switch {
		case !served:
			targets = append(targets, t.blockedBy(v1.VerifyObstacle_VERIFY_OBSTACLE_NODE_LEFT, "no node gets the clients of "+b.GetName()))
		case !IsTested(s):
		case len(s.GetEndpoints()) == 0:
			targets = append(targets, t.blockedBy(v1.VerifyObstacle_VERIFY_OBSTACLE_UNSUPPORTED, "the agent's config names no endpoint"))
		default:
			for _, t.Endpoint = range usersEndpoints(t.Service, s.GetEndpoints()) {
				targets = append(targets, t)
			}
		}
	}
	return targets
}

// usersEndpoints returns one endpoint for each port. Users do not log in by HTTP where there is HTTPS.
func usersEndpoints(name string, all []*v1.Endpoint) (chosen []*v1.Endpoint) {
	if service.Of(name).Web && slices.ContainsFunc(all, isImplicit) {
		all = slice.Filter(all, isImplicit)
	}
	seen := make(map[uint32]bool)
	for _, e := range all {
		// Only balancers may use the port with the header that stands beside another one.
		isDirect := func(other *v1.Endpoint) bool { return other.GetProxyProtocol() == 0 && trust.Alike(e, other) }
		if e.GetProxyProtocol() != 0 && slices.ContainsFunc(all, isDirect) {
			continue
		}
		if !seen[e.GetPort()] {
			chosen = append(chosen, e)
		}
		seen[e.GetPort()] = true
	}
	return chosen
}

func isImplicit(e *v1.Endpoint) bool { return e.GetTls() == v1.Tls_TLS_IMPLICIT }

// withoutSharedAddresses blocks an address that several nodes name, such as 127.0.0.1:143. One
// server would pass for all of them.
func withoutSharedAddresses(targets []Target) []Target {
	nodes := make(map[[2]string]int)
	for _, t := range targets {
		if t.Node != "" {
			nodes[[2]string{t.Service, t.Address()}]++
		}
	}
	return slice.Map(targets, func(t Target) Target {
		if t.Node == "" || nodes[[2]string{t.Service, t.Address()}] == 1 {
			return t
		}
		return t.blockedBy(v1.VerifyObstacle_VERIFY_OBSTACLE_UNREACHABLE, "several nodes name this address; fix: give each endpoint its node's own host")
	})
}
