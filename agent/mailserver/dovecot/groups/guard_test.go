package groups

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/agent/host/hosttool"
	"roster/integration/rig/require"
)

// opens reports whether a node that owns nothing lets Ann in.
func opens(n *node) bool { return n.login("imap", ann, "pw").ok() }

// stranded returns whether a protocol fails to reach a correct owner.
func stranded(protocol string) func(*node) bool {
	return func(n *node) bool {
		n.routeTo(newNode(n.t, correct()).start().own(all), none)
		if protocol == "doveadm" {
			return n.doveadm("mailbox", "list", "-u", ann).Run() != nil
		}
		return !n.login(protocol, ann, "pw").ok()
	}
}

func clientCertificates() string {
	return "auth_ssl_require_client_cert = yes\n" +
		pick("ssl_ca = <DIR/cert\nssl_verify_client_cert = yes\n", "ssl_server_ca_file = DIR/cert\nssl_server_request_client_cert = yes\n")
}

func silent(n *node) bool {
	ctx, cancel := context.WithTimeout(n.t.Context(), 3*askWithin)
	defer cancel()
	return !n.Answers(ctx, n.cfg.Address)
}

func losesTheClientsAddress(n *node) bool {
	newNode(n.t, correct()).start().routeTo(n.own(all), none).mustLogin("imap", ann)
	who, _ := n.doveadm("who").Output()
	return !strings.Contains(string(who), clientIP)
}

func TestTheGuardFindsEachFaultInTheFileAndInTheRunningDovecot(t *testing.T) {
	require.Real(t)
	t.Parallel()
	users := func(dbs string) string { return passdb() + dbs + include }
	imap := func(text string) string { return "protocol imap {\n" + text + "\n}\n" }
	plain := db("userdb", "plain", "FILE/users")
	type row struct {
		config string
		fault  error
		// harm is true exactly if there is a fault.
		harm func(*node) bool
	}
	rows := map[string]row{
		"correct":                {correct(), nil, opens},
		"no include":             {passdb() + userdb(), errNotIncluded, opens},
		"include too early":      {passdb() + include + userdb(), errMisplaced, opens},
		"second userdb returns":  {users(db("userdb", "a", "FILE/empty"+goOn) + plain), errBypass, opens},
		"a failure returns":      {users(userdb() + db("userdb", "b", "FILE/empty;result_failure = return"+goOn)), errBypass, opens},
		"two correct userdbs":    {users(userdb() + db("userdb", "b", "FILE/empty;skip = found;result_failure = return"+goOn)), nil, opens},
		"prefetch":               {users(db("userdb", "a", "driver = prefetch") + userdb()), errBypass, opens},
		"correct prefetch":       {users(db("userdb", "a", "driver = prefetch"+goOn) + userdb()), nil, opens},
		"static":                 {users(db("userdb", "a", static())), errBypass, opens},
		"correct static":         {users(db("userdb", "a", static()+goOn)), nil, opens},
		"userdb of IMAP":         {correct() + imap(plain), errBypass, opens},
		"correct userdb of IMAP": {correct() + imap(db("userdb", "a", "FILE/users"+goOn)), nil, opens},
		"passdb returns":         {db("passdb", "a", "FILE/users") + correct(), errBypass, stranded("imap")},
		"deny and master":        {db("passdb", "a", "FILE/empty"+deniesLogins()) + db("passdb", "b", "FILE/empty;master = yes;result_success = continue") + correct(), nil, stranded("imap")},
		"no LMTP proxy":          {"protocol lmtp {\nlmtp_proxy = no\n}\n" + correct(), errOverridden, stranded("lmtp")},
		"names of LMTP":          {correct() + "protocol lmtp {\nauth_username_format = " + pick("%Lu", "%{user | lower}") + "\n}\n", nil, stranded("lmtp")},
		"no password":            {correct() + "doveadm_password =\n", errNoPassword, stranded("doveadm")},
		"PAM alone":              {db("passdb", "pam", "driver = pam"+goOn) + userdb() + include, errNoLookups, nil},
		"no certificate":         {correct() + pick("ssl_cert =\nssl_key =\n", "ssl_server_cert_file =\nssl_server_key_file =\n"), errNoTLS, silent},
		"no TLS":                 {correct() + "ssl = no\n", errNoTLS, silent},
		"no listener":            {correct() + "protocols = lmtp\nservice lmtp {\ninet_listener roster-lmtp {\nport = 0\n}\n}\n", errOverridden, silent},
		"untrusted":              {correct() + imap("login_trusted_networks = 127.99.0.0/16"), errUntrusted, losesTheClientsAddress},
		"client certificates":    {correct() + clientCertificates(), errClientCert, nil},
		"public":                 {correct() + imap("namespace all {\ntype = public\nprefix = all.\n}"), errPublic, nil},
	}
	if is23() {
		rows["hibernation"] = row{correct() + imap("imap_hibernate_timeout = 5s"), errHibernation, nil}
	} else {
		rows["public in a group"] = row{correct() + "group @g one {\nnamespace all {\ntype = public\nprefix = all.\n}\n}\n@g = one\n", errPublic, nil}
		rows["userdb changed for IMAP"] = row{correct() + imap(db("userdb", "own", "result_success = return-ok")), errBypass, opens}
		rows["a list as a block"] = row{correct() + "auth_mechanisms {\ncram-md5 = yes\n}\n", errMechanism, nil}
		rows["changed userdb"] = row{correct() + db("userdb", "roster-name", "result_failure = return;result_internalfail = return"), errOverridden, opens}
	}
	for name, c := range rows {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t, c.config)
			if v := n.verdict(); !errors.Is(v.first(), c.fault) || c.fault == nil && !errors.Is(v.unknown, errStopped) {
				t.Errorf("stopped: %v, %v", v.first(), v.unknown)
			}
			n.start().expect(c.fault)
			if n.verdict().fault == nil && c.fault != nil && n.login("lmtp", ann, "").ok() {
				t.Error("a gap lets Dovecot open the user of another node")
			}
			if c.harm != nil && c.harm(n) != (c.fault != nil) {
				t.Errorf("Dovecot contradicts the verdict %v", c.fault)
			}
		})
	}
}

// first returns the fault, or else the first gap.
func (v verdict) first() error { return cmp.Or(v.fault, cmp.Or(v.gaps...)) }

// expect waits for a verdict on the running Dovecot.
func (n *node) expect(fault error, peers ...string) {
	n.t.Helper()
	eventually(n.t, "the guard is known", func() bool { return n.verdict().unknown == nil && n.guard.finding.err == nil })
	if got := n.verdict(peers...).first(); !errors.Is(got, fault) {
		n.t.Errorf("the fault is %v, want %v", got, fault)
	}
}

func TestTheGuardFollowsTheRunningDovecotAndNotItsFile(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()).start()
	n.expect(nil)
	if v := n.verdict("127.99.0.1:7430"); v.fault != nil || len(v.untrusted) != 1 {
		t.Errorf("with an untrusted peer, the verdict is %v", v)
	}
	for _, config := range []string{"invalid {", passdb() + userdb()} {
		n.configure(config)
		n.Server = New(n.cfg)
		n.expect(nil)
	}
	n.reload()
	n.expect(errNotIncluded)
	n.configure(correct() + "namespace others {\ntype = shared\nprefix = others.\n}\n")
	n.Server = New(n.cfg)
	n.expect(errNotIncluded)
	n.reload()
	config := n.child("config")
	must(t, config.Signal(syscall.SIGSTOP))
	if is23() && (!errors.Is(n.verdict().fault, errNotIncluded) || New(n.cfg).verify(t.Context(), nil).unknown == nil) {
		t.Error("a hung Dovecot changed the verdict")
	}
	must(t, config.Signal(syscall.SIGCONT))
	if n.expect(nil); !n.verdict().shares {
		t.Error("the shared namespace was not seen")
	}
}

func TestADatabaseThatIsAwayIsNoFaultAndBouncesNothing(t *testing.T) {
	require.Real(t)
	t.Parallel()
	asksThePassdb := strings.NewReplacer("allow_all_users=yes", "", "static_allow_all_users = yes", "").Replace(static())
	n := newNode(t, passdb()+db("userdb", "a", asksThePassdb+goOn)+include).start()
	must(t, os.Chmod(n.dir+"/users", 0))
	n.expect(nil)
	if c := n.login("lmtp", ann, ""); !strings.HasPrefix(c.answer, "4") {
		t.Errorf("LMTP answers %q", c.answer)
	}
}

func TestAConfigThatChangesWithoutAReloadIsFound(t *testing.T) {
	require.Real(t)
	t.Parallel()
	change := func(n *node, config string) {
		n.mustLogin("imap", ann)
		n.configure(config)
		id := n.child("config")
		must(t, errors.Join(id.Signal(syscall.SIGKILL), id.Wait(t.Context())))
	}
	n := owner(t, "")
	n.expect(nil)
	change(n, passdb()+userdb())
	n.login("pop3", ann, "pw") // its processes need a new config process
	eventually(t, "the fault is found", func() bool {
		n.guard.finding.at = time.Now().Add(-rereadAfter)
		return errors.Is(n.verdict().fault, errNotIncluded)
	})
	// The auth process keeps its old settings, which only a lookup shows.
	n = newNode(t, passdb()+userdb()).start()
	change(n, correct())
	n.expect(errBypass)
}

func TestAFaultIsFoundAfterAReloadThatFailsHalfway(t *testing.T) {
	require.Real(t)
	t.Parallel()
	public := "namespace all {\ntype = public\nprefix = all.\n" + pick("location = maildir:", "mail_path = ") + "DIR/mail/all\n}\n"
	for _, repaired := range []bool{false, true} {
		n := owner(t, "")
		fault := func() error {
			n.guard.finding.at = time.Now().Add(-rereadAfter)
			return n.verdict().fault
		}
		opensPublic := func() bool {
			return n.mustLogin("imap", ann).say("a CREATE all.news").ok() && hosttool.Stamp(n.dir+"/mail/all") != ""
		}
		n.child("config")
		n.configure(correct() + public + "service pop3 {\nuser = no-such-account\n}\n")
		_ = n.doveadm("user", ann).Run() // a tool that reads the files is no reload
		if opensPublic() || fault() != nil {
			t.Fatalf("the edit counts before the reload: %v", fault())
		}
		must(t, n.master.Process.Signal(syscall.SIGHUP))
		eventually(t, "the reload fails", func() bool { return strings.Contains(n.log(), "no-such-account") })
		eventually(t, "new sessions have the namespace", opensPublic)
		if repaired {
			n.configure(correct())
		}
		eventually(t, "the fault is found", func() bool { return errors.Is(fault(), errPublic) })
	}
}

func TestAFolderThatOutlastsABootIsAFault(t *testing.T) {
	if err := judgeFolder("/usr/roster-users/dovecot"); !errors.Is(err, errNotTmpfs) {
		t.Error(err)
	}
}

func TestWithoutAChangeNothingRunsAndNothingIsWritten(t *testing.T) {
	require.Real(t)
	n := newNode(t, correct())
	cfg := n.cfg
	cfg.ReadOnly = true
	if New(cfg).Guard(t.Context(), nil); hosttool.Stamp(cfg.Include)+hosttool.Stamp(cfg.Dir) != "" {
		t.Error("a check wrote a file")
	}
	round := func() [2]any {
		n.own(all).routeTo(n, none).verdict()
		var children syscall.Rusage
		must(t, syscall.Getrusage(syscall.RUSAGE_CHILDREN, &children))
		return [2]any{children, hosttool.Stamp(cfg.Include) + hosttool.Stamp(cfg.Dir)}
	}
	if first := round(); round() != first {
		t.Error("something happened while Dovecot was stopped")
	}
	n.start().expect(nil)
	if first := round(); round() != first {
		t.Error("something happened while Dovecot ran")
	}
	must(t, errors.Join(os.Remove(cfg.Include), os.RemoveAll(cfg.Dir)))
	round()
	n.reload()
	n.expect(nil)
	n.mustLogin("imap", ann)
}
