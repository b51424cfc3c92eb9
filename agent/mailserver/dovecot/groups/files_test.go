package groups

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/require"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestEveryProtocolReachesTheOwnerWithTLSAndTheClientsAddress(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for _, family := range []string{"IPv4", "IPv6"} {
		t.Run(family, func(t *testing.T) {
			t.Parallel()
			first, owner := newNode(t, correct()), newNode(t, correct()+"auth_verbose = yes\n")
			if family == "IPv6" {
				l, err := net.Listen("tcp", "[::1]:0")
				if err != nil {
					t.Skip(err)
				}
				_ = l.Close()
				port := 7500 + os.Getpid()%40*12
				first.cfg.Address, owner.cfg.Address = fmt.Sprint("[::1]:", port), fmt.Sprint("[::1]:", port+6)
			}
			owner.start().own(all).routeTo(owner, none)
			if g := first.start().routeTo(owner, none).Guard(t.Context(), []string{owner.cfg.Address}); !g.GetProven() {
				t.Error(g)
			}
			passesOn(t, first, owner)
		})
	}
}

func passesOn(t *testing.T, first, owner *node) {
	for _, p := range protocols[:lmtp] {
		first.mustLogin(p.name, "ANN@Example.ORG")
		logged := regexp.MustCompile(p.service + ".*" + ann + ".*rip=" + clientIP + ".*TLS")
		eventually(t, "the owner logs "+logged.String(), func() bool { return logged.MatchString(owner.log()) })
	}
	if !first.mustLogin("lmtp", "ann+x@example.org").deliver() {
		t.Fatal("the delivery failed")
	}
	if mail, _ := os.ReadFile(owner.messages(ann)[0]); !strings.Contains(string(mail), clientIP) || !strings.Contains(string(mail), "TLS") {
		t.Errorf("the mail lacks the client's address or TLS:\n%s", mail)
	}
	// The owner's port for doveadm accepts only TLS.
	for _, users := range []string{"-u" + ann, "-A"} {
		first.own(none.With(0))
		out, err := first.inboxStatus(users)
		if users == "-A" && errors.Is(err, context.DeadlineExceeded) {
			t.Log("doveadm -A hung, as the manual warns; it runs once more")
			out, err = first.inboxStatus(users)
		}
		if err != nil || !strings.Contains(string(out), "messages=1") {
			t.Errorf("doveadm %s: %v: %s", users, err, out)
		}
	}
	if strings.Contains(owner.log(), "unknown user") {
		t.Error("a valid user was logged as unknown")
	}
	if first.login("imap", ann, "wrong").ok() {
		t.Error("a wrong password was accepted")
	}
	if homes, _ := os.ReadDir(first.dir + "/mail"); len(homes) > 0 {
		t.Errorf("the first node opened %v", homes)
	}
}

func (n *node) inboxStatus(users string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(n.t.Context(), time.Minute)
	defer cancel()
	cmd := n.doveadm("mailbox", "status", users, "messages", "INBOX")
	out, err := exec.CommandContext(ctx, cmd.Path, cmd.Args[1:]...).CombinedOutput()
	return out, errors.Join(err, ctx.Err())
}

var temporary = regexp.MustCompile(`^$|UNAVAILABLE|SYS/TEMP|TRYLATER|Internal error|^4|` + refusal)

func TestAfterABootUsersAreRefusedOnlyTemporarily(t *testing.T) {
	require.Real(t)
	t.Parallel()
	booted := newNode(t, correct()).start()
	must(t, os.RemoveAll(booted.cfg.Dir))
	other := newNode(t, correct()+"login_proxy_max_reconnects = 1\n").start().routeTo(booted, none)
	for _, n := range []*node{booted, other} {
		for protocol := range ports {
			if c := n.login(protocol, ann, "pw"); !temporary.MatchString(c.answer) {
				t.Errorf("%s at %s: %q", protocol, n.ip, c.answer)
			}
		}
		booted.routeTo(booted, none)
		if c := n.login("lmtp", "nobody@example.org", ""); !strings.HasPrefix(c.answer, "550") {
			t.Errorf("an unknown recipient: %q", c.answer)
		}
	}
}

func TestLoginsWaitDuringAMove(t *testing.T) {
	require.Real(t)
	t.Parallel()
	from, to, third := newNode(t, correct()).start(), newNode(t, correct()).start(), newNode(t, correct()).start()
	from.own(all)
	third.routeTo(from, none)
	to.own(none).routeTo(from, none)
	var clients sync.WaitGroup
	defer clients.Wait()
	for _, step := range []func(){
		func() { to.routeTo(to, all) },
		func() { from.routeTo(to, none) },
		func() { third.routeTo(to, none) },
		func() { from.own(none).awaitClosed() },
		func() { to.own(all).routeTo(to, none) },
	} {
		for _, n := range []*node{from, to, third} {
			for _, protocol := range logins {
				clients.Go(func() {
					c := n.login(protocol, ann, "pw")
					if !c.ok() {
						t.Errorf("%s at %s: %q", protocol, n.ip, c.answer)
					}
					_ = c.Close()
				})
			}
		}
		step()
	}
	moved := time.Now()
	clients.Wait()
	t.Logf("the last login ended %v after the move", time.Since(moved))
}

func TestGroupingsSwitchWithoutAReloadAndAgreeWithRoster(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()).start()
	users := []string{ann, bob, "carl", "dora@a@b"}
	for _, by := range []v1.Grouping{v1.Grouping_GROUPING_BY_DOMAIN, byName} {
		for _, owned := range users[1:] {
			groups := none.With(usergroup.Of(by, owned))
			must(t, n.Own(t.Context(), by, "", groups))
			for _, user := range users {
				if c := n.login("imap", user, "pw"); c.ok() != groups.Has(usergroup.Of(by, user)) {
					t.Errorf("%v with the group of %s: %s got %q", by, owned, user, c.answer)
				}
			}
		}
	}
	n.own(all).routeTo(n, none)
	first, routes := newNode(t, correct()).start(), usergroup.Routes{By: v1.Grouping_GROUPING_BY_DOMAIN}
	for _, user := range users {
		routes.To[usergroup.Of(routes.By, user)] = n.cfg.Address
	}
	must(t, first.Route(t.Context(), routes))
	for _, user := range users {
		first.mustLogin("imap", user)
	}
}

func TestWithTheGroupsOffOnlyANodesOwnLoginsEndTheirWait(t *testing.T) {
	require.Real(t)
	t.Parallel()
	const off = v1.Grouping_GROUPING_OFF
	n := newNode(t, correct()).start()
	late := newNode(t, correct()+"login_proxy_max_reconnects = 1\n").start().routeTo(n, none)
	must(t, errors.Join(n.Own(t.Context(), off, "", none), n.Route(t.Context(), usergroup.Routes{By: off, Wait: all})))
	var waiting sync.WaitGroup
	defer waiting.Wait()
	for _, protocol := range logins {
		waiting.Go(func() {
			if c := n.login(protocol, bob, "pw"); !c.ok() {
				t.Errorf("%s has waited, and gets %q", protocol, c.answer)
			}
		})
	}
	must(t, errors.Join(n.Own(t.Context(), off, "", all), n.Route(t.Context(), usergroup.Routes{By: off})))
	for _, protocol := range logins {
		if c := late.login(protocol, ann, "pw"); !temporary.MatchString(c.answer) {
			t.Errorf("%s through a node with old routes: %q", protocol, c.answer)
		}
		n.mustLogin(protocol, ann)
	}
}

func TestAliasesMasterUsersAndCachesFollowTheGroups(t *testing.T) {
	require.Real(t)
	t.Parallel()
	config := "auth_cache_size = 1M\nauth_master_user_separator = *\n" +
		db("passdb", "masters", "FILE/masters;master = yes;result_success = continue") + db("passdb", "aliases", "FILE/aliases"+goOn) +
		db("passdb", "own", "FILE/users;skip = authenticated"+goOn) + userdb() + include
	first, owner := newNode(t, config), newNode(t, config)
	for _, n := range []*node{first, owner} {
		n.put("masters", "admin:{PLAIN}pw\n")
		n.put("aliases", "annie:{PLAIN}pw::::::user="+ann+"\n"+ann+":{PLAIN}pw\n")
		n.start().own(anns).routeTo(n, none).mustLogin("imap", ann)
	}
	if opens(first.own(none)) {
		t.Error("the cache kept a group")
	}
	first.routeTo(owner, none)
	for _, user := range []string{ann, "annie", ann + "*admin"} {
		first.mustLogin("imap", user)
	}
}

func TestOnlyTheRightPasswordIsAccepted(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()+"auth_mechanisms = plain cram-md5\nservice anvil {\nunix_listener anvil-auth-penalty {\nmode = 0\n}\n}\n").start().own(all)
	for range 2 {
		for _, password := range []string{"pw", "", "wrong"} {
			c := n.dial("pop3").say("").say("AUTH CRAM-MD5")
			challenge, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(c.answer, "+ "))
			response, _ := smtp.CRAMMD5Auth(ann, password).Next(challenge, true)
			for _, c := range []*client{c.say(base64.StdEncoding.EncodeToString(response)), n.login("imap", ann, password)} {
				if c.ok() != (password == "pw") {
					t.Errorf("password %q: %q", password, c.answer)
				}
			}
		}
		n.routeTo(n, none)
	}
}

func TestEachVersionOfAFileIsLaterEvenIfTheClockWasSetBack(t *testing.T) {
	t.Parallel()
	cfg, ahead := Config{Dir: t.TempDir()}, time.Now().Add(time.Hour)
	path := New(cfg).path(ownedFile)
	must(t, errors.Join(os.WriteFile(path, nil, 0o644), os.Chtimes(path, ahead, ahead)))
	must(t, New(cfg).Own(t.Context(), byName, "", anns))
	if info, err := os.Stat(path); err != nil || info.ModTime().Unix() <= ahead.Unix() {
		t.Errorf("the file is not later than its last version: %v, %v", info, err)
	}
}

func TestAnInvalidAddressNeverReachesTheRoutes(t *testing.T) {
	t.Parallel()
	s := New(Config{Dir: t.TempDir(), Address: "127.0.0.1:7430"})
	for _, address := range []string{"127.0.0.2 nologin=y:1", "[::1%a nologin=y]:1", "127.0.0.2:1\n", "mail-1:7430", "127.0.0.2:65531", "0.0.0.0:1"} {
		err := s.Route(t.Context(), usergroup.Routes{By: byName, To: [usergroup.Count + 1]string{address}})
		if text, _ := os.ReadFile(s.path(routesFile)); !errors.Is(err, errAddress) || strings.Contains(string(text), "any-cert") {
			t.Errorf("%q: %v", address, err)
		}
	}
}

func TestOnlyADovecotThatGreetsAnswers(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()+"protocols = lmtp\n")
	answers := func() bool { return !silent(n) }
	if answers() {
		t.Error("a stopped Dovecot answers")
	}
	must(t, n.start().master.Process.Signal(syscall.SIGSTOP))
	if answers() {
		t.Error("a frozen Dovecot answers")
	}
	must(t, n.master.Process.Signal(syscall.SIGCONT))
	eventually(t, "it answers", answers)
}
