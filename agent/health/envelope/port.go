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

	"roster/agent/health/check"
	"roster/agent/health/probe"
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

// port tries one endpoint.
type port struct {
	cfg      Config
	endpoint *v1.Endpoint
	// first and second dial from the two sources. source is the one of the last session.
	first, second, source *probe.Prober
	// ofFirst is the last result of the first source. It is not used again before a time.
	ofFirst result
	until   time.Time
	// whole is the result of the last attempt that was allowed to name a sender. began and stamp are its
	// time, and its Advice.Stamp.
	whole result
	began time.Time
	stamp string
	// failsSince is when that result became a failure, or zero.
	failsSince time.Time
	// lastClient is the Attempt.LastClient of the attempt before.
	lastClient time.Time
	// spelling is that of the last recipient.
	spelling string
	// refusals judges what the port tells the host's own address.
	refusals refusals
}

func newPort(cfg Config, e *v1.Endpoint) *port {
	loopback := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
	if strings.Contains(e.GetHost(), ":") {
		loopback.IP = net.IPv6loopback
	}
	p := &port{cfg: cfg, endpoint: e, first: dialingFrom(loopback, cfg.Prober), second: cfg.Prober}
	if cfg.Service.GetName() == inbound {
		p.first, p.second = p.second, p.first
		p.refusals.record = recordOf(cfg.Dir, e)
	}
	// The usual prober turns to the loopback address by itself if a greeting refuses it, and would hide that.
	if cfg.Service.GetName() == inbound && cfg.Witness != nil && cfg.Prober.Dial == nil {
		p.first = dialingFrom(nil, cfg.Prober)
	}
	return p
}

// dialingFrom returns a prober that keeps to one source. With nil, the kernel chooses that.
func dialingFrom(source net.Addr, usual *probe.Prober) *probe.Prober {
	return &probe.Prober{
		Dial:           (&net.Dialer{LocalAddr: source, Timeout: probe.Timeout}).DialContext,
		HeaderOptional: usual.HeaderOptional, NoHeaderHint: usual.NoHeaderHint, ServerName: usual.ServerName,
		Saw: usual.Saw, OnHandshake: usual.OnHandshake, OnWait: usual.OnWait,
	}
}

func (p *port) try(ctx context.Context, attempt checkpart.Attempt) result {
	to := p.advice(ctx, attempt)
	if to.Stamp != p.stamp {
		p.first.Forget() // a wrong setting may have been corrected
	}
	if p.envelopeIsDue(ctx, to, attempt) {
		p.began, p.stamp = time.Now(), to.Stamp
		p.noteWhole(p.fromEitherSource(ctx, to))
	} else if r := converse(ctx, p.source, p.endpoint, Advice{Hello: to.Hello, onlyGreets: true}); r.err != nil {
		p.stamp = "" // the next attempt goes the whole way
		return r
	}
	if p.cfg.Service.GetName() != inbound {
		return p.whole
	}
	return p.besideRealMail(p.whole, attempt)
}

// fromEitherSource runs a session from the first source, and from the second one if that is needed.
func (p *port) fromEitherSource(ctx context.Context, to Advice) result {
	if time.Now().After(p.until) {
		p.source, p.ofFirst = p.first, converse(ctx, p.first, p.endpoint, to)
		if !p.needsSecondSource(p.ofFirst) {
			return p.ofFirst
		}
	}
	p.source = p.second
	r := converse(ctx, p.second, p.endpoint, to)
	switch {
	case !r.greeted:
		p.until = time.Time{}
	case time.Now().After(p.until):
		p.until = time.Now().Add(otherSourceFor)
	}
	if p.cfg.Service.GetName() == inbound && checkpart.Passed(r.err) {
		r.err = checkpart.Partly("port %d is tried from the loopback address, which may skip policies; the host's own address got %q",
			p.endpoint.GetPort(), p.ofFirst.reply)
	}
	return r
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

// besideRealMail returns what a result means, in view of the mail that other hosts hand in.
func (p *port) besideRealMail(r result, attempt checkpart.Attempt) result {
	var mail realMail
	if p.cfg.Witness != nil {
		mail.last, mail.seen = p.cfg.Witness.LastStranger()
	}
	if attempt.LastClient != nil {
		mail.lastClient = attempt.LastClient(inbound)
	}
	own, number := p.ofFirst, p.endpoint.GetPort()
	verdict := p.refusals.judge(own, mail, time.Now())
	if (verdict == awaitsMail || verdict == unsettled) && !p.cfg.RefusalsMayBan() {
		p.until = time.Time{} // the next attempt sees a repair
	}
	switch {
	case verdict == slow:
		r.err = checkpart.Partly("port %d needs over %v for a recipient, but mail arrives; fix: look for a blocklist or a table that does not answer",
			number, answerWithin)
	case verdict == contradicted:
		r.err = diagnosis.Errorf("port %d: %w: it tells the agent %q, but takes the mail of others; fix: read its log, or %s",
			number, errInDoubt, own.reply, useRealAddress)
	case verdict != unsettled, errors.Is(r.err, check.ErrUnhealthy):
	case !mail.seen:
		r.err = diagnosis.Errorf("port %d: %w: it now tells this host %q; fix: check its resolver; if that is intended, remove %s",
			number, errInDoubt, own.reply, p.refusals.record)
	default:
		r.err = diagnosis.Errorf("port %d: %w: it now tells this host %q, and no mail arrives; "+
			"fix: send it a message from outside; if that fails, drain the node, and read its log", number, errInDoubt, own.reply)
	}
	return r
}

// errInDoubt is for a refusal that may concern all clients, or the agent alone.
var errInDoubt = errors.New("it may refuse clients")

// defaultRecipient is for a server that gives no advice. Every SMTP server must know it (RFC 5321).
const defaultRecipient = "postmaster"

// Many clients of submission only guess passwords, and cause no lookup. So a recipient must not follow them.
var errSparesSubmission = errors.New("the part " + checkpart.Tables + " does its lookups")

// earlierRecipient returns one that must replace the advised one, or "". The advice follows the config. After a typo
// there, it would name a domain that no client writes to. So only real mail lets the check leave a domain.
func (p *port) earlierRecipient(advised string) string {
	earlier := p.refusals.localRecipient()
	if p.cfg.Witness == nil || domainOf(earlier) == domainOf(advised) {
		return ""
	}
	return earlier
}

func domainOf(address string) string {
	_, domain, _ := strings.Cut(strings.ToLower(address), "@")
	return domain
}

// advice returns what to send.
func (p *port) advice(ctx context.Context, attempt checkpart.Attempt) (a Advice) {
	if p.cfg.Adviser != nil {
		a = p.cfg.Adviser.Envelope(ctx, p.endpoint)
	}
	if p.cfg.Recipient != "" {
		a.Recipient, a.Untried, a.Forbidden = p.cfg.Recipient, "", nil
	} else if earlier := p.earlierRecipient(a.Recipient); earlier != "" {
		a.Recipient, a.Untried = earlier, ""
	}
	if a.AsksSQL && p.cfg.Service.GetName() == submission {
		a.Forbidden = errSparesSubmission
	}
	if a.Forbidden == nil {
		a.Recipient, a.Forbidden = attempt.OwnedName(cmp.Or(a.Recipient, defaultRecipient))
	}
	if a.CachesBySpelling {
		a.Recipient = p.spell(a.Recipient)
	}
	return a
}

// spell returns the spelling of a recipient. A server may ask another one about each new spelling. So there is a
// new one only after a failure, which a cache would repeat.
func (p *port) spell(recipient string) string {
	local, domain, has := strings.Cut(recipient, "@")
	if !has {
		return recipient
	}
	if !strings.EqualFold(p.spelling, recipient) || !p.failsSince.IsZero() {
		p.spelling = mailclient.InRandomCase(local) + "@" + domain
	}
	return p.spelling
}

// LogsAreWatched reports whether this host has one of the usual programs that read the mail log, and ban
// addresses.
func LogsAreWatched() bool {
	return slices.ContainsFunc([]string{"/run/fail2ban/*", "/run/sshguard*", "/var/lib/crowdsec"}, func(pattern string) bool {
		found, _ := filepath.Glob(pattern) // the patterns are valid
		return len(found) > 0
	})
}
