package render

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/pires/go-proxyproto"
)

const (
	// tryWithin limits one trial of all endpoints. No new file is rendered meanwhile.
	tryWithin = 3 * time.Second
	// The pause after a failed trial doubles from firstPause to longestPause.
	firstPause, longestPause = 2 * time.Second, time.Minute
	// mostNames limits the names that are tried at one endpoint.
	mostNames = 8
)

// Trials connects to an endpoint as the balancer would, before a file relies on it. The zero value is ready.
type Trials struct {
	// last has the last trial of each address that is still of interest.
	last map[string]trial
}

// attempt is an endpoint to try.
type attempt struct {
	Server
	// greets is true if the server speaks first. verifies is true if the balancer must verify its certificate.
	greets, verifies bool
	// names and selfSigned are what its agent says about that certificate.
	names      []string
	selfSigned []byte
}

// subject changes whenever an earlier result no longer counts.
func (a attempt) subject() string { return fmt.Sprint(a.beginning(), a.names, string(a.selfSigned)) }

// outcome is the result of a trial. failure is empty if it has passed.
type outcome struct {
	proof   proof
	failure string
}

type trial struct {
	outcome
	subject string
	ended   time.Time
	pause   time.Duration
}

// hasPassed reports whether a file may move a node to an address. Without trials, it always may.
func (o Options) hasPassed(address string) bool {
	result, tried := o.outcomes[address]
	return o.outcomes == nil || tried && result.failure == ""
}

// outcomes returns the results so far, by address.
func (t *Trials) outcomes() map[string]outcome {
	all := make(map[string]outcome)
	for address, one := range t.last {
		all[address] = one.outcome
	}
	return all
}

// run makes the attempts that are due, and reports whether there were any. It forgets all other addresses.
func (t *Trials) run(ctx context.Context, attempts []attempt, o Options) (ran bool) {
	next, due := make(map[string]trial), make(map[string]attempt)
	for _, a := range attempts {
		was := t.last[a.Address]
		isRetried := was.failure != "" && time.Since(was.ended) >= was.pause
		if next[a.Address] = was; was.subject != a.subject() || isRetried {
			due[a.Address] = a
		}
	}
	if t.last = next; len(due) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, tryWithin)
	defer cancel()
	v := newVerifier(o)
	var mu sync.Mutex
	var trying sync.WaitGroup
	for address, a := range due {
		trying.Go(func() {
			result := v.try(ctx, a)
			mu.Lock()
			defer mu.Unlock()
			pause := min(max(2*next[address].pause, firstPause), longestPause)
			next[address] = trial{outcome: result, subject: a.subject(), ended: time.Now(), pause: pause}
		})
	}
	trying.Wait()
	return true
}

// verifier has what the balancer's host knows about certificates.
type verifier struct {
	roots *x509.CertPool
	// names are those of the balancer's own certificate. Nodes usually have one of them too.
	names     []string
	pinFolder string
}

func newVerifier(o Options) verifier {
	v := verifier{roots: x509.NewCertPool(), pinFolder: o.PinFolder}
	authorities, _ := os.ReadFile(o.Host.caFile()) // without them, no certificate is trusted
	v.roots.AppendCertsFromPEM(authorities)
	if pair, err := tls.LoadX509KeyPair(o.HTTPSCert, o.HTTPSCert); err == nil { // the balancer's check reports the error
		v.names = dialledNames(pair.Leaf.DNSNames)
	}
	return v
}

func (v verifier) try(ctx context.Context, a attempt) outcome {
	var found proof
	var err error
	if a.verifies {
		found, err = v.findProof(ctx, a)
	} else {
		err = reach(ctx, a)
	}
	if err != nil { // the text has no node, so that equal failures become one risk
		return outcome{failure: oneLine(fmt.Sprintf("port %d: %v", a.Port, lasting(err)))}
	}
	return outcome{proof: found}
}

var errNoProof = errors.New("its certificate has no known name, and a self-signed one needs a current agent, and --out")

// findProof prefers an authority, since such a proof outlasts a renewal.
func (v verifier) findProof(ctx context.Context, a attempt) (proof, error) {
	var first error
	names := slices.Concat(v.names[:min(len(v.names), mostNames)], a.names[:min(len(a.names), mostNames)])
	for _, name := range names {
		err := shakeHands(ctx, a.Server, &tls.Config{ServerName: name, RootCAs: v.roots, VerifyConnection: endsAtRoot})
		if err == nil {
			return proof{name: name}, nil
		}
		first = cmp.Or(first, err)
	}
	pinned := pinOf(a.selfSigned, v.pinFolder)
	if pinned.pin == "" {
		return proof{}, cmp.Or(first, errNoProof)
	}
	//nolint:gosec // isPinned verifies the certificate
	return pinned, shakeHands(ctx, a.Server, &tls.Config{InsecureSkipVerify: true, VerifyConnection: isPinned(a.selfSigned)})
}

func endsAtRoot(state tls.ConnectionState) error {
	for _, chain := range state.VerifiedChains {
		if top := chain[len(chain)-1]; bytes.Equal(top.RawIssuer, top.RawSubject) {
			return nil
		}
	}
	return errors.New("the balancer needs the root of its certificate's chain, and this host trusts only a part")
}

func isPinned(der []byte) func(tls.ConnectionState) error {
	return func(state tls.ConnectionState) error {
		switch leaf, now := state.PeerCertificates[0], time.Now(); {
		case !bytes.Equal(leaf.Raw, der):
			return errors.New("it has another certificate than its agent reports")
		case now.Before(leaf.NotBefore) || now.After(leaf.NotAfter):
			return errNotValidNow
		}
		return nil
	}
}

// reach returns nil if a server takes the balancer's connection. A daemon that refuses its header closes it.
func reach(ctx context.Context, a attempt) error {
	if a.TLS {
		//nolint:gosec // the balancer only passes such connections on, and the clients verify the server
		return shakeHands(ctx, a.Server, &tls.Config{InsecureSkipVerify: true})
	}
	return connect(ctx, a.Server, func(conn net.Conn) error {
		if !a.greets {
			return nil
		}
		_, err := conn.Read(make([]byte, 1))
		return err
	})
}

func shakeHands(ctx context.Context, s Server, config *tls.Config) error {
	return connect(ctx, s, func(conn net.Conn) error { return tls.Client(conn, config).HandshakeContext(ctx) })
}

// connect begins a connection as the balancer would, and passes it to use.
func connect(ctx context.Context, s Server, use func(net.Conn) error) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.Address)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if s.Proxy != 0 {
		if _, err := proxyproto.HeaderProxyFromAddrs(byte(s.Proxy), conn.LocalAddr(), conn.RemoteAddr()).WriteTo(conn); err != nil {
			return err
		}
	}
	return use(conn)
}

var errNotValidNow = errors.New("its certificate is not valid now")

// lasting returns an error without the time or the port of one trial. It stands in the file, where each new
// text causes a reload.
func lasting(err error) error {
	if invalid, is := errors.AsType[x509.CertificateInvalidError](err); is && invalid.Reason == x509.Expired {
		return errNotValidNow
	}
	if _, is := errors.AsType[*tls.CertificateVerificationError](err); is {
		return errors.New("this host does not trust its certificate")
	}
	if _, is := errors.AsType[net.Error](err); is || errors.Is(err, io.EOF) {
		return errors.New("it does not answer this host, perhaps because of a firewall")
	}
	return err
}
