package discover

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func readPostfix(ctx context.Context, p process, d *Daemon) (offers, error) {
	if err := p.asRoot(); err != nil {
		return nil, err
	}
	return readPostfixIn(ctx, cmp.Or(p.flag("-c"), p.Environment("MAIL_CONFIG"), "/etc/postfix"), d)
}

func readPostfixIn(ctx context.Context, dir string, d *Daemon) (offers, error) {
	all := settings{}
	for _, part := range []string{"-x", "-xF", "-xP"} { // main.cf, and the fields and options of master.cf
		text, err := output(ctx, "postconf", "-c", dir, part)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(text) {
			key, value, _ := strings.Cut(line, " =")
			all[key] = strings.TrimSpace(value)
		}
	}
	second := dir != "/etc/postfix" && all["multi_instance_name"] != ""
	if second {
		d.Config.Name = all["multi_instance_name"]
	}
	if dir != "/etc/postfix" && d.Config.GetSystemd() == nil {
		d.Config.Process = &filev1.ProcessConfig{Env: map[string]string{"MAIL_CONFIG": dir}}
	}
	d.service("smtp-outbound")
	return func(address netip.AddrPort) []offer {
		s := all.at(address)
		if s.program() != "smtpd" && s.program() != "postscreen" {
			return nil
		}
		o := offer{service: usualSMTP[address.Port()], tls: s.tls()}
		if o.service == "" {
			o.service, o.leftOut = s.purpose(all.at(netip.AddrPortFrom(address.Addr(), 25)), second)
		}
		if s.proxied() {
			o.proxy = v1.ProxyProtocol_PROXY_PROTOCOL_V1
		}
		return []offer{o}
	}, nil
}

// settings are those of a Postfix. The keys from master.cf have the form SERVICE/TYPE/NAME.
type settings map[string]string

// at returns the settings in force at an address. Without a service there, they are those of main.cf.
func (s settings) at(address netip.AddrPort) settings {
	for _, key := range slices.Sorted(maps.Keys(s)) {
		name, ok := strings.CutSuffix(key, "/inet/command")
		if !ok {
			continue
		}
		colon := strings.LastIndex(name, ":")
		port, _ := net.LookupPort("tcp", name[colon+1:]) // 0 matches no address
		ip, err := netip.ParseAddr(strings.Trim(name[:max(0, colon)], "[]"))
		if port != int(address.Port()) || err == nil && ip != address.Addr() {
			continue
		}
		own := s.with(name + "/inet/")
		if own.program() == "postscreen" { // it passes its clients on to another service
			return s.with(own["smtpd_service_name"] + "/pass/").with(name + "/inet/")
		}
		return own
	}
	return s
}

// with returns a copy in which the keys with a prefix override those without it.
func (s settings) with(prefix string) settings {
	own := maps.Clone(s)
	for key, value := range s {
		if name, ok := strings.CutPrefix(key, prefix); ok {
			own[name] = value
		}
	}
	return own
}

func (s settings) program() string    { return strings.Split(s["command"], " ")[0] }
func (s settings) on(key string) bool { return strings.EqualFold(s[key], "yes") }
func (s settings) proxied() bool      { return s[s.program()+"_upstream_proxy_protocol"] == "haproxy" }

func (s settings) needsTLS() bool {
	level := s["smtpd_tls_security_level"]
	return s.on("smtpd_tls_wrappermode") || level == "encrypt" || level == "" && s.on("smtpd_enforce_tls")
}

func (s settings) tls() v1.Tls {
	switch level := s["smtpd_tls_security_level"]; {
	case s.on("smtpd_tls_wrappermode"):
		return v1.Tls_TLS_IMPLICIT
	case s.needsTLS(), level == "may", level == "" && s.on("smtpd_use_tls"):
		return v1.Tls_TLS_STARTTLS
	}
	return v1.Tls_TLS_UNSPECIFIED
}

// purpose returns the service of a port with an unusual number, or why it has none. mx are the
// settings of port 25. second is true for a further instance of Postfix, which takes mail to send.
func (s settings) purpose(mx settings, second bool) (service, leftOut string) {
	forUsers := s.senders() == users || s.senders() == anybody && s.needsTLS() && s.on("smtpd_sasl_auth_enable")
	switch {
	case s.program() == "postscreen":
		return "smtp-inbound", ""
	case forUsers && s.proxied(), s.senders() != listedHosts && strings.Contains(s["syslog_name"], "submission"):
		return "submission", ""
	case second && s["content_filter"] == mx["content_filter"]:
		return "smtp-outbound", ""
	case s.worksLike(mx):
		return "smtp-inbound", ""
	case forUsers && (s.needsTLS() || s.on("smtpd_tls_auth_only")):
		return "submission", ""
	case forUsers:
		return "", "it takes logins without TLS, as a port for webmail does; if users dial it, add it to submission"
	}
	return "", "its restrictions or filters differ from those of port 25; if it is for other mail servers, add it to smtp-inbound"
}

// worksLike reports whether a port takes mail from the same senders as mx, with the same filters.
func (s settings) worksLike(mx settings) bool {
	keys := []string{"content_filter", "smtpd_proxy_filter", "smtpd_milters", "receive_override_options", "smtpd_sasl_auth_enable"}
	return s.senders() != users && s.senders() == mx.senders() && s.needsTLS() == mx.needsTLS() &&
		!slices.ContainsFunc(keys, func(key string) bool { return s[key] != mx[key] })
}

// The senders from which a port takes mail, from the widest group to the narrowest.
const (
	anybody = iota
	users
	listedHosts
)

// senders returns the narrowest group that one of the lists of restrictions lets pass.
func (s settings) senders() (group int) {
	for _, stage := range []string{"client", "helo", "sender", "relay", "recipient", "data"} {
		rules := strings.Fields(strings.ReplaceAll(strings.ToLower(s["smtpd_"+stage+"_restrictions"]), ",", " "))
		end := slices.IndexFunc(rules, func(rule string) bool { return rule == "reject" || rule == "defer" })
		switch {
		case end < 0, slices.Contains(rules[:end], "permit_auth_destination"):
		case slices.Contains(rules[:end], "permit_sasl_authenticated"):
			group = max(group, users)
		default:
			group = listedHosts
		}
	}
	return group
}
