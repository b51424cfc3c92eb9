package platform

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

//go:embed testdata/all-ways.sh
var allWays string

// forUsers gives the hosts the protocols and the password that turnUsersOn needs.
const forUsers = `(umask 077; echo 'doveadm_password = test-word' >/etc/dovecot/password.conf)
	printf '%s\n' 'protocols = imap lmtp pop3 sieve' '!include_try password.conf' >>/etc/dovecot/local.conf`

func TestUsersChangeNoAnswer(t *testing.T) {
	require.Slow(t)
	for _, release := range []string{"installed", "trixie", "trixie-backports"} {
		t.Run(release, func(t *testing.T) {
			root := ""
			if release != "installed" {
				require.Debian(t)
				root = systemd.Install(t, release, platform.Packages)
			}
			run := func(name string, options platform.Options, test func(*fixture)) {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					options.Root, options.Configure = root, allWays
					if p := boot(t, options); p != nil {
						test(p)
					}
				})
			}
			run("sql", platform.Options{Hosts: 3, Directory: platform.SQL}, (*fixture).compareAnswers)
			run("ldap", platform.Options{Hosts: 3, Directory: platform.LDAP}, (*fixture).compareAnswers)
			run("edits", platform.Options{}, (*fixture).tryEdits)
		})
	}
}

func (p *fixture) compareAnswers() {
	t, w := p.T, p.watch()
	want := visitor{p.Hosts[0]}.answers()
	p.checkUsual(want)
	compare := func(when string, hosts []*platform.Host) {
		for _, h := range hosts {
			if diff := cmp.Diff(want, visitor{h}.answers()); diff != "" {
				t.Errorf("%s, through %s:\n%s", when, h.Name, diff)
			}
		}
	}
	compare("without Roster", p.Hosts[1:])
	w.take()
	first, second := visitor{p.Hosts[0]}.talk(imapPort).as(ann).say("a SELECT INBOX"), visitor{p.Hosts[1]}.talk(imapPort).as(ann).say("a SELECT INBOX")
	if seen := w.take(); first.code() != second.code() || len(seen["ann"]) != 2 {
		t.Fatalf("the watcher misses a double login: %v", seen)
	}

	p.turnUsersOn()
	w.take()
	compare("with users", p.Hosts)
	seen := w.take()
	for user, hosts := range seen {
		if len(hosts) > 1 {
			t.Errorf("%s was open on %s and %s", user, hosts[0].Name, hosts[1].Name)
		}
	}
	if len(seen["full"]) == 0 {
		t.Fatalf("the watcher has only seen %v", seen)
	}
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	t.Logf("%d answers through each node, and %d users seen, with Dovecot %s", len(want), len(seen), p.Hosts[0].Sh("dovecot --version"))
	p.staysFullInAMove(w, seen["full"][0], want["RCPT "+accounts.Full])
}

// checkUsual shows that the operations work, so that equal answers are not equal failures.
func (p *fixture) checkUsual(answers map[string]string) {
	usual := map[string]string{
		"Sieve": "OK<nil> <nil>", "submission": "<nil>", "delivery " + accounts.Locked: "<nil>", "delivery " + deniedUser: "<nil>",
		"PLAIN at 143 " + accounts.Locked: "a NO", "LOGIN at 143 " + deniedUser: "a NO", "wrong password " + ann: "a NO",
		"master user " + ann: "a OK", "APPEND " + ann: "a OK", "APPEND " + accounts.Full: `a NO \[OVERQUOTA`,
		"RCPT " + ann: "250", "RCPT " + accounts.Full: "552", "large RCPT " + ann: "552", "RCPT " + nobody: "550",
		"LMTP " + ann: "250", "policy " + nobody: "action=DUNNO not a user", "doveadm " + ann: "INBOX", "doveadm HTTP " + ann: ".*INBOX",
	}
	for port := range authCommands {
		for mechanism := range strings.FieldsSeq(strings.ToUpper(p.Hosts[0].Sh("doveconf -h auth_mechanisms"))) {
			usual[mechanism+" at "+port+" "+ann] = `(a OK|\+?OK|235)`
		}
	}
	for what, pattern := range usual {
		if !regexp.MustCompile("^" + pattern).MatchString(answers[what]) {
			p.T.Errorf("without Roster, %s gives %q", what, answers[what])
		}
	}
}

// staysFullInAMove drains the owner of the full mailbox, and offers mail until another node has answered.
func (p *fixture) staysFullInAMove(w *watcher, owner *platform.Host, want string) {
	isOther := func(h *platform.Host) bool { return h != owner }
	through, offers := p.Hosts[slices.IndexFunc(p.Hosts, isOther)], 0
	p.Order(platform.Bound, "node", "drain", owner.Name, "--deadline", "1s")
	await.True(p.T, platform.Bound, "another node opens the full mailbox", func() bool {
		offers++
		if got := (visitor{through}).offer(accounts.Full, 100); got != want {
			p.T.Fatalf("during a move: %s", got)
		}
		return slices.ContainsFunc(w.take()["full"], isOther)
	})
	p.T.Logf("%d equal answers during a move", offers)
}

// addGuard adds the lines that `roster agent check` prints. Dovecot trusts the hosts, and some further addresses.
func (p *fixture) addGuard(trusted ...string) {
	for _, h := range p.Hosts {
		trusted = append(trusted, h.Net.Address)
	}
	for _, h := range p.Hosts {
		h.Sh(`include=/var/lib/roster/agent/dovecot-users.conf
			timeout 120 sh -c "until test -e $include; do sleep 0.2; done"
			sed -i -E '/^(passdb|userdb) /a result_success = continue-ok' /etc/dovecot/local.conf
			printf '%s\n' 'login_trusted_networks = ` + strings.Join(trusted, " ") + `' "!include $include" >>/etc/dovecot/dovecot.conf
			doveadm reload
			touch /run/program; mount --bind "$ROSTER" /run/program`)
	}
}

// turnUsersOn adopts the hosts. The plan must refuse `users` until the manual's recipe for quota has run.
func (p *fixture) turnUsersOn() {
	const pool = "name: platform\npools:\n- name: mail\n  all: true\n  services: [smtp-outbound, smtp-inbound, submission, imap, pop3, managesieve]\n"
	p.AdoptWith("")
	p.addGuard()
	on := p.File("on.yaml", pool+"  users: by-name\n")
	const wayOut = "roster agent quota-policy"
	cluster.Until(p.T, platform.Bound, "agent check and the plan name the way out", func() error {
		plan := p.CLI("topology", "apply", "--yes", "-o", "json", "-f", on)
		if plan.Code == 0 {
			p.T.Fatal("users are on, although Postfix asks quota-status")
		}
		checked, _ := agentCheck(p.Hosts[0])
		return allHave(wayOut, plan.String(), checked)
	})
	for _, block := range manual.Read(p.T, "../..", "docs/mail-servers/dovecot/shared-files.md").Section(p.T, "If Postfix asks quota-status").Blocks {
		for _, h := range p.Hosts {
			h.Sh(strings.ReplaceAll(block.Text, "/usr/bin/roster", "/run/program"))
		}
	}
	p.Order(platform.Bound, "topology", "apply", "--yes", "-f", on)
	p.Order(platform.Bound, append([]string{"node", "activate"}, p.Names()...)...)
	p.Settled(platform.Bound, "platform")
	cluster.Until(p.T, platform.Bound, "status is OK", p.StatusOK)
}
