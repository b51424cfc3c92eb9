package render

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pires/go-proxyproto"

	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

const (
	// verifyWithin limits one try of all nodes. No new file is rendered meanwhile.
	verifyWithin = 3 * time.Second
	// verifyEvery is the pause after a try that has failed.
	verifyEvery = time.Minute
	// mostNames limits the names of the balancer's certificate that are tried.
	mostNames = 8
)

// verifiedName matches the name that the nodes' certificates must have, in a file for HAProxy.
var verifiedName = regexp.MustCompile(` verifyhost ([A-Za-z0-9._-]+)`)

// NodeTLS finds out whether HAProxy can use TLS for the requests that it has decrypted. The nodes need a
// certificate that this host trusts, for one of the names in the balancer's own certificate.
type NodeTLS struct {
	last  nodeTrust
	tried time.Time
}

// nodeTrust has the name that HAProxy verifies at the nodes, or else the reason why there is none.
type nodeTrust struct {
	name  string
	fault error
}

// choose returns the trust for the next file.
//
// A file with TLS never goes back to plain HTTP, or anybody between the hosts could cause that. From then
// on, HAProxy's own check finds a node that it cannot verify.
func (n *NodeTLS) choose(ctx context.Context, in *v1.Traffic, o Options) nodeTrust {
	if found := verifiedName.FindSubmatch(o.Last); found != nil && n.last.name == "" {
		n.last = nodeTrust{name: string(found[1])}
	}
	names, err := namesIn(o.HTTPSCert)
	servers := tlsServers(in, o)
	if slices.Contains(names, n.last.name) || len(servers) == 0 || time.Since(n.tried) < verifyEvery {
		return n.last
	}
	next := nodeTrust{fault: err}
	if err == nil {
		next = verifyAll(ctx, servers, names, cmp.Or(o.Host.CAFile, caFiles[0]))
	}
	if next.name != "" || n.last.name == "" {
		n.last = next
	}
	n.tried = time.Now()
	return n.last
}

// namesIn returns names that clients can dial with the certificate in a file.
func namesIn(file string) (names []string, err error) {
	pair, err := tls.LoadX509KeyPair(file, file)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", file, err)
	}
	for _, name := range pair.Leaf.DNSNames {
		if name = strings.Replace(name, "*", "mail", 1); isName(name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%s has no host name", file)
	}
	return names, nil
}

// tlsServers returns the endpoints to which HAProxy would now send requests with TLS.
func tlsServers(in *v1.Traffic, o Options) (all []Server) {
	o.trust = nodeTrust{name: "any"}
	c, err := newConfig(in, o, haproxyAbilities)
	if err != nil {
		return nil // the format reports it
	}
	for _, b := range c.Backends {
		for _, s := range b.Servers {
			known := slices.ContainsFunc(all, func(other Server) bool { return other.Address == s.Address })
			if b.HTTP && s.TLS && s.GetsClients && !known {
				all = append(all, s)
			}
		}
	}
	return all
}

// verifyAll returns the first name for which all servers have a trusted certificate.
func verifyAll(ctx context.Context, servers []Server, names []string, caFile string) nodeTrust {
	authorities, err := os.ReadFile(caFile)
	if err != nil {
		return nodeTrust{fault: err}
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authorities)
	ctx, cancel := context.WithTimeout(ctx, verifyWithin)
	defer cancel()
	var first error
	for _, name := range names[:min(len(names), mostNames)] {
		faults := make([]error, len(servers))
		var trying sync.WaitGroup
		for i, s := range servers {
			trying.Go(func() {
				if err := verify(ctx, s, &tls.Config{ServerName: name, RootCAs: roots}); err != nil {
					faults[i] = fmt.Errorf("%s at %s: %w", s.Node, s.Address, lasting(err))
				}
			})
		}
		trying.Wait()
		fault := cmp.Or(faults...)
		if fault == nil {
			return nodeTrust{name: name}
		}
		first = cmp.Or(first, fault)
	}
	return nodeTrust{fault: first}
}

// verify makes the handshake that HAProxy would make.
func verify(ctx context.Context, s Server, config *tls.Config) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.Address)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if s.Proxy != 0 {
		if _, err := proxyproto.HeaderProxyFromAddrs(byte(s.Proxy), conn.LocalAddr(), conn.RemoteAddr()).WriteTo(conn); err != nil {
			return err
		}
	}
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		return err
	}
	for _, chain := range secure.ConnectionState().VerifiedChains {
		if top := chain[len(chain)-1]; bytes.Equal(top.RawIssuer, top.RawSubject) {
			return nil
		}
	}
	return errors.New("HAProxy needs the root of its certificate's chain, and this host trusts only a part")
}

// lasting returns an error without the time or the port of one try. It stands in the file, where each new
// text causes a reload.
func lasting(err error) error {
	if invalid, is := errors.AsType[x509.CertificateInvalidError](err); is && invalid.Reason == x509.Expired {
		return errors.New("its certificate is not valid now")
	}
	if _, is := errors.AsType[*tls.CertificateVerificationError](err); is {
		return errors.New("its certificate is not trusted, or lacks the names of --https-cert")
	}
	if _, is := errors.AsType[net.Error](err); is {
		return errors.New("it does not answer")
	}
	return err
}

// notePlainToNodes adds a note if the balancer decrypts requests, and sends them on to another host as they are.
func (c *Config) notePlainToNodes(o Options, can abilities) {
	isExposed := func(s Server) bool { return !s.TLS && hostport.Machine(s.Host) != "" }
	exposes := func(b *Backend) bool { return b.HTTP && slices.ContainsFunc(b.Servers, isExposed) }
	if o.HTTPSCert == "" || can.own || !slices.ContainsFunc(c.Backends, exposes) {
		return
	}
	const effect = "the passwords of web clients go to the nodes without TLS"
	switch {
	case !can.verifiesNodes:
		c.note(PlainToNodes, "%s; fix: use HAProxy with --node-tls", effect)
	case o.trust.fault != nil:
		c.note(PlainToNodes, "%s, since --node-tls fails: %s; fix: correct that, as docs/operate/traffic.md#tls-for-jmap-and-webdav says", effect, oneLine(o.trust.fault.Error()))
	default:
		c.note(PlainToNodes, "%s; fix: use --node-tls, and give each web service an endpoint with `tls: implicit` on each node", effect)
	}
}
