package groups

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"sync"

	"roster/internal/diagnosis"
	"roster/internal/users/quotapolicy"
	"roster/internal/users/usergroup"
)

// This file has what `roster agent quota-policy` needs: a port on each node, and the routes to them.

const (
	// quotaInclude is a file beside the include. It is separate, so that only a cluster that asks for it has the port.
	quotaInclude      = "dovecot-quota.conf"
	quotaListenerName = "roster-quota"
)

const quotaTemplate = `# Roster writes this file for Dovecot %s. Do not edit it.
# It lets "roster agent quota-policy" ask for the users of this node.
service quota-status {
  executable = quota-status -p postfix
  inet_listener %s {
    %s = %s
    port = %d
  }
}
`

func quotaIncludeText(series string, own netip.AddrPort) string {
	hostKey := "listen"
	if series == series23 {
		hostKey = "address"
	}
	return fmt.Sprintf(quotaTemplate, series, quotaListenerName, hostKey, own.Addr(), own.Port()+quota)
}

// quotaAddress returns the address of a host's quota-status, or "".
func quotaAddress(first string) string {
	a, err := parseAddress(first)
	if err != nil {
		return ""
	}
	return netip.AddrPortFrom(a.Addr(), a.Port()+quota).String()
}

func (s *Server) quotaRoutesText(routes usergroup.Routes) string {
	r, own := quotapolicy.Routes{By: routes.By}, quotaAddress(s.cfg.Address)
	for group := range r.To {
		r.To[group] = cmp.Or(quotaAddress(routes.To[group]), own)
	}
	if routes.Tests != "" {
		r.Tests, r.TestsTo = routes.Tests, cmp.Or(quotaAddress(routes.To[usergroup.Test]), own)
	}
	text, _ := json.Marshal(r) // it has only a number and strings
	return string(text)
}

// judgeQuotaPorts finds a peer whose Dovecot runs, but cannot be asked for a quota.
func (s *Server) judgeQuotaPorts(ctx context.Context, peers []string) error {
	found := make([]error, len(peers))
	var asking sync.WaitGroup
	for i, peer := range peers {
		asking.Go(func() {
			if s.lacksQuotaPort(ctx, peer) {
				found[i] = diagnosis.Errorf("the node at %s %w; fix: include %s there, and open that port", quotaAddress(peer), errNoQuotaPort, quotaInclude)
			}
		})
	}
	asking.Wait()
	return cmp.Or(found...)
}

func (s *Server) lacksQuotaPort(ctx context.Context, peer string) bool {
	accepts := func() bool {
		dialer := net.Dialer{Timeout: askWithin / 2}
		conn, err := dialer.DialContext(ctx, "tcp", quotaAddress(peer))
		return err == nil && conn.Close() == nil
	}
	runs := func() bool {
		ctx, cancel := context.WithTimeout(ctx, askWithin)
		defer cancel()
		return s.Answers(ctx, peer)
	}
	return !accepts() && runs() && !accepts() // it may just have started
}
