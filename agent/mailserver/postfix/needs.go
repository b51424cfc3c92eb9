package postfix

import (
	"context"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"

	"roster/agent/daemon/sockets"
	"roster/agent/mailserver"
)

// Needs implements mailserver.Dependent. Postfix checks logins with a Dovecot, and delivers to a Dovecot or Cyrus.
func (s *Server) Needs(ctx context.Context, home string, other mailserver.Server) bool {
	if deliveryPrograms[home] == nil {
		return false
	}
	written, err := s.written(ctx)
	if err != nil || uses(written, home) {
		return true
	}
	// A socket in the queue folder shows a use that only a lookup table names.
	owner, hasSockets := mailserver.As[mailserver.SocketOwner](other)
	if !hasSockets {
		return false
	}
	main, err := s.conf().Main(ctx)
	return err != nil || owner.ListensIn(ctx, main["queue_directory"])
}

// written returns the operator's parameters and the commands of master.cf, one in each line.
func (s *Server) written(ctx context.Context) (string, error) {
	main, err := s.conf().Written(ctx)
	if err != nil {
		return "", err
	}
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(main)) {
		lines = append(lines, name+" = "+main[name])
	}
	master, err := s.conf().Services(ctx)
	for _, service := range master {
		lines = append(lines, service.Name+" "+service.Command)
	}
	return strings.Join(lines, "\n"), err
}

var (
	dovecotLogins = regexp.MustCompile(`smtpd_sasl_type ?= ?dovecot`)
	loginsOverTCP = regexp.MustCompile(`smtpd_sasl_path ?= ?inet:([^\s,}]+)`)
	lmtpTarget    = regexp.MustCompile(`[\s=]lmtp:(unix:|inet:)?([^\s,}]+)`)
	// deliveryPrograms matches the programs and sockets through which Postfix reaches a daemon.
	deliveryPrograms = map[string]*regexp.Regexp{
		"dovecot": regexp.MustCompile(`dovecot-lda|dovecot/deliver|dovecot-lmtp|quota-status|agent quota-policy`),
		"cyrus":   regexp.MustCompile(`cyrdeliver|cyrus\S*/deliver|cyrus\S*/lmtp`),
	}
)

// uses reports whether the settings of a Postfix use this host's Dovecot or Cyrus.
func uses(settings, daemon string) bool {
	if deliveryPrograms[daemon].MatchString(settings) {
		return true
	}
	for _, m := range lmtpTarget.FindAllStringSubmatch(settings, -1) {
		namesOther := !strings.Contains(m[2], daemon) && (strings.Contains(m[2], "dovecot") || strings.Contains(m[2], "cyrus"))
		if m[1] == "unix:" && !namesOther || m[1] != "unix:" && onThisHost(m[2]) {
			return true
		}
	}
	remote := loginsOverTCP.FindStringSubmatch(settings)
	return daemon == "dovecot" && dovecotLogins.MatchString(settings) && (remote == nil || onThisHost(remote[1]))
}

// onThisHost reports whether an address, with or without a port, may be one of this host.
// A name may be, because its addresses can change.
func onThisHost(address string) bool {
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	address = strings.TrimPrefix(strings.Trim(address, "[]"), "ipv6:")
	return net.ParseIP(address) == nil || len(sockets.Addresses(address)) > 0
}
