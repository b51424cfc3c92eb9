package postfix

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/agent/balancer"
	"roster/agent/health/envelope"
	"roster/agent/mailserver"
	"roster/agent/mailserver/postfix/postconf"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const (
	exceptions     = "smtpd_client_event_limit_exceptions"
	connectionRate = "smtpd_client_connection_rate_limit"
	// balancerInterval is the pause between the checks of a rendered HAProxy.
	balancerInterval = 2 * time.Second
	// warnLimit is the code of the notice that names the exemption.
	warnLimit = "RATE_LIMIT"
)

// caller connects to a port at a steady pace.
type caller struct {
	name string
	from netip.Prefix
	// pauses has the time between two events, by the parameter that limits them.
	pauses map[string]time.Duration
	// hasLoopback is true if it turns to the loopback address when it is refused.
	hasLoopback bool
}

// excess is a limit that a caller passes.
type excess struct {
	caller    caller
	parameter string
	needed    int64
	// certain is false if the caller may still get through.
	certain bool
}

// Inspect implements mailserver.Inspector. It compares Postfix's rate limits with Roster's own connections.
func (s *Server) Inspect(ctx context.Context, in mailserver.Inspection, c *filev1.DaemonCheck) {
	var unexempt []string
	for _, e := range s.daemon.Spec.Endpoints(nil) {
		port, err := s.conf().At(ctx, e.GetHost(), e.GetPort())
		if err != nil {
			return // the check of the queue reports it
		}
		for _, x := range excesses(port.Values, callersOf(e, in)) {
			text := fmt.Sprintf("port %d has %s = %s for each %s, and %s needs %d", e.GetPort(),
				x.parameter, port.Values[x.parameter], port.Values["anvil_rate_time_unit"], x.caller.name, x.needed)
			if x.certain {
				c.Faults = append(c.Faults, text+"; fix: add "+network(x.caller.from)+" to "+exceptions)
			} else {
				c.Notices = append(c.Notices, &v1.Notice{Code: warnLimit, Text: "Warning: " + text + ".", Advice: true})
			}
			unexempt = append(unexempt, network(x.caller.from))
		}
	}
	if len(unexempt) == 0 {
		return
	}
	slices.Sort(unexempt)
	at := "-c '" + strings.ReplaceAll(s.conf().Folder(), "'", `'\''`) + "'"
	c.Notices = append(c.Notices, &v1.Notice{Code: warnLimit, Text: "To exempt Roster's connections from Postfix's limits, run:", Advice: true})
	c.Exempt = append(c.Exempt,
		fmt.Sprintf(`postconf %[1]s "%[2]s=$(postconf %[1]s -h %[2]s) %[3]s"`, at, exceptions, strings.Join(slices.Compact(unexempt), " ")),
		"postfix "+at+" reload")
}

// callersOf returns the agent and the balancers, as callers of an endpoint.
func callersOf(e *v1.Endpoint, in mailserver.Inspection) (all []caller) {
	if own, known := parseNetwork(e.GetHost()); known {
		checks := max(envelope.Interval, in.ProbeInterval)
		pauses := map[string]time.Duration{
			connectionRate: in.ProbeInterval, "smtpd_client_message_rate_limit": checks, "smtpd_client_recipient_rate_limit": checks,
		}
		if e.GetTls() == v1.Tls_TLS_STARTTLS || e.GetTls() == v1.Tls_TLS_IMPLICIT {
			pauses["smtpd_client_new_tls_session_rate_limit"] = in.ProbeInterval
		}
		all = append(all, caller{name: "the agent", from: own, pauses: pauses, hasLoopback: true})
	}
	for _, allowed := range in.Balancers {
		if from, known := parseNetwork(allowed); known {
			all = append(all, caller{name: "the check of the balancer " + allowed, from: from, pauses: map[string]time.Duration{connectionRate: balancerInterval}})
		}
	}
	return all
}

// excesses returns the limits of a port that some callers pass.
func excesses(v postconf.Values, callers []caller) (all []excess) {
	unit := v.Duration("anvil_rate_time_unit")
	loopbackIsExempt, _ := exempts(v.List(exceptions), netip.MustParsePrefix("127.0.0.1/32"))
	for _, c := range callers {
		exempt, certain := exempts(v.List(exceptions), c.from)
		if c.hasLoopback && loopbackIsExempt {
			certain = false
		}
		for parameter, pause := range c.pauses {
			needed := int64(unit/pause) + 1
			if limit := v.Int(parameter); !exempt && limit > 0 && limit < needed {
				all = append(all, excess{c, parameter, needed, certain})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b excess) int { return strings.Compare(a.parameter, b.parameter) })
	return all
}

// exempts reports whether a list of networks contains another. certain is false if that depends on a
// table, a host name, or the address within the network.
func exempts(list []string, from netip.Prefix) (exempt, certain bool) {
	certain = true
	for _, entry := range list {
		entry, negated := strings.CutPrefix(entry, "!")
		listed, known := parseNetwork(entry)
		if known && listed.Bits() <= from.Bits() && listed.Contains(from.Addr()) {
			return !negated, certain
		}
		if !known || listed.Overlaps(from) {
			certain = false
		}
	}
	return false, certain
}

var brackets = strings.NewReplacer("[", "", "]", "")

// parseNetwork also reads the brackets that Postfix puts around an IPv6 address.
func parseNetwork(text string) (netip.Prefix, bool) {
	prefix, err := balancer.Network(brackets.Replace(text))
	return prefix.Masked(), err == nil
}

// network returns a network as Postfix reads it.
func network(p netip.Prefix) string {
	if p.Addr().Is6() {
		return fmt.Sprintf("[%s]/%d", p.Addr(), p.Bits())
	}
	return p.String()
}
