package postfix

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"roster/agent/health/check"
	"roster/agent/health/envelope"
	"roster/agent/health/filetrial"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver/postfix/postconf"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

// The part envelope leaves lookups out. Submission refuses a recipient without a login before it looks anything
// up, and a quiet port with tables in SQL gets no recipient. So postmap does the lookups of each port.

// addressMaps are the parameters with the tables in which Postfix looks up the addresses of a new message.
var addressMaps = []string{
	"canonical_maps", "sender_canonical_maps", "recipient_canonical_maps", "sender_bcc_maps", "recipient_bcc_maps",
	"virtual_alias_maps", "virtual_mailbox_maps", "relay_recipient_maps",
}

// routingMaps are further parameters that a recipient needs. Their entries may also be names and files.
var routingMaps = append([]string{"transport_maps", "local_recipient_maps"}, domainLists...)

var (
	sqlTable        = regexp.MustCompile(`\b(proxy:)?(mysql|pgsql):[^\s,{}]+`)
	remoteTable     = regexp.MustCompile(`\b(proxy:)?(mysql|pgsql|ldap):[^\s,{}]+`)
	proxiedSQLTable = regexp.MustCompile(`\bproxy:((mysql|pgsql):[^\s,{}]+)`)
)

func (s *Server) tablesPart(service *v1.ServiceClaim) checkpart.Part {
	return checkpart.Part{
		Name: checkpart.Tables, Service: service.GetName(), Does: "the tables for addresses answer",
		Interval: envelope.Interval, StallAfter: check.QuickStall,
		MayNotFit: true, // postmap runs outside the chroot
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
	var port postconf.Port
	address := s.daemon.Config.GetCheck().GetRecipient()
	for _, e := range endpoints {
		var err error
		if port, err = s.conf().At(ctx, e.GetHost(), e.GetPort()); err != nil {
			return fmt.Errorf("read the settings of Postfix: %w", err)
		}
		domain := localDomain(port.Values, func(domain, table string) bool { return s.tableHas(ctx, port.Values, table, domain) })
		address = cmp.Or(address, "postmaster@"+domain)
		tables = append(tables, addressTables(port.Values)...)
	}
	if len(tables) == 0 {
		return checkpart.NotTried("its ports have no tables for addresses")
	}
	others, proxied := takeProxiedSQL(tables)
	if err := s.askAll(ctx, port.Values, nil, address, others); err != nil || len(proxied) == 0 {
		return err
	}
	owner, err := filetrial.Account(port.Values["mail_owner"], "")
	if err != nil {
		return checkpart.NotTried("mail_owner: %v", err)
	}
	return s.askAll(ctx, port.Values, &owner, address, proxied)
}

// takeProxiedSQL takes those tables out of some lists that Postfix's proxymap would ask in SQL. A lookup through
// it would use the clients' connections; see envelope.Advice.AsksSQL. So postmap opens its own, with the same account.
func takeProxiedSQL(lists []string) (others, proxied []string) {
	const noTable = "static:unused"
	for _, list := range lists {
		for _, match := range proxiedSQLTable.FindAllStringSubmatch(list, -1) {
			proxied = append(proxied, match[1])
		}
		if rest := proxiedSQLTable.ReplaceAllString(list, noTable); strings.Trim(strings.ReplaceAll(rest, noTable, ""), " ,") != "" {
			others = append(others, rest)
		}
	}
	return others, proxied
}

// askAll looks an address up in each of some tables. A nil account is that of the agent.
func (s *Server) askAll(ctx context.Context, port postconf.Values, account *filetrial.Owner, address string, tables []string) error {
	if len(tables) == 0 {
		return nil
	}
	slices.Sort(tables)
	// A union asks each table, also after a match. With the last one, only an error makes postmap fail.
	union := "unionmap:{" + strings.Join(slices.Compact(tables), ", ") + ", static:found}"
	_, err := s.postmap(ctx, port, account, address, union)
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return fmt.Errorf("%w: a lookup of %s fails: %w", check.ErrUnhealthy, address, err)
	}
	return err
}

// postmap returns what the first of some tables has for a key.
func (s *Server) postmap(ctx context.Context, port postconf.Values, account *filetrial.Owner, key string, tables ...string) (string, error) {
	argv := []string{hosttool.Path("postmap"), "-c", s.conf().Folder(), "-q", key}
	for _, table := range tables {
		argv = append(argv, port.ForTools(table))
	}
	var output strings.Builder
	messages, err := s.daemon.Runner().OutputOf(ctx, argv, func(cmd *exec.Cmd) {
		cmd.Stdout, cmd.Dir = &output, "/"
		if _, err := os.Stat(port["queue_directory"]); err == nil {
			cmd.Dir = port["queue_directory"] // as for Postfix's daemons, since a table's file may name a socket too
		}
		if account != nil {
			cmd.SysProcAttr.Credential = &syscall.Credential{Uid: uint32(account.UID), Gid: uint32(account.GID)}
		}
	})
	// Its last line lists all tables. The warning before that has the cause.
	if _, after, found := strings.Cut(messages, "warning: "); found && err != nil {
		cause, _, _ := strings.Cut(after, "\n")
		err = diagnosis.Plain(cause).Wrap(err)
	}
	return output.String(), err
}

// addressTables returns the lists of tables that a port uses for addresses.
func addressTables(v postconf.Values) (lists []string) {
	for _, name := range addressMaps {
		lists = append(lists, v[name])
	}
	for _, name := range routingMaps {
		lists = append(lists, remoteTable.FindAllString(v[name], -1)...)
	}
	if hasRestriction(v, "sender_login_mismatch") {
		lists = append(lists, v["smtpd_sender_login_maps"])
	}
	return slices.DeleteFunc(lists, func(list string) bool { return list == "" })
}
