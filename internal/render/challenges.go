package render

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// A daemon that renews its certificate by ACME must answer a challenge, which the authority sends to the
// name that clients dial. That name leads to the balancer. Any node of the store may get the challenge,
// since such daemons keep the answer in their store.

// httpChallengePort is the port to which an authority sends an HTTP-01 challenge.
const httpChallengePort = 80

// challenges has the ways on which challenges reach the nodes. Only HAProxy has them.
type challenges struct {
	// TLS has the listeners that must not end the TLS of a TLS-ALPN-01 challenge, by their port.
	TLS map[uint16]*tlsChallenges
	// HTTP is nil unless a port is open only for HTTP-01 challenges.
	HTTP *Listener
}

// tlsChallenges takes the challenges out of a listener's connections, before their handshake.
type tlsChallenges struct {
	Backend *Backend
	// Socket is the name of the abstract socket at which HAProxy passes all other clients to itself.
	Socket string
}

// challengesOf gives the built-in template what an operator's template does not get.
func challengesOf(c *Config) challenges { return c.challenges }

// isChallenge reports whether a backend gets only challenges. The balancer must not verify its servers: a node
// needs a challenge just while its certificate is not trusted, and the request has no secret.
func isChallenge(b *Backend) bool { return b.isChallenge }

// addChallenges lets challenges through to the nodes. It needs the listeners.
func (c *Config) addChallenges(in *v1.Traffic, o Options, can abilities) error {
	c.challenges.TLS = make(map[uint16]*tlsChallenges)
	for _, l := range c.Listeners {
		if !l.EndsTLS {
			continue
		}
		candidates := slice.Map(l.backends(), func(b *Backend) *v1.Backend { return b.from })
		if b := challengeBackend(l.Port, candidates, implicitTLS, o, can); b != nil {
			// All programs in one network share the names of abstract sockets.
			socket := fmt.Sprintf("roster-%.6x", sha256.Sum256([]byte(strings.Join(l.Addresses, " "))))
			c.challenges.TLS[l.Port] = &tlsChallenges{Backend: b, Socket: socket}
		}
	}
	if !o.ACMEHTTP {
		return nil
	}
	return c.addHTTPChallenges(in, o, can)
}

// addHTTPChallenges opens the port for HTTP-01, unless that port leads to a web service already.
func (c *Config) addHTTPChallenges(in *v1.Traffic, o Options, can abilities) error {
	if i := slices.IndexFunc(c.Listeners, func(l *Listener) bool { return l.Port == httpChallengePort }); i >= 0 {
		if l := c.Listeners[i]; !l.Backend.HTTP || l.EndsTLS {
			return fmt.Errorf("--acme-http needs port %d, and %s has it\n  fix: give %[2]s another --port", httpChallengePort, l.Backend.Name)
		}
		return nil
	}
	var candidates []*v1.Backend
	for _, b := range in.GetBackends() {
		isMain := b.GetName() == b.GetService() || slices.Contains(b.GetAliases(), b.GetService())
		if isMain && service.Of(b.GetService()).Web {
			candidates = append(candidates, b)
		}
	}
	if b := challengeBackend(httpChallengePort, candidates, either, o, can); b != nil {
		b.HTTP = true
		c.challenges.HTTP = &Listener{Port: httpChallengePort, Addresses: o.addresses(httpChallengePort, true), Backend: b}
	}
	return nil
}

// challengeBackend returns the servers of the first candidate that has endpoints of a kind, or nil.
func challengeBackend(port uint16, candidates []*v1.Backend, kind endpointKind, o Options, can abilities) *Backend {
	for _, from := range candidates {
		b := &Backend{Name: fmt.Sprintf("port-%d:acme", port), Service: from.GetService(), from: from, kind: kind, isChallenge: true}
		new(Config).addServers(b, Options{Region: o.Region}, can) // the service's own backend has the notes
		if len(b.Servers) > 0 {
			return b
		}
	}
	return nil
}
