package groups

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"roster/integration/rig/require"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// check returns what a new process finds, as in `roster agent check`.
func (n *node) check() (guard *v1.UserGuard, codes []string) {
	cfg := n.cfg
	cfg.ReadOnly = true
	s := New(cfg)
	eventually(n.t, "the guard is known", func() bool {
		guard = s.Guard(n.t.Context(), nil)
		return guard.GetUnknown() == ""
	})
	return guard, slice.Map(s.Review(n.t.Context()).Notices(guard, byName), (*v1.Notice).GetCode)
}

func TestACheckSaysBeforeEachReloadWhatWillHappen(t *testing.T) {
	require.Real(t)
	t.Parallel()
	const stops, gap, fails = usergroup.WarnReloadStops, usergroup.WarnReloadAddsGap, usergroup.WarnReloadFails
	for name, c := range map[string]struct {
		config, warning string
		// harm is true after the reload, exactly if there was a warning.
		harm func(*node) bool
	}{
		"a higher limit":            {correct() + "mail_max_userip_connections = 200\n", "", stranded("imap")},
		"correct app passwords":     {db("passdb", "apps", "FILE/users"+goOn) + correct(), "", stranded("imap")},
		"a correct second userdb":   {db("userdb", "more", "FILE/users"+goOn) + correct(), "", opens},
		"app passwords":             {db("passdb", "apps", "FILE/users") + correct(), gap, stranded("imap")},
		"no password for doveadm":   {correct() + "doveadm_password =\n", gap, stranded("doveadm")},
		"another trusted network":   {correct() + "login_trusted_networks = 127.99.0.0/16\n", gap, losesTheClientsAddress},
		"CRAM-MD5":                  {correct() + "auth_mechanisms = plain cram-md5\n", gap, nil},
		"a second userdb":           {db("userdb", "more", "FILE/users") + correct(), stops, opens},
		"a file without its ending": {passdb() + userdb(), stops, opens},
		"public folders":            {correct() + "namespace all {\ntype = public\nprefix = all.\n}\n", stops, nil},
		"shared folders":            {correct() + "namespace others {\ntype = shared\nprefix = others.\n}\n", stops, nil},
		"a typo":                    {correct() + "mail_fsink = always\n", fails, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t, correct()).start()
			n.expect(nil)
			n.child("config")
			n.Review(t.Context())
			n.configure(c.config)
			if notices := n.Review(t.Context()).Notices(nil, byName); (len(notices) > 0) != (c.warning != "") {
				t.Errorf("the running agent has the notices %v", notices)
			}
			if guard, codes := n.check(); !guard.GetProven() || strings.Join(codes, " ") != c.warning {
				t.Fatalf("before the reload: %v, %v; want %q", guard, codes, c.warning)
			}
			if c.warning == fails {
				must(t, n.master.Process.Signal(syscall.SIGHUP))
				eventually(t, "Dovecot refuses the file", func() bool { return strings.Contains(n.log(), "mail_fsink") })
			} else {
				n.reload()
			}
			guard, codes := n.check()
			stopped := usergroup.Fault(guard, byName).Cause != ""
			if stopped != (c.warning == stops) || slices.Contains(codes, usergroup.WarnGap) != (c.warning == gap) {
				t.Errorf("after the reload: %v, %v", guard, codes)
			}
			if !stopped && opens(n) {
				t.Error("a Dovecot that keeps running opens the user of another node")
			}
			if c.harm != nil && c.harm(n) != (c.warning != "") {
				t.Errorf("Dovecot contradicts the warning %q", c.warning)
			}
		})
	}
}

func TestFilesThatAreNewerThanTheReloadProveNothingAlone(t *testing.T) {
	require.Real(t)
	t.Parallel()
	edited := func(running string) *node {
		n := newNode(t, running).start()
		n.login("lmtp", "nobody@example.org", "") // Dovecot has now read its files
		n.configure(correct())
		return n
	}
	edited(correct()).expect(nil)
	edited(correct() + "protocol pop3 {\n" + db("userdb", "plain", "FILE/users") + "}\n").expect(errBypass)
	n := edited(passdb() + userdb())
	must(t, os.Remove(n.dir+"/users"))
	n.put("users", "")
	eventually(t, "the users are gone", func() bool { return !n.login("lmtp", ann, "").ok() })
	if v := n.verdict(); v.fault == nil && !errors.Is(v.unknown, errUnproven) {
		t.Errorf("without a user to look up, the verdict is %v", v)
	}
}

func TestACheckNamesAProtocolOrAPeerThatAnEditRemoves(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()).start()
	n.expect(nil)
	n.child("config")
	n.Review(t.Context())
	n.configure(correct() + "protocols = imap\n")
	if _, codes := n.check(); !slices.Equal(codes, []string{usergroup.WarnReloadAddsGap}) {
		t.Errorf("before the reload: %v", codes)
	}
	codes := slice.Map(n.Exposures(t.Context(), []string{"192.0.2.1:7430"}), (*v1.Notice).GetCode)
	if !slices.Contains(codes, warnDistrustsPeer) {
		t.Errorf("the warnings are %v", codes)
	}
	n.reload()
	n.expect(errNoLMTP)
}
