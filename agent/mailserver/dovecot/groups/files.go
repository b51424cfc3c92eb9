package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/agent/host/hosttool"
	"roster/internal/diagnosis"
	"roster/internal/users/quotapolicy"
	"roster/internal/users/usergroup"
	"roster/proto/atomicfile"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const routesFile, ownedFile = "routes", "owned"

// noPassword is a hash for which nobody knows a password.
const noPassword = "{SHA256}AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="

// seenWithin is how long Dovecot may use the old version of a file. It looks once in each second.
const seenWithin = 1050 * time.Millisecond

var errReadOnly = errors.New("the agent only checks its config")

// files has the last versions of the files that Dovecot reads.
type files struct{ routes, quota, owned version }

type version struct {
	// source has the values from which the text was made.
	source any
	stamp  string
	// seen is when Dovecot follows the text at the latest.
	seen time.Time
}

func (s *Server) path(file string) string { return filepath.Join(s.cfg.Dir, file) }

// key returns the name of a group in the files.
func key(by v1.Grouping, group int) string {
	if by == v1.Grouping_GROUPING_BY_DOMAIN {
		return fmt.Sprintf("domain-%02x", group)
	}
	return fmt.Sprintf("name-%02x", group)
}

// Route replaces the routes. A group with an invalid address stays on this host, and gives an error.
func (s *Server) Route(ctx context.Context, routes usergroup.Routes) error {
	var invalid error
	for _, address := range routes.To {
		if address != "" && invalid == nil {
			_, invalid = parseAddress(address)
		}
	}
	s.wantsTests.Store(routes.WantsTests)
	owned, _ := os.ReadFile(s.path(ownedFile)) // without it, the host owns nothing
	renames := s.renames.Load()
	render := func() string { return s.routesText(routes, string(owned), renames) }
	unwritten := s.update(quotapolicy.RoutesFile, &s.files.quota, routes, func() string { return s.quotaRoutesText(routes) })
	return cmp.Or(s.publish(ctx, routesFile, &s.files.routes, [3]any{routes, string(owned), renames}, render), unwritten, invalid)
}

// routesText has a line for each lookup, also of the other grouping and of Postfix. With
// auth_verbose, Dovecot logs a missing line as an unknown user, and fail2ban counts that.
//
// If a userdb renames, a name that no passdb finds stays here: its user may be on this node.
func (s *Server) routesText(routes usergroup.Routes, owned string, renames bool) string {
	var text strings.Builder
	text.WriteString("end:::::::nopassword=y fail=y\n")
	text.WriteString(testsLines(routes.By, routes.Tests, "noauthenticate=y ", ""))
	// add writes the lines of one key. routeOf returns the fields for a protocol, as route does.
	add := func(name string, routeOf func(protocol int) (client, peer string)) {
		line := func(entry, fields string) {
			fmt.Fprintf(&text, "%s.%s:::::::noauthenticate=y%s\n", name, entry, fields)
		}
		line("smtp.client", "")
		for i, p := range protocols {
			client, peer := routeOf(i)
			if i == lmtp { // with lmtp_proxy, 2.4 would bounce mail for an account with nologin
				line(p.name+".client", client+" nologin:remove=y")
			} else {
				line(p.name+".client", client)
			}
			if i < lmtp { // the others always count as clients
				line(p.name+".peer.self", peer)
				line(p.name+".peer", s.fromOthers(routes.By, peer))
			}
		}
	}
	// A name is never away on its owner, where a static userdb may ask the passdbs who exists.
	addAway := func(name string, group int) {
		for i := lmtp; i < len(protocols); i++ {
			if client, _ := s.route(i, routes.To[group], false, false); client != "" && !renames {
				fmt.Fprintf(&text, "%s.%s.away:%s\n", name, protocols[i].name, noPassword)
			}
		}
	}
	unused := v1.Grouping_GROUPING_BY_DOMAIN
	if routes.By == unused {
		unused = v1.Grouping_GROUPING_BY_NAME
	}
	for group := range usergroup.Count {
		// A Dovecot that computes no suffix passes the test accounts to the owner of their home.
		plain := part{key(routes.By, group), group}
		for _, p := range slices.Compact(append([]part{plain}, parts(routes.By, routes.Tests, group)...)) {
			isOwned := strings.Contains(owned, p.key+":")
			add(p.key, func(protocol int) (string, string) {
				return s.route(protocol, routes.To[p.group], routes.Wait.Has(p.group), isOwned)
			})
		}
		add(key(unused, group), func(int) (client, peer string) { return "", "" })
		addAway(plain.key, group)
	}
	for _, hash := range routes.Tests.Hashes() {
		addAway("test-"+hash, usergroup.Test)
	}
	return text.String()
}

// route returns the fields for a session that comes from a client, and for one from a node.
func (s *Server) route(protocol int, to string, wait, owned bool) (client, peer string) {
	own, _ := parseAddress(s.cfg.Address) // Guard reports the error
	if a, err := parseAddress(to); err == nil && a != own {
		client = proxy(own, a, protocol)
		return client, client
	}
	if !own.IsValid() {
		return "", ""
	}
	if wait && protocol < lmtp {
		client = proxy(own, own, protocol) // only a login that is passed on is tried again
	}
	if !owned && protocol == sieve {
		peer = tryLater(own) // the first node would report a refusal by the userdb as a wrong password
	}
	return client, peer
}

// fromOthers returns the fields for a login from another host. With the groups off, that is one which has
// waited since they were on. It must fail, because the user's next session is not passed to this host.
func (s *Server) fromOthers(by v1.Grouping, peer string) string {
	if own, err := parseAddress(s.cfg.Address); err == nil && by == v1.Grouping_GROUPING_OFF {
		return tryLater(own)
	}
	return peer
}

// tryLater returns the fields that fail a login temporarily, at a port that never greets. A route
// without a host would do that too, but it crashes 2.3.
func tryLater(own netip.AddrPort) string {
	return fmt.Sprintf(" proxy=y host=%s port=%d proxy_timeout=200ms", own.Addr(), own.Port()+doveadm)
}

// proxy returns the fields that pass a session on.
func proxy(from, to netip.AddrPort, protocol int) string {
	host, tls := to.Addr().String(), "ssl"
	if protocol == sieve {
		tls = "starttls"
	}
	if protocol == doveadm && to.Addr().Is6() {
		// 2.3 needs brackets around the address, and 2.4 refuses them. With hostip, neither resolves the name.
		host = fmt.Sprintf("%x.invalid hostip=%s", to.Addr().AsSlice(), host)
	}
	fields := fmt.Sprintf(" proxy=y host=%s port=%d %s=any-cert", host, int(to.Port())+protocol, tls)
	if protocols[protocol].name == "imap" {
		// With its multiplexed stream, a busy 2.4.1 sometimes never passes an answer on. 2.3 ignores the field.
		fields += " proxy_no_multiplex=y"
	}
	if from.Addr().BitLen() == to.Addr().BitLen() {
		fields += " source_ip=" + from.Addr().String()
	}
	return fields
}

// Own replaces the groups that Dovecot may open.
func (s *Server) Own(ctx context.Context, by v1.Grouping, tests usergroup.Tests, groups usergroup.Set) error {
	r := &s.release
	takes := r.cut == 0 || by != r.by || tests != r.tests || !r.owned.Without(groups).Empty()
	if takes {
		// A login that got a local route needs time to reach the userdb.
		pause.For(ctx, time.Until(s.files.routes.seen.Add(time.Second/2)))
		r.cut = 0
	}
	r.flush.groups = tests.Convert(r.flush.groups, r.tests)
	r.by, r.tests, r.owned = by, tests, groups
	err := s.publish(ctx, ownedFile, &s.files.owned, [3]any{by, tests, groups}, func() string { return ownedText(by, tests, groups) })
	if err == nil && takes {
		r.cutNow()
	}
	return err
}

func ownedText(by v1.Grouping, tests usergroup.Tests, groups usergroup.Set) string {
	var text strings.Builder
	text.WriteString(testsLines(by, tests, "", "userdb_"))
	for group := range usergroup.Count {
		for _, p := range parts(by, tests, group) {
			if groups.Has(p.group) {
				fmt.Fprintf(&text, "roster-%s:::::::userdb_user_group=%s\n", p.key, usergroup.Name(p.group))
			}
		}
	}
	return text.String()
}

// publish writes a file if it or its source has changed, and waits until Dovecot follows it.
func (s *Server) publish(ctx context.Context, file string, last *version, source any, render func() string) error {
	if err := s.update(file, last, source, render); err != nil {
		return err
	}
	pause.For(ctx, time.Until(last.seen))
	return context.Cause(ctx)
}

// update is like publish, but does not wait.
func (s *Server) update(file string, last *version, source any, render func() string) error {
	if last.source != source || last.stamp != hosttool.Stamp(s.path(file)) {
		changed, err := s.write(file, render())
		if err != nil {
			return diagnosis.Errorf("write Dovecot's file %s: %w; fix: run the agent as root, and let it write to %s", file, err, s.cfg.Dir)
		}
		if changed || last.seen.IsZero() { // an earlier agent may just have written it
			last.seen = time.Now().Add(seenWithin)
		}
		last.source, last.stamp = source, hosttool.Stamp(s.path(file))
	}
	return nil
}

// write replaces a file in Dir. Dovecot compares only the size and the mtime in seconds, so each
// version gets a later second than the one before, whatever the clock says.
func (s *Server) write(file, text string) (changed bool, err error) {
	if s.cfg.ReadOnly {
		return false, errReadOnly
	}
	path, mtime := s.path(file), time.Now().Unix()
	if was, err := os.ReadFile(path); err == nil && string(was) == text {
		return false, nil
	}
	if was, err := os.Stat(path); err == nil {
		mtime = max(mtime, was.ModTime().Unix()+1)
	}
	if err := cmp.Or(os.MkdirAll(s.cfg.Dir, 0o755), letEnter(s.cfg.Dir), letEnter(filepath.Dir(s.cfg.Dir))); err != nil {
		return false, err
	}
	next, err := atomicfile.Begin(path, 0o644)
	if err != nil {
		return false, err
	}
	defer func() { _ = next.Cleanup() }()
	_, err = next.WriteString(text)
	if err := cmp.Or(err, os.Chtimes(next.Name(), time.Time{}, time.Unix(mtime, 0))); err != nil {
		return false, err
	}
	return true, next.CloseAtomicallyReplace()
}

// letEnter opens a folder to Dovecot's auth process, which is not root.
func letEnter(dir string) error {
	info, err := os.Stat(dir)
	if err != nil || info.Mode()&0o011 == 0o011 {
		return err
	}
	return os.Chmod(dir, info.Mode()|0o011)
}
