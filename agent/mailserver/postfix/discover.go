package postfix

import (
	"cmp"
	"context"
	_ "embed"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/host/hosttool"
	"roster/agent/mailserver/discover"
	"roster/agent/mailserver/postfix/postconf"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Runs implements mailserver.Discoverer.
func (*Server) Runs(program string, _ []string) bool {
	return filepath.Base(program) == "master" && strings.Contains(program, "postfix")
}

// Instance implements discover.Instances.
func (*Server) Instance(p discover.Process) string { return p.Environment("MAIL_CONFIG") }

//go:embed container.yaml
var containerEntry string

// ContainerEntry implements discover.Contained. Only a command can count the queue in a container.
func (*Server) ContainerEntry() string { return containerEntry }

// Discover implements mailserver.Discoverer.
func (s *Server) Discover(ctx context.Context, p discover.Process, d *discover.Daemon) (discover.Offers, error) {
	if err := p.AsRoot(); err != nil {
		return nil, err
	}
	return s.discoverIn(ctx, cmp.Or(p.Flag("-c"), s.Instance(p), mainInstance), d)
}

func (s *Server) discoverIn(ctx context.Context, dir string, d *discover.Daemon) (discover.Offers, error) {
	conf := postconf.New(dir, hosttool.With(s.daemon.Runner()))
	main, err := conf.Main(ctx)
	if err == nil {
		_, err = conf.Services(ctx)
	}
	if err != nil {
		return nil, discover.Unreadable(err)
	}
	second := dir != mainInstance && main["multi_instance_name"] != ""
	if second {
		d.Config.Name = main["multi_instance_name"]
	}
	if dir != mainInstance && d.Config.GetSystemd() == nil {
		d.Config.Process = &filev1.ProcessConfig{Env: map[string]string{"MAIL_CONFIG": dir}}
	}
	d.Service("smtp-outbound")
	return func(address netip.AddrPort) []discover.Offer {
		own, err := conf.At(ctx, address.Addr().String(), uint32(address.Port()))
		mx, mxErr := conf.At(ctx, address.Addr().String(), 25)
		if err := cmp.Or(err, mxErr); err != nil {
			return []discover.Offer{{LeftOut: err.Error()}}
		}
		return listening(own).offers(address.Port(), listening(mx), second)
	}, nil
}

// listening is a port that discovery has found.
type listening postconf.Port

// offers returns the service of a port. The other arguments are those of purpose.
func (s listening) offers(number uint16, mx listening, second bool) []discover.Offer {
	if s.Program != "smtpd" && s.Program != "postscreen" {
		return nil
	}
	o := discover.Offer{Service: discover.UsualSMTP[number], TLS: s.tls()}
	if o.Service == "" {
		o.Service, o.LeftOut = s.purpose(mx, second)
	}
	if s.proxied() {
		o.Proxy = v1.ProxyProtocol_PROXY_PROTOCOL_V1
	}
	return []discover.Offer{o}
}

func (s listening) proxied() bool { return s.Values[s.Program+"_upstream_proxy_protocol"] == "haproxy" }

func (s listening) needsTLS() bool {
	level := s.Values["smtpd_tls_security_level"]
	return s.On("smtpd_tls_wrappermode") || level == "encrypt" || level == "" && s.On("smtpd_enforce_tls")
}

func (s listening) tls() v1.Tls {
	switch level := s.Values["smtpd_tls_security_level"]; {
	case s.On("smtpd_tls_wrappermode"):
		return v1.Tls_TLS_IMPLICIT
	case s.needsTLS(), level == "may", level == "" && s.On("smtpd_use_tls"):
		return v1.Tls_TLS_STARTTLS
	}
	return v1.Tls_TLS_UNSPECIFIED
}

// purpose returns the service of a port with an unusual number, or why it has none. mx are the
// settings of port 25. second is true for a further instance of Postfix, which takes mail to send.
func (s listening) purpose(mx listening, second bool) (service, leftOut string) {
	forUsers := s.senders() == users || s.senders() == anybody && s.needsTLS() && s.On("smtpd_sasl_auth_enable")
	switch {
	case s.Program == "postscreen":
		return "smtp-inbound", ""
	case forUsers && s.proxied(), s.senders() != listedHosts && strings.Contains(s.Values["syslog_name"], "submission"):
		return "submission", ""
	case second && s.Values["content_filter"] == mx.Values["content_filter"]:
		return "smtp-outbound", ""
	case s.worksLike(mx):
		return "smtp-inbound", ""
	case forUsers && (s.needsTLS() || s.On("smtpd_tls_auth_only")):
		return "submission", ""
	case forUsers:
		return "", "it takes logins without TLS, as a port for webmail does; if users dial it, add it to submission"
	}
	return "", "its restrictions or filters differ from those of port 25; if it is for other mail servers, add it to smtp-inbound"
}

// worksLike reports whether a port takes mail from the same senders as mx, with the same filters.
func (s listening) worksLike(mx listening) bool {
	keys := []string{"content_filter", "smtpd_proxy_filter", "smtpd_milters", "receive_override_options", "smtpd_sasl_auth_enable"}
	return s.senders() != users && s.senders() == mx.senders() && s.needsTLS() == mx.needsTLS() &&
		!slices.ContainsFunc(keys, func(key string) bool { return s.Values[key] != mx.Values[key] })
}

// The senders from which a port takes mail, from the widest group to the narrowest.
const (
	anybody = iota
	users
	listedHosts
)

// senders returns the narrowest group that one of the lists of restrictions lets pass.
func (s listening) senders() (group int) {
	for _, stage := range []string{"client", "helo", "sender", "relay", "recipient", "data"} {
		rules := strings.Fields(strings.ReplaceAll(strings.ToLower(s.Values["smtpd_"+stage+"_restrictions"]), ",", " "))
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
