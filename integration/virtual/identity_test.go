package virtual

import (
	"cmp"
	"context"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/integration/rig/testcert"
	"roster/integration/virtual/internal/story"
	"roster/internal/health"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const (
	expired fault = "certificate has expired"
	noChain fault = "certificate lacks its chain"
	noPTR   fault = "no PTR"
	noSPF   fault = "not in SPF"
	dnsDown fault = "DNS fails"
)

// readsWithin is how long an agent takes to notice a new certificate file.
const readsWithin = 4 * time.Second

// expire lets the certificate of imap end, or takes its chain away. Later it renews it.
func (w *world) expire(s story.Step) {
	f := expired
	if s.How() == "chain" {
		f = noChain
	}
	w.during(func() { w.lasts(s) }, func(n int) {
		w.disturb(s.Targets, readsWithin)
		w.addFault(s.Targets, f, n)
		for _, id := range s.Targets {
			w.host(id).writeCertificate()
		}
	})
}

func (h *host) writeCertificate() (certificate, key string) {
	left := testcert.Month
	if h.has(expired) {
		left = -time.Second
	}
	pair := h.w.issuer().Issue(x509.ECDSA, left, "*."+story.Zone)
	if h.has(noChain) {
		pair = pair.Alone()
	}
	return pair.Write(filepath.Join(h.w.dir, h.ID+"-tls"))
}

// newIssuer returns an intermediate authority whose root all hosts trust. Each world has its own process.
func (w *world) newIssuer() testcert.Pair {
	root := testcert.Pair{}.Authority("root", 2*testcert.Month)
	file, _ := root.Write(filepath.Join(w.dir, "root"))
	_ = os.Setenv("SSL_CERT_FILE", file) // the name is valid
	return root.Authority("intermediate", 2*testcert.Month)
}

// hasRefusedCertificate reports whether clients would refuse the certificate of imap.
func (h *host) hasRefusedCertificate() bool { return h.has(expired) || h.has(noChain) }

// failSender takes a record away. The agents restart, so that they check at once.
func (w *world) failSender(s story.Step) {
	f := noPTR
	if s.How() == "spf" {
		f = noSPF
	}
	restart := func() {
		for _, id := range s.Targets {
			w.restartAgent(w.host(id), func(*host) {})
		}
	}
	w.during(func() {
		if restart(); s.How() != "ptr-and-dns" {
			w.lasts(s)
			return
		}
		time.Sleep(aftermath)
		w.during(func() { restart(); w.lasts(s) }, func(n int) { w.addFault(s.Targets, dnsDown, n) })
	}, func(n int) { w.addFault(s.Targets, f, n) })
}

// addIdentity gives a daemon a certificate or a sender, if the story has a step for that.
func (d *mailDaemon) addIdentity(c *filev1.DaemonConfig) {
	switch is := d.h.w.story; {
	case d.service == "imap" && is.Has(story.Expire):
		c.Services[0].Endpoints[0].Tls = v1.Tls_TLS_STARTTLS
		c.CertificateFile, c.KeyFile = d.h.writeCertificate()
	case d.service == story.Outbound && is.Has(story.FailSender):
		c.Sender = &filev1.SenderConfig{Addresses: []string{d.ip()}, Helo: d.h.ID + "." + story.Domain}
	}
}

func (d *mailDaemon) ip() string {
	ip, _, _ := net.SplitHostPort(d.address)
	return ip
}

// resolve answers a query of the agent. lacks is the fault that takes its record away.
func (r driver) resolve(lacks fault) (found bool, _ error) {
	err := r.do(func(d *mailDaemon) error {
		if d.h.has(dnsDown) {
			return &net.DNSError{Err: "server misbehaving", IsTemporary: true}
		}
		found, d.lacked[lacks] = !d.h.has(lacks), d.h.has(lacks)
		return nil
	})
	return found, err
}

var errNoRecord error = &net.DNSError{Err: "no such host", IsNotFound: true}

func (r driver) LookupAddr(context.Context, string) ([]string, error) {
	found, err := r.resolve(noPTR)
	if !found {
		return nil, cmp.Or(err, errNoRecord)
	}
	return []string{r.d.h.ID + "." + story.Domain + "."}, nil
}

func (r driver) LookupTXT(context.Context, string) ([]string, error) {
	found, err := r.resolve(noSPF)
	if !found {
		return []string{"v=spf1 -all"}, err
	}
	return []string{"v=spf1 ip4:" + r.d.ip() + " -all"}, err
}

func (r driver) LookupIPAddr(_ context.Context, name string) ([]net.IPAddr, error) {
	if !strings.HasPrefix(name, r.d.h.ID+".") {
		return nil, errNoRecord
	}
	return []net.IPAddr{{IP: net.ParseIP(r.d.ip())}}, nil
}

func (driver) LookupMX(context.Context, string) ([]*net.MX, error) { return nil, errNoRecord }

// mayNotSend reports whether DNS has last told the agent that a record is missing. Without domains, only a PTR record
// counts, and only if DNS has shown that of another host.
func (d *mailDaemon) mayNotSend() bool {
	if health.SenderDomains(d.h.w.learnt.written) != nil {
		return d.lacked[noPTR] || d.lacked[noSPF]
	}
	delete(d.lacked, noSPF) // the agent forgets that result
	return d.lacked[noPTR] && slices.ContainsFunc(d.h.w.hosts, (*host).hasShownItsPTR)
}

func (h *host) hasShownItsPTR() bool {
	for _, d := range h.daemons {
		if lacked, asked := d.lacked[noPTR]; asked && !lacked {
			return true
		}
	}
	return false
}
