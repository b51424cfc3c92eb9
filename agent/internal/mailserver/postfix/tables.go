package postfix

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"roster/agent/check"
	"roster/agent/internal/health/envelope"
	"roster/agent/internal/host/hosttool"
	"roster/agent/internal/mailserver/postfix/postconf"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

// Submission refuses a recipient without a login before it looks anything up. The result of port 25 says
// little about it, since that port has other policies. So postmap does the lookups that follow a login.

// addressMaps are the parameters with the tables in which Postfix looks up the addresses of a new message.
var addressMaps = []string{
	"canonical_maps", "sender_canonical_maps", "recipient_canonical_maps", "sender_bcc_maps", "recipient_bcc_maps",
	"virtual_alias_maps", "virtual_mailbox_maps", "relay_recipient_maps",
}

func (s *Server) tablesPart(service *v1.ServiceClaim) checkpart.Part {
	return checkpart.Part{
		Name: checkpart.Tables, Service: service.GetName(), Does: "the tables for addresses answer",
		Interval: envelope.Interval, StallAfter: check.QuickStall,
		MayNotFit: true, // postmap runs as root, and outside the chroot
		Try: func(ctx context.Context, attempt checkpart.Attempt) error {
			if attempt.Observes || os.Geteuid() != 0 {
				return checkpart.NotTried("it needs an agent that acts, and runs as root")
			}
			return s.askTables(ctx, service.GetEndpoints())
		},
	}
}

// askTables looks one local address up in the tables of some ports.
func (s *Server) askTables(ctx context.Context, endpoints []*v1.Endpoint) error {
	var tables []string
	address := s.daemon.Config.GetCheck().GetRecipient()
	for _, e := range endpoints {
		port, err := s.conf().At(ctx, e.GetHost(), e.GetPort())
		if err != nil {
			return fmt.Errorf("read the settings of Postfix: %w", err)
		}
		domain := localDomain(port.Values, func(domain, table string) bool { return s.tableHas(ctx, table, domain) })
		address = cmp.Or(address, "postmaster@"+domain)
		tables = append(tables, addressTables(port.Values)...)
	}
	if len(tables) == 0 {
		return checkpart.NotTried("its ports have no tables for addresses")
	}
	slices.Sort(tables)
	// A union asks each table, also after a match. With the last one, only an error makes postmap fail.
	union := "unionmap:{" + strings.Join(slices.Compact(tables), ", ") + ", static:found}"
	_, err := hosttool.With(s.daemon.Runner())(ctx, "postmap", "-c", s.conf().Folder(), "-q", address, union)
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return fmt.Errorf("%w: a lookup of %s fails: %w", check.ErrUnhealthy, address, err)
	}
	return err
}

// addressTables returns the lists of tables that a port uses for addresses.
func addressTables(v postconf.Values) (lists []string) {
	for _, name := range addressMaps {
		lists = append(lists, v[name])
	}
	if hasRestriction(v, "sender_login_mismatch") {
		lists = append(lists, v["smtpd_sender_login_maps"])
	}
	return slices.DeleteFunc(lists, func(list string) bool { return list == "" })
}
