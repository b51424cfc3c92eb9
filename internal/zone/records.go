package zone

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/internal/mail/service"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// FixedTTL is the TTL, in seconds, of records that do not change when services move.
const FixedTTL = 3600

// offer is one SRV record that a service may get.
type offer struct {
	service, label string
	// implicit is true if a connection begins with TLS.
	implicit bool
}

// offers has the records of RFC 6186, 8314, 5804, 8620 and 6764, and that of Autodiscover (MS-OXDISCO).
var offers = []offer{
	{"imap", "imaps", true}, {"imap", "imap", false},
	{"pop3", "pop3s", true}, {"pop3", "pop3", false},
	{"submission", "submissions", true}, {"submission", "submission", false},
	{"managesieve", "sieve", false},
	{"jmap", "jmap", true},
	{"webdav", "caldavs", true}, {"webdav", "carddavs", true},
	{"exchange", "autodiscover", true},
}

// port returns the usual port.
func (o offer) port() uint32 {
	if o.implicit {
		return uint32(service.Of(o.service).TLSPort)
	}
	return uint32(service.Of(o.service).Port)
}

// web reports whether the service uses HTTP. Clients are never told to use that without TLS.
func (o offer) web() bool { return service.Of(o.service).Web }

// priority makes clients prefer IMAP to POP3, and then TLS from the start to STARTTLS.
func (o offer) priority() (n int) {
	if o.service == "pop3" {
		n += 20
	}
	if !o.implicit {
		n += 10
	}
	return n
}

// Records returns the MX, SRV and TXT records that point a mail domain at the names of the zone,
// as lines of a master file. The topology must have `dns`, and domain must pass naming.Domain.
func Records(c *v1.Traffic, domain string) []byte {
	p, domain := newPublisher(c), naming.Absolute(domain)
	text := fmt.Appendf(nil, "; Add these records to the zone of %s They stay the same when services move.\n", domain)
	ownSubmission := slices.ContainsFunc(p.backends, func(b backend) bool { return b.GetService() == "submission" })
	for _, b := range p.backends {
		if len(p.addressesOf(b.GetServers())) == 0 {
			text = fmt.Appendf(text, "; %s has no address, so it gets no records; `roster status` says why\n", p.name(b))
			continue
		}
		var lines []string
		if b.GetService() == "smtp-inbound" {
			text = append(text, "; This MX is in an unsigned zone, so senders use no DANE for it. With MTA-STS, first add it to your policy.\n"...)
			lines = append(lines, fmt.Sprintf("%s %d IN MX 10 %s", domain, FixedTTL, p.name(b)))
		}
		for _, o := range offers {
			if o.service == b.GetService() || o.service == "submission" && b.GetService() == "smtp-inbound" && !ownSubmission {
				lines = append(lines, p.offer(o, b, domain)...)
			}
		}
		prefix := ""
		if warnings := p.warnings(b); warnings != "" && len(lines) > 0 {
			prefix, text = "; ", append(text, warnings...)
		}
		for _, line := range lines {
			text = fmt.Appendf(text, "%s%s\n", prefix, line)
		}
	}
	if len(c.GetSenderAddresses()) > 0 { // a comment, because a second SPF record makes both invalid
		text = fmt.Appendf(text, "; Add include:%[1]s to the domain's SPF record. If it has none, use:\n; %[2]s %[3]d IN TXT \"v=spf1 include:%[1]s ~all\"\n", SPFName(p.dns), domain, FixedTTL)
	}
	return text
}

// warnings returns comments that say why the records of a backend may be wrong, or "".
func (p *publisher) warnings(b backend) (text string) {
	apache := func(s *v1.BackendServer) bool { return cmp.Or(s.GetSoftware(), s.GetDaemon()) == "apache" }
	if b.GetService() == "webdav" && slices.ContainsFunc(b.GetServers(), apache) {
		text += "; Apache's mod_dav has no calendars or contacts. If a program behind Apache serves them, use:\n"
	}
	if b.GetName() != b.GetService() {
		// Records for all stores would send a user to mailboxes that are not theirs.
		text += fmt.Sprintf("; %s has several stores. If %s has the mailboxes of this domain, use:\n", b.GetService(), p.name(b))
	}
	return text
}

// offer returns the lines for one SRV record, or none if the backend has no such endpoint.
func (p *publisher) offer(o offer, b backend, domain string) (lines []string) {
	ports, paths, servers, plain := map[uint32]int{}, map[string]bool{}, 0, false
	for _, s := range b.GetServers() {
		own := map[uint32]bool{}
		for _, e := range s.GetEndpoints() {
			implicit := e.GetTls() == v1.Tls_TLS_IMPLICIT
			switch _, whyNot := p.address(e); {
			case !o.web() && implicit != o.implicit, o.service != b.GetService() && e.GetPort() != o.port():
				continue
			case len(p.balancers(s)) > 0:
				own[o.port()] = true
			case whyNot != "":
				continue
			case implicit == o.implicit:
				own[e.GetPort()] = true
			default:
				plain = true
			}
			paths[e.GetPath()] = true
		}
		for port := range own {
			ports[port]++
		}
		if len(p.addressesOf([]*v1.BackendServer{s})) > 0 {
			servers++
		}
	}
	if len(ports) == 0 && !plain {
		return nil
	}
	// A record names one port for all nodes.
	maps.DeleteFunc(ports, func(_ uint32, count int) bool { return count < servers })
	port := o.port()
	if len(ports) == 0 {
		lines = append(lines, fmt.Sprintf("; the nodes of %s have no common port for %s; make all of them answer on %d", p.name(b), o.label, port))
	} else if ports[port] == 0 {
		port = slices.Min(slices.Collect(maps.Keys(ports)))
	}
	owner := "_" + o.label + "._tcp." + domain
	lines = append(lines, fmt.Sprintf("%s %d IN SRV %d 1 %d %s", owner, FixedTTL, o.priority(), port, p.name(b)))
	if o.service == "webdav" {
		path := ""
		if all := slices.Collect(maps.Keys(paths)); len(all) == 1 && len(all[0]) <= 250 { // a string has at most 255 bytes
			path = all[0]
		}
		lines = append(lines, fmt.Sprintf("%s %d IN TXT %s", owner, FixedTTL, quote("path="+cmp.Or(path, "/.well-known/"+strings.TrimSuffix(o.label, "s")))))
	}
	return lines
}

// quote returns text from a node as one string of a master file.
func quote(text string) string {
	quoted := []byte{'"'}
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			quoted = fmt.Appendf(quoted, `\%03d`, c)
		} else {
			quoted = append(quoted, c)
		}
	}
	return string(append(quoted, '"'))
}
