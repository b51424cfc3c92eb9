package groups

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// The faults of the guard. Each is a part of a sentence.
var (
	errAddress     = errors.New("is not an IP address with the first of six ports")
	errNotTmpfs    = errors.New("is not on tmpfs, so the node would keep its users after a boot")
	errNotIncluded = errors.New("lacks Roster's part")
	errMisplaced   = errors.New("must come before Roster's part of Dovecot's config")
	errOverridden  = errors.New("differs from Roster's part of Dovecot's config")
	errBypass      = errors.New("can end a lookup before Roster's part")
	errNoLookups   = errors.New("cannot look users up without a password, which LMTP and doveadm need")
	errUntrusted   = errors.New("is not in Dovecot's login_trusted_networks")
	errNoTLS       = errors.New("sessions between nodes need TLS")
	errNoPassword  = errors.New("doveadm cannot reach other nodes without a password")
	errPublic      = errors.New("is public, so several nodes would open its mailboxes")
	errCheckLogsIn = errors.New("the check logs in, and would fail on all nodes with that user's node; fix: remove `check` from the agent's config")
	errHibernation = errors.New("hibernated sessions of Dovecot 2.3 cannot be ended for one user")
)

// judge returns the first fault of some settings, or nil.
func (s *Server) judge(series string, all map[string]settings, own netip.AddrPort) error {
	ours := s.databases(series, own)
	for _, view := range enabled(all) {
		set := all[view]
		err := cmp.Or(s.judgeChain(set, "userdb", ours), s.judgeChain(set, "passdb", ours), judgeListener(set, view, own), judgeOthers(set, view, series))
		if err != nil {
			return err
		}
	}
	return nil
}

// enabled returns the views without the protocols that are off.
func enabled(all map[string]settings) []string {
	on := []string{"imap", "pop3", "lmtp"}
	if all["doveadm"]["protocols"] != "" {
		on = all["doveadm"].list("protocols")
	}
	on = append(on, "doveadm", "lda", "indexer-worker")
	return slices.DeleteFunc(slices.Clone(views), func(view string) bool { return !slices.Contains(on, view) })
}

// judgeChain checks that Roster's databases of a kind come last and unchanged, and that every
// successful lookup reaches them.
func (s *Server) judgeChain(set settings, kind string, ours []database) error {
	ours = slices.DeleteFunc(slices.Clone(ours), func(db database) bool { return db.Kind != kind })
	chain := set.databases(kind)
	first := slices.IndexFunc(chain, func(db database) bool { return db.Name == ours[0].Name })
	if first < 0 {
		return fmt.Errorf("the config of Dovecot %w; fix: add `!include %s` at its end", errNotIncluded, s.cfg.Include)
	}
	if first == 0 || len(chain) != first+len(ours) {
		return fmt.Errorf("your own %s %w; fix: move `!include %s` below the last %s", kind, errMisplaced, s.cfg.Include, kind)
	}
	for i, want := range ours {
		want.Settings["name"] = want.Name
		if !maps.Equal(chain[first+i].Settings, want.Settings) {
			return overridden(kind + " " + want.Name)
		}
	}
	return judgeResults(chain[:first])
}

func overridden(what string) error {
	return fmt.Errorf("%s %w; fix: remove any line that overrides it", what, errOverridden)
}

// judgeResults checks that none of the operator's databases returns a success.
func judgeResults(chain []database) error {
	found := false // an earlier database may have succeeded
	for _, db := range chain {
		set := db.Settings
		if set["deny"] == "yes" || set["pass"] == "yes" {
			continue
		}
		success := "continue-ok"
		if set["master"] == "yes" {
			success = "continue"
		}
		afterSuccess := found && !slices.Contains([]string{"found", "authenticated"}, set["skip"])
		for _, key := range []string{"result_success", "result_failure", "result_internalfail"} {
			fix, succeeded := "continue", afterSuccess
			if key == "result_success" {
				fix, succeeded = success, true
			}
			if set[key] == "return-ok" || set[key] == "return" && succeeded {
				return fmt.Errorf("the %s %.60s of Dovecot %w; fix: set `%s = %s` in it", db.Kind, db.Name, errBypass, key, fix)
			}
			found = found || set[key] == "continue-ok"
		}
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
			return fmt.Errorf("%w, which Dovecot lacks for %s; fix: set `ssl = yes` and a certificate", errNoTLS, view)
		}
		at := "service/" + p.service + "/inet_listener/roster-" + p.service + "/"
		host := strings.TrimSpace(set[at+"address"] + set[at+"listen"])
		if host != own.Addr().String() || set[at+"port"] != strconv.Itoa(int(own.Port())+i) || set.on(at+"ssl") == (i == sieve) {
			return overridden("inet_listener roster-" + p.service)
		}
	}
	return nil
}

func judgeOthers(set settings, view, series string) error {
	needed := map[string][]string{"lmtp": {"lmtp_proxy"}, "doveadm": {"doveadm_port"}, "imap": {"login_proxy_max_reconnects"}}
	if series == series23 {
		needed["lmtp"] = append(needed["lmtp"], "lmtp_user_concurrency_limit")
	}
	for _, key := range needed[view] {
		if !set.on(key) {
			return overridden(key)
		}
	}
	switch public := set.namespace("public"); {
	case public != "":
		return fmt.Errorf("the namespace %.60s of Dovecot %w; fix: remove it", public, errPublic)
	case view == "imap" && series == series23 && set.on("imap_hibernate_timeout"):
		return fmt.Errorf("%w; fix: set `imap_hibernate_timeout = 0`", errHibernation)
	case view == "lmtp" && !slices.ContainsFunc(set.databases("passdb"), database.looksUp):
		return fmt.Errorf("the passdb of Dovecot %w; fix: add one that can, such as passwd-file, sql or ldap", errNoLookups)
	case view == "doveadm" && set["doveadm_password"] == "":
		return fmt.Errorf("%w; fix: set the same doveadm_password on all nodes", errNoPassword)
	}
	return nil
}

// looksUp reports whether a passdb of the operator may find a user without a password.
func (db database) looksUp() bool {
	set := db.Settings
	return set["skip"] != "unauthenticated" && !set.on("master") && !set.on("deny") &&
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
			return fmt.Errorf("the node at %s %w for %s; fix: add the network of the nodes there", a.Addr(), errUntrusted, view)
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

func (set settings) on(key string) bool {
	return !slices.Contains([]string{"", "no", "0", "0 secs"}, set[key])
}

// namespace returns the first namespace of a type, or "".
func (set settings) namespace(kind string) string {
	for _, key := range slices.Sorted(maps.Keys(set)) {
		name, ok := strings.CutPrefix(strings.TrimSuffix(key, "/type"), "namespace/")
		if ok && set["namespace/"+name+"/type"] == kind && !set.on("namespace/"+name+"/disabled") {
			return name
		}
	}
	return ""
}
