package envelope

import (
	"cmp"
	"context"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/agent/check"
	"roster/agent/probe"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
	"roster/internal/mail/mailclient"
	"roster/internal/mail/smtpreply"
	v1 "roster/proto/roster/v1"
)

// A server treats the host's own address much like that of a client. It trusts the loopback address, and
// may skip policies for it. So inbound SMTP is tried from the own address, as long as that is not refused.
// The other services have trusted clients, and are tried from the loopback address.

// otherSourceFor is how long a port is dialled from its second source. So a refusal is too rare for a ban.
const otherSourceFor = 3 * time.Minute

// errDeferred is for a policy that has let the host pass before. It may have lost its resolver, and defer
// every client. Or it is new, and aims only at this host.
var errDeferred = errors.New("a policy now defers the host's own address, and perhaps all clients")

// port tries one endpoint.
type port struct {
	cfg      Config
	endpoint *v1.Endpoint
	// loopback dials from the loopback address. It is nil until it is needed.
	loopback *probe.Prober
	// first is the result that made it use its second source, until a time.
	first result
	until time.Time
	// passedPolicies is true once no policy has refused the first source.
	passedPolicies bool
}

func (p *port) try(ctx context.Context, attempt checkpart.Attempt) result {
	first, second := p.fromLoopback(), p.cfg.Prober
	if p.cfg.Service.GetName() == inbound {
		first, second = second, first
	}
	to := p.advice(ctx, attempt)
	if time.Now().After(p.until) {
		p.first = converse(ctx, first, p.endpoint, to)
		p.passedPolicies = p.passedPolicies || p.first.passedPolicies()
		if !p.needsSecondSource(p.first) {
			return p.first
		}
	}
	r := converse(ctx, second, p.endpoint, to)
	switch {
	case !r.greeted, p.newlyDeferred() && !p.cfg.RefusalsMayBan():
		p.until = time.Time{}
	case time.Now().After(p.until):
		p.until = time.Now().Add(otherSourceFor)
	}
	if p.newlyDeferred() && !errors.Is(r.err, check.ErrUnhealthy) {
		r.err = diagnosis.Errorf("port %d: %w: %q; fix: check its resolver and its restrictions; if that is intended, restart the agent",
			p.endpoint.GetPort(), errDeferred, p.first.reply)
	}
	if second == p.loopback && checkpart.Passed(r.err) {
		r.err = checkpart.Partly("port %d is tried from the loopback address, which may skip policies; the host's own address got %q",
			p.endpoint.GetPort(), p.first.reply)
	}
	return r
}

// newlyDeferred reports whether errDeferred applies.
func (p *port) newlyDeferred() bool {
	return p.passedPolicies && p.first.meaning == smtpreply.CallerRefused && strings.HasPrefix(p.first.reply, "4")
}

// needsSecondSource reports whether a result is only about the address from which the port was dialled.
func (p *port) needsSecondSource(r result) bool {
	if p.cfg.Service.GetName() != inbound {
		return !r.greeted
	}
	if r.meaning == smtpreply.AddressRefused {
		return p.cfg.RefusalsMayBan()
	}
	return r.meaning == smtpreply.CallerRefused || r.meaning == smtpreply.Limited
}

func (p *port) fromLoopback() *probe.Prober {
	if p.loopback != nil {
		return p.loopback
	}
	source := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
	if strings.Contains(p.endpoint.GetHost(), ":") {
		source.IP = net.IPv6loopback
	}
	usual := p.cfg.Prober
	p.loopback = &probe.Prober{
		Dial:           (&net.Dialer{LocalAddr: source, Timeout: probe.Timeout}).DialContext,
		HeaderOptional: usual.HeaderOptional, NoHeaderHint: usual.NoHeaderHint, ServerName: usual.ServerName,
		Saw: usual.Saw, OnHandshake: usual.OnHandshake, OnWait: usual.OnWait,
	}
	return p.loopback
}

// defaultRecipient is for a server that gives no advice. Every SMTP server must know it (RFC 5321).
const defaultRecipient = "postmaster"

// advice returns what to send.
func (p *port) advice(ctx context.Context, attempt checkpart.Attempt) (a Advice) {
	if p.cfg.Adviser != nil {
		a = p.cfg.Adviser.Envelope(ctx, p.endpoint)
	}
	if p.cfg.Recipient != "" {
		a = Advice{Hello: a.Hello, Recipient: p.cfg.Recipient, CachesBySpelling: a.CachesBySpelling}
	}
	if a.Forbidden == nil {
		a.Recipient, a.Forbidden = attempt.OwnedName(cmp.Or(a.Recipient, defaultRecipient))
	}
	if local, domain, has := strings.Cut(a.Recipient, "@"); has && a.CachesBySpelling {
		a.Recipient = mailclient.InRandomCase(local) + "@" + domain
	}
	return a
}

// LogsAreWatched reports whether this host has one of the usual programs that read the mail log, and ban
// addresses.
func LogsAreWatched() bool {
	return slices.ContainsFunc([]string{"/run/fail2ban/*", "/run/sshguard*", "/var/lib/crowdsec"}, func(pattern string) bool {
		found, _ := filepath.Glob(pattern) // the patterns are valid
		return len(found) > 0
	})
}
