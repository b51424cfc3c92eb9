package postfix

import (
	"context"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/agent/health/envelope"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver/postfix/postconf"
	v1 "roster/proto/roster/v1"
)

// tablesWithin limits the search for a domain in lookup tables.
const tablesWithin = 3 * time.Second

// Envelope implements envelope.Adviser.
func (s *Server) Envelope(ctx context.Context, e *v1.Endpoint) envelope.Advice {
	port, err := s.conf().At(ctx, e.GetHost(), e.GetPort())
	if err != nil {
		return envelope.Advice{Forbidden: err}
	}
	advice := envelope.Advice{Hello: port.Values["myhostname"], CachesBySpelling: true, AsksSQL: s.asksSQL(port.Values)}
	started := filepath.Join(port.Values["queue_directory"], "pid", "master.pid")
	advice.Stamp = hosttool.Stamp(append(s.conf().Files(), started)...)
	classes := port.List("notify_classes")
	advice.ReportsRefusals = slices.Contains(classes, "policy") || slices.Contains(classes, "bounce")
	var asked, found bool
	domain := localDomain(port.Values, func(domain, table string) bool {
		asked, found = true, s.tableHas(ctx, port.Values, table, domain)
		return found
	})
	advice.Recipient = "postmaster@" + domain
	if asked && !found {
		advice.Untried = "the domains in your tables are not tried"
	}
	return advice
}

// asksSQL reports whether a port has a table in SQL, or a policy server that may be a part of a needed daemon.
func (s *Server) asksSQL(port postconf.Values) bool {
	mayAskNeededDaemon := len(s.daemon.Config.GetNeeds()) > 0 && hasRestriction(port, "check_policy_service")
	return mayAskNeededDaemon || slices.ContainsFunc(slices.Collect(maps.Values(port)), sqlTable.MatchString)
}

// LastStranger implements envelope.Witness.
func (s *Server) LastStranger() (at time.Time, seen bool) {
	accepted := s.intake.Accepted()
	return accepted.FromStranger, accepted.Watched
}

// LastServed implements mailserver.Witness.
func (s *Server) LastServed(context.Context) time.Time { return s.intake.Accepted().FromClient }

// hasRestriction reports whether the name of a restriction contains a text.
func hasRestriction(v postconf.Values, text string) bool {
	classes := v.List("smtpd_restriction_classes")
	for name, value := range v {
		isList := strings.HasSuffix(name, "_restrictions") || slices.Contains(classes, name)
		if isList && strings.Contains(value, text) {
			return true
		}
	}
	return false
}

// domainLists are the parameters with Postfix's own domains. Those that usually have the users come first.
var domainLists = []string{"virtual_mailbox_domains", "relay_domains", "virtual_alias_domains", "mydestination"}

var domainName = regexp.MustCompile(`^[[:alnum:]][[:alnum:]-]*(\.[[:alnum:]-]+)+$`)

// localDomain returns a domain for which Postfix takes mail. A table cannot be listed, so it is asked for
// the domains that the settings name. Without any, Postfix still looks mydomain up before it refuses it.
func localDomain(v postconf.Values, inTable func(domain, table string) bool) string {
	for _, list := range domainLists {
		for _, entry := range v.List(list) {
			if domainName.MatchString(entry) {
				return entry
			}
			for _, domain := range []string{v["mydomain"], v["myorigin"]} {
				if strings.Contains(entry, ":") && domainName.MatchString(domain) && inTable(domain, entry) {
					return domain
				}
			}
		}
	}
	return v["mydomain"]
}

// tableHas reports whether a lookup table has a key. A table that fails counts as having it, so that the
// check does not turn to a domain that needs no such table.
func (s *Server) tableHas(ctx context.Context, port postconf.Values, table, key string) bool {
	has, _ := s.tables.Get(ctx, hosttool.Stamp(s.conf().Files()...), table+" "+key, func() (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, tablesWithin)
		defer cancel()
		// The second table answers only if the first has answered "not found".
		const absent = "roster-absent"
		value, _ := s.postmap(ctx, port, nil, key, strings.TrimPrefix(table, "proxy:"), "static:"+absent)
		return strings.TrimSpace(value) != absent, nil
	})
	return has
}
