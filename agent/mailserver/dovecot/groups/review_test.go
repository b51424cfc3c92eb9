package groups

import (
	"cmp"
	"errors"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/require"
	"roster/internal/users/quotapolicy"
	"roster/internal/users/usergroup"
)

const withQuotaPort = "!include DIR/" + quotaInclude + "\n"

// expectWays checks the first gap and the first doubt of a running Dovecot.
func (n *node) expectWays(calls usergroup.Calls, gap, doubt error, peers ...string) {
	n.t.Helper()
	n.expect(nil, peers...)
	w := n.runningWays(n.t.Context(), []usergroup.Calls{calls})
	if !errors.Is(cmp.Or(w.gaps...), gap) || !errors.Is(cmp.Or(w.doubts...), doubt) {
		n.t.Errorf("gaps %v and doubts %v, want %v and %v", w.gaps, w.doubts, gap, doubt)
	}
}

func TestAWayThatNoClientMayUseIsOnlyADoubt(t *testing.T) {
	require.Real(t)
	t.Parallel()
	quota := func(listener string) string {
		return correct() + "service quota {\nexecutable = quota-status -p postfix\n" + listener + "\n}\n}\n"
	}
	socket, port := quota("unix_listener DIR/quota-status {"), quota("inet_listener "+pick("", "policy")+" {\nport = 12340")
	asks := func(socket string) usergroup.Calls { return usergroup.Calls{Policies: []string{socket}} }
	policy := usergroup.Calls{Commands: []string{"spawn argv=roster agent quota-policy"}}
	lda := []string{"pipe argv=/usr/lib/dovecot/dovecot-lda"}
	first := func(lines string) string { return db("passdb", "a", lines) + correct() }
	const onlyActive = "FILE/empty;result_failure = return-fail" + goOn
	realNets := pick("override_fields = allow_real_nets="+clientIP, "fields {;allow_real_nets = "+clientIP+";}")
	for name, c := range map[string]struct {
		config     string
		calls      usergroup.Calls
		gap, doubt error
		// harm is true exactly if there is a doubt.
		harm func(*node) bool
	}{
		"an unused quota-status":    {config: socket, calls: asks("inet:127.0.0.1:10023")},
		"quota-status at a socket":  {config: socket, calls: asks("unix:private/quota-status"), gap: errQuotaStatus},
		"an unused local port":      {config: port},
		"quota-status at a port":    {config: port, calls: asks("inet:localhost:12340"), gap: errQuotaStatus},
		"quota-policy":              {config: socket + withQuotaPort, calls: policy},
		"quota-policy without port": {config: socket, calls: policy, gap: errNoQuotaPort},
		"dovecot-lda":               {config: correct(), calls: usergroup.Calls{Commands: lda}, gap: errLDA},
		"dovecot-lda by a table":    {config: correct(), calls: usergroup.Calls{PossibleCommands: lda}, doubt: errLDA},
		"deny":                      {config: first("FILE/users;deny = yes"), doubt: errLocks, harm: stranded("lmtp")},
		"deny for logins":           {config: first("FILE/users" + deniesLogins()), harm: stranded("lmtp")},
		"result_failure":            {config: first(onlyActive), doubt: errLocks, harm: stranded("lmtp")},
		"result_failure for logins": {config: first(onlyActive + pick(";mechanisms", ";mechanisms_filter") + " = plain login"), harm: stranded("lmtp")},
		"allow_real_nets":           {config: first("FILE/empty;" + realNets + goOn), doubt: errNodeLogin},
		"URLAUTH":                   {config: correct() + "imap_urlauth_host = *\n", doubt: errOtherUser},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t, c.config).start()
			n.expectWays(c.calls, c.gap, c.doubt)
			if c.harm != nil && c.harm(n) != (c.doubt != nil) {
				t.Errorf("Dovecot contradicts the doubt %v", c.doubt)
			}
		})
	}
	t.Run("a port for other hosts", func(t *testing.T) {
		n := newNode(t, port+"listen = *\n") // it stays stopped
		n.verdict()
		if w := n.runningWays(t.Context(), nil); len(w.gaps) > 0 || !errors.Is(cmp.Or(w.doubts...), errQuotaStatus) {
			t.Error(w)
		}
	})
	t.Run("a peer without the port", func(t *testing.T) {
		n, peer := newNode(t, correct()+withQuotaPort).start(), newNode(t, correct())
		n.expectWays(policy, nil, nil, n.cfg.Address, peer.cfg.Address)
		n.verdict(peer.start().cfg.Address)
		eventually(t, "the peer is named", func() bool {
			return errors.Is(cmp.Or(n.runningWays(t.Context(), []usergroup.Calls{policy}).gaps...), errNoQuotaPort)
		})
	})
}

func TestAnAliasOfTheUserdbArrivesThroughItsOwner(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for name, directory := range map[string]func(*node, bool) string{"SQL": inSQL, "LDAP": inLDAP, "file": inFile} {
		for passdb, doubt := range map[string]error{" with the passdb": nil, " alone": errRenames} {
			t.Run(name+passdb, func(t *testing.T) {
				t.Parallel()
				owner, other := newNode(t, ""), newNode(t, "")
				routes := usergroup.Routes{By: byName}
				for group := range routes.To {
					routes.To[group] = other.cfg.Address
				}
				routes.To[usergroup.Of(byName, ann)] = owner.cfg.Address
				for n, groups := range map[*node]usergroup.Set{owner: anns, other: all.Without(anns)} {
					n.configure("mail_uid = 65534\nmail_gid = 65534\nmail_home = DIR/mail/%{user}\n" + directory(n, doubt == nil) + include + withQuotaPort)
					n.start().own(groups).expectWays(usergroup.Calls{}, nil, doubt)
					must(t, n.Route(t.Context(), routes))
				}
				if !owner.mustLogin("lmtp", alias).deliver() || len(owner.messages(ann)) != 1 {
					t.Error("the message has not arrived")
				}
				for _, protocol := range []string{"lmtp", "imap"} {
					if c := other.login(protocol, alias, "pw"); c.ok() != (doubt == nil) {
						t.Errorf("%s through the other node: %q", protocol, c.answer)
					}
				}
				var answer strings.Builder
				policy := quotapolicy.Service{Dir: other.cfg.Dir, Within: time.Minute}
				must(t, policy.Serve(t.Context(), strings.NewReader("recipient="+alias+"\n\n"), &answer))
				if answer.String() != "action=OK\n\n" {
					t.Errorf("the quota check gets %q", answer.String())
				}
			})
		}
	}
}

func TestAnAccountWithNologinGetsMailAndNoSession(t *testing.T) {
	require.Real(t)
	t.Parallel()
	owner, other := newNode(t, noPenalty+correct()), newNode(t, noPenalty+correct())
	for _, n := range []*node{owner.own(all), other} {
		n.put("users", ann+":{PLAIN}pw:65534:65534::DIR/mail/"+ann+"::nologin=y\n")
		if !n.start().routeTo(owner, none).mustLogin("lmtp", ann).deliver() || opens(n) {
			t.Errorf("at %s, the delivery failed or the login worked", n.ip)
		}
	}
}

func TestAQueryRenamesUnlessItReturnsTheAskedName(t *testing.T) {
	for text, want := range map[string]bool{
		"": false,
		"SELECT home, '*:bytes=' || quota AS quota_rule FROM users WHERE email = '%u'":        false,
		"SELECT email as user, concat('/m/', domain, ',', user) home FROM u WHERE email='%u'": false,
		"SELECT `username`, m.domain FROM m WHERE username = '%n' AND m.domain = '%d';":       false,
		"SELECT '%{user}' AS user, 'a' AS master_user":                                        false,
		"SELECT email AS user FROM u WHERE email = '%u' OR alias = '%u'":                      true,
		"SELECT name AS user FROM u WHERE name = '%n'":                                        true,
		"SELECT (SELECT b FROM a) \"user\" FROM u WHERE email = '%u'":                         true,
		"SELECT u.user FROM u WHERE name = '%{user}'":                                         true,
		"SELECT * FROM u WHERE email = '%u'":                                                  true,
		"CALL find('%u')":                                                                     true,
	} {
		if got := parseSQL(text).renames; got != want {
			t.Errorf("%s: %t", text, got)
		}
	}
}
