package dovecot

import (
	"path/filepath"
	"testing"

	"roster/agent/health/check"
	"roster/agent/mailserver/dovecot/doveconf"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
)

func TestTheCheckedFolderIsOutsideEveryMailbox(t *testing.T) {
	for fields, want := range map[string]string{
		"home\t/vmail/example.org/ann\nmail\tmaildir:~/Maildir:LAYOUT=fs": "/vmail/example.org",
		"home\t/home/ann\nmail\tmdbox:/vmail/a/ann@example.org/mdbox":     "/vmail/a",
		"home\t/vmail/17\nmail_path\t/vmail/17/mail":                      "/vmail",
		"home\t\nmail\tmaildir:/mail store/17/":                           "/mail store",
		"home\t/home/ann\nmail\t":                                         "/home",
		"mail\timapc:":                                                    "",
	} {
		if at, _ := locationOfUser("ann@example.org", "field\tvalue\nuid\t5\ngid\t5\n"+fields, nil); at.Above != want {
			t.Errorf("%q: %+v, want %s", fields, at, want)
		}
	}
	for config, want := range map[string]string{
		"mail_location = maildir:/vmail/%d/%n":                                    "/vmail",
		"mail_location = maildir:/vmail/user-%n":                                  "/vmail",
		"mail_location = mbox:~/mail:INBOX=/var/mail/%u":                          "/var/mail",
		"mail_location = maildir:~/Maildir\nuserdb {\nargs = home=/vmail/%u\n}":   "/vmail",
		"mail_path = %{home}/mail\nmail_home = /vmail/%{user | domain}/%{user}":   "/vmail",
		"mail_path = ~/m\nuserdb static {\nfields {\nhome = /vmail/%{user}\n}\n}": "/vmail",
		"mail_location = maildir:~/Maildir":                                       "",
	} {
		if at, _ := locationOfConfig(doveconf.Parse(config)); at.Above != want {
			t.Errorf("%q: %+v, want %s", config, at, want)
		}
	}
}

func TestTheCheckOfARealDovecotFindsEachFault(t *testing.T) {
	require.Real(t)
	d, acts := newCheckedDovecot(t), checkpart.Attempt{}
	d.mountStore()
	d.sh(`mkdir store/example.org; chown -R 5000 store; chmod 700 store
		echo "ann@example.org:{PLAIN}pw:5000:5000::$PWD/store/example.org/ann" | tee userdb >passdb`)
	d.start(passwdFile("passdb", "$PWD/passdb") + passwdFile("userdb", "$PWD/userdb") + "auth_cache_size = 1M\n")
	for _, c := range []struct {
		part, fault, repair string
		want                error
	}{
		{checkpart.UserLookup, "chmod 0 userdb; echo >>userdb", "chmod 644 userdb", check.ErrUnhealthy},
		{checkpart.PasswordLookup, "chmod 0 passdb; echo >>passdb", "chmod 644 passdb", check.ErrUnhealthy},
		{checkpart.UserLookup, "mv run/auth-userdb run/lost", "mv run/lost run/auth-userdb", check.ErrUnhealthy},
		{checkpart.StoreWrite, "cat /dev/zero >store/large || true", "rm store/large", checkpart.ErrFull},
		{checkpart.StoreWrite, "mount -o remount,ro store", "mount -o remount,rw store", check.ErrUnhealthy},
		{checkpart.StoreWrite, "chmod 500 store", "chmod 700 store", check.ErrUnhealthy},
		{checkpart.StoreRead, "chown 0 store", "chown 5000 store", check.ErrUnhealthy},
		{checkpart.StoreRead, "rm -r store/example.org", "true", nil},
	} {
		d.gives(c.part, acts, nil)
		d.sh(c.fault)
		d.gives(c.part, acts, c.want)
		d.sh(c.repair)
	}
	d.gives(checkpart.StoreWrite, checkpart.Attempt{Observes: true}, checkpart.ErrNotTried)
	if left, _ := filepath.Glob(d.dir + "/store/*"); len(left) > 0 {
		t.Errorf("the check has left %v", left)
	}

	d.sh("umount store; mkdir -p store/example.org/ann/Maildir; chown -R 5000 store")
	d.restartAgent()
	d.gives(checkpart.StoreRead, acts, check.ErrUnhealthy)
	d.gives(checkpart.StoreWrite, acts, checkpart.ErrNotTried)
	d.sh("rm " + checkpart.RecordFile)
	d.gives(checkpart.StoreWrite, acts, nil)
}
