package dovecot

import (
	"context"
	"net/netip"
	"slices"

	"roster/agent/mailserver/dovecot/doveconf"
	"roster/agent/watch/trusted"
	"roster/internal/mail/trust"
	v1 "roster/proto/roster/v1"
)

const trustedNetworks = "login_trusted_networks"

// Trusted implements trusted.Teller.
func (s *Server) Trusted(ctx context.Context, e *v1.Endpoint, _ []netip.Prefix) ([]trusted.List, error) {
	written, err := s.conf().Written(ctx)
	if err != nil {
		return nil, err
	}
	return trustedAt(written, e), nil
}

// trustedAt returns the clients that may log in at an endpoint without TLS, or name another address.
func trustedAt(written *doveconf.Section, e *v1.Endpoint) []trusted.List {
	var listed, remote []string
	for _, block := range blocksAt(written, e) {
		if _, isSet := block.Values[trustedNetworks]; isSet || block.Get(trustedNetworks) != "" {
			listed = block.List(trustedNetworks)
		}
		for _, inner := range block.Each("remote") {
			if slices.ContainsFunc(blocksAt(inner, e), relaxesLogins) {
				remote = append(remote, inner.Name)
			}
		}
	}
	all := []trusted.List{{Setting: trustedNetworks, Networks: validNetworks(listed)}, {Setting: "a block `remote`", Networks: validNetworks(remote)}}
	if e.GetTls() != v1.Tls_TLS_IMPLICIT && e.GetService() != "lmtp" && !allowsCleartext(written) {
		// Dovecot asks for no TLS if the client has the address that it has dialled.
		all = append(all, trusted.List{Setting: "Dovecot's own host", Networks: validNetworks([]string{e.GetHost()})})
	}
	return all
}

// relaxesLogins reports whether a block lets some of its clients log in without TLS.
func relaxesLogins(block *doveconf.Section) bool {
	return allowsCleartext(block) || block.Get(trustedNetworks) != ""
}

// allowsCleartext reports whether a block asks no client for TLS, in the words of 2.3 or of 2.4.
func allowsCleartext(block *doveconf.Section) bool {
	isAllowed := block.Get("disable_plaintext_auth") == "no" || block.Get("auth_allow_cleartext") == "yes"
	return isAllowed && block.Get("ssl") != "required"
}

func validNetworks(texts []string) (all []string) {
	for _, text := range texts {
		if network, valid := trust.Network(text); valid {
			all = append(all, network.String())
		}
	}
	return all
}
