package dovecot

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/check"
	"roster/agent/daemon"
	"roster/agent/internal/mailserver"
	"roster/agent/internal/mailserver/dovecot/authsocket"
	"roster/agent/internal/mailserver/dovecot/doveconf"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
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

// checkedDovecot is a real Dovecot. Only its user database knows where the mail is.
type checkedDovecot struct {
	t     *testing.T
	dir   string
	parts []checkpart.Part
}

func (d *checkedDovecot) sh(script string) {
	d.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = d.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		d.t.Fatalf("%s: %v: %s", script, err, out)
	}
}

func startCheckedDovecot(t *testing.T) *checkedDovecot {
	require.Root(t)
	require.Processes(t)
	version, err := exec.Command("dovecot", "--version").Output()
	if err != nil {
		t.Skip("Dovecot is not installed; run make setup")
	}
	dir, err := os.MkdirTemp("", "dovecot")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = unix.Unmount(dir+"/store", unix.MNT_DETACH)
		_ = os.RemoveAll(dir)
	})
	config, database := "mail_location = maildir:~/Maildir\n", "%[1]s {\ndriver = passwd-file\nargs = $PWD/%[1]s\n}\n"
	if !strings.HasPrefix(string(version), "2.3") {
		config = "dovecot_config_version = 2.4.1\ndovecot_storage_version = 2.4.1\nmail_driver = maildir\nmail_path = ~/Maildir\n"
		database = "%[1]s passwd-file {\npasswd_file_path = $PWD/%[1]s\n}\n"
	}
	config += "base_dir = $PWD/run\nstate_dir = $PWD/state\nlog_path = $PWD/log\nssl = no\nprotocols =\nauth_cache_size = 1M\n"
	d := &checkedDovecot{t: t, dir: dir}
	d.sh("cat >dovecot.conf <<END\n" + config + fmt.Sprintf(database, "userdb") + fmt.Sprintf(database, "passdb") + "END")
	d.sh(`chmod 755 .; install -d -o 5000 store; mount -t tmpfs -o size=64k,mode=700 none store
		mkdir store/example.org; chown -R 5000 store
		echo "ann@example.org:{PLAIN}pw:5000:5000::$PWD/store/example.org/ann" | tee userdb >passdb; chmod 644 userdb passdb`)
	master := exec.Command("dovecot", "-F", "-c", dir+"/dovecot.conf")
	if err := master.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = master.Process.Signal(unix.SIGTERM)
		_ = master.Wait()
	})
	d.restartAgent()
	return d
}

func (d *checkedDovecot) restartAgent() {
	config := &filev1.DaemonConfig{Process: &filev1.ProcessConfig{Argv: []string{"dovecot", "-c", d.dir + "/dovecot.conf"}}}
	d.parts = New(mailserver.Daemon{Config: config, Spec: daemon.Spec{Node: "mail-1", Dir: d.dir}}).CheckParts()
}

func (d *checkedDovecot) gives(part string, attempt checkpart.Attempt, want error) {
	d.t.Helper()
	await.Within(d.t, time.Minute, 100*time.Millisecond, fmt.Sprint(part, " gives ", want), func() error {
		for _, p := range d.parts {
			if p.Name != part {
				continue
			}
			if got := p.Try(d.t.Context(), attempt); !errors.Is(got, want) {
				return errors.Join(errors.New("it gives another result"), got)
			}
			return nil
		}
		return errors.New("there is no such part")
	})
}

func TestTheCheckOfARealDovecotFindsEachFault(t *testing.T) {
	require.Real(t)
	d, acts := startCheckedDovecot(t), checkpart.Attempt{}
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

func TestALookupThatEndsTheAuthProcessIsNotRepeated(t *testing.T) {
	socket := fmt.Sprint("@roster-test-auth-", os.Getpid())
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		conn, err := listener.Accept()
		_ = listener.Close()
		if err == nil {
			_, _ = conn.Read(make([]byte, 1024))
			_ = conn.Close()
		}
	}()
	l := &lookup{kind: authsocket.PassDB, client: authsocket.New(), socket: socket, knownUser: func() string { return "" }}
	for range 2 { // a second connection would be refused, and that is a failure
		if err := l.ask(t.Context()); !errors.Is(err, checkpart.ErrNotTried) {
			t.Error(err)
		}
	}
}

func TestNoPasswordIsLookedUpInSQL(t *testing.T) {
	for config, want := range map[string]bool{"passdb {\ndriver = sql\n}": true, "passdb sql {\n}": true, "passdb ldap {\n}\nuserdb sql {\n}": false} {
		if got := passwordsInSQL(doveconf.Parse(config)); got != want {
			t.Errorf("%q: %v", config, got)
		}
	}
}
