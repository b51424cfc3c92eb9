package groups

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"roster/internal/diagnosis"
)

// A gap is a way into Dovecot that does not reach the user's node. The userdbs still refuse that user,
// so no mailbox is at risk. Each error is a part of a sentence.
var (
	errNoLookups   = errors.New("cannot look users up without a password, which LMTP and doveadm need")
	errUntrusted   = errors.New("is not in Dovecot's login_trusted_networks")
	errNoTLS       = errors.New("sessions between nodes need TLS")
	errNoPassword  = errors.New("doveadm cannot reach other nodes without a password")
	errCheckLogsIn = diagnosis.Errorf("the check logs in, and would fail on all nodes with that user's node; fix: remove `check` from the agent's config")
	errNoLMTP      = diagnosis.Errorf("other nodes cannot pass mail to this one; fix: add lmtp to `protocols`")
	errMechanism   = errors.New("cannot be passed to another node")
	errClientCert  = errors.New("refuses the logins that other nodes pass on")
)

// gaps returns the first gap that each rule finds.
func (s *Server) gaps(series string, all map[string]settings, own netip.AddrPort) []error {
	found := firstOfEach(all,
		func(set settings, _ string) error { return s.judgeChain(set, "passdb", series, own) },
		func(set settings, view string) error { return judgeListener(set, view, own) },
		func(set settings, view string) error { return judgeProxy(set, view, series) },
		judgeMechanisms,
		judgeClientCertificate,
	)
	found = append(found, judgePeer(all, s.cfg.Address))
	if !slices.Contains(enabled(all), "lmtp") {
		found = append(found, errNoLMTP)
	}
	if s.cfg.Daemon.GetCheck().GetUser() != "" {
		found = append(found, errCheckLogsIn)
	}
	return slices.DeleteFunc(found, func(err error) bool { return err == nil })
}

// firstOfEach returns the first error that each rule finds in any view.
func firstOfEach(all map[string]settings, rules ...func(set settings, view string) error) (found []error) {
	for _, rule := range rules {
		for _, view := range enabled(all) {
			if err := rule(all[view], view); err != nil {
				found = append(found, err)
				break
			}
		}
	}
	return found
}

// judgeProxy checks the settings with which a protocol passes a session on.
func judgeProxy(set settings, view, series string) error {
	needed := map[string][]string{"lmtp": {"lmtp_proxy"}, "doveadm": {"doveadm_port"}, "imap": {"login_proxy_max_reconnects"}}
	if series == series23 {
		needed["lmtp"] = append(needed["lmtp"], "lmtp_user_concurrency_limit")
	}
	for _, key := range needed[view] {
		if !set.on(key) {
			return overridden(key)
		}
	}
	switch {
	case view == "lmtp" && !slices.ContainsFunc(set.databases("passdb"), database.looksUp):
		return diagnosis.Errorf("the passdb of Dovecot %w; fix: add one that can, such as passwd-file, sql or ldap", errNoLookups)
	case view == "doveadm" && set["doveadm_password"] == "":
		return diagnosis.Errorf("%w; fix: set the same doveadm_password on all nodes", errNoPassword)
	}
	return nil
}

// judgeMechanisms checks that each login has a password, with which the first node logs in at the owner.
func judgeMechanisms(set settings, _ string) error {
	for _, mechanism := range set.list("auth_mechanisms") {
		if name := strings.ToUpper(mechanism); name != "PLAIN" && name != "LOGIN" {
			return diagnosis.Errorf("a login with %.60s %w; fix: set `auth_mechanisms = plain login`", name, errMechanism)
		}
	}
	return nil
}

// judgeClientCertificate checks that a node has a certificate if logins need one.
func judgeClientCertificate(set settings, view string) error {
	hasLogins := slices.Index(views, view) < lmtp
	if hasLogins && set.on("auth_ssl_require_client_cert") && set.first("ssl_client_cert", "ssl_client_cert_file") == "" {
		return diagnosis.Errorf("auth_ssl_require_client_cert %w; fix: remove it, or give the nodes a client certificate", errClientCert)
	}
	return nil
}

// judgeListener checks the port at which other nodes reach a protocol.
func judgeListener(set settings, view string, own netip.AddrPort) error {
	for i, p := range protocols {
		if p.name != view {
			continue
		}
		if set["ssl"] == "no" || set["ssl_cert"]+set["ssl_server_cert_file"] == "" {
			return diagnosis.Errorf("%w, which Dovecot lacks for %s; fix: set `ssl = yes` and a certificate", errNoTLS, view)
		}
		at := "service/" + p.service + "/inet_listener/roster-" + p.service + "/"
		host := strings.TrimSpace(set[at+"address"] + set[at+"listen"])
		if host != own.Addr().String() || set[at+"port"] != strconv.Itoa(int(own.Port())+i) || set.on(at+"ssl") == (i == sieve) {
			return overridden("inet_listener roster-" + p.service)
		}
	}
	return nil
}

// looksUp reports whether a passdb of the operator may find a user without a password.
func (db database) looksUp() bool {
	set := db.Settings
	isOurs := set["skip"] == "unauthenticated" || db.findsAway()
	return !isOurs && !set.on("master") && !set.on("deny") &&
		!slices.Contains([]string{"pam", "bsdauth", "imap", "oauth2"}, cmp.Or(set["driver"], db.Name))
}

// judgePeer checks that Dovecot takes the address of a client from a node.
func judgePeer(all map[string]settings, address string) error {
	for _, view := range enabled(all) {
		if view == "doveadm" {
			break // from here on, the views have no clients
		}
		networks := all[view].list("login_trusted_networks")
		a, err := parseAddress(address) // an error is the fault of that node
		if err == nil && !slices.ContainsFunc(networks, func(network string) bool { return contains(network, a.Addr()) }) {
			return diagnosis.Errorf("the node at %s %w for %s; fix: set that list only above Roster's include, and outside any block", a.Addr(), errUntrusted, view)
		}
	}
	return nil
}

// contains reports whether an address is in a network, which may be a single address.
func contains(network string, a netip.Addr) bool {
	network = strings.ReplaceAll(strings.TrimPrefix(network, "["), "]", "")
	prefix, _ := netip.ParsePrefix(network)
	single, _ := netip.ParseAddr(network)
	return prefix.Contains(a) || single == a
}
