package dovecot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon"
	"roster/agent/health/check"
	"roster/agent/mailserver"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
)

var is23 = sync.OnceValue(func() bool {
	version, _ := exec.Command("dovecot", "--version").Output()
	return strings.HasPrefix(string(version), "2.3")
})

// pick returns the text for the installed series.
func pick(for23, for24 string) string {
	if is23() {
		return for23
	}
	return for24
}

// block returns a passdb or userdb. Its lines are separated by semicolons.
func block(kind, driver, for23, for24 string) string {
	lines := strings.ReplaceAll(pick("driver = "+driver+";"+for23, for24), ";", "\n")
	return fmt.Sprintf("%s %s {\n%s\n}\n", kind, pick("", driver), lines)
}

func passwdFile(kind, path string) string {
	path24 := strings.ReplaceAll(path, "%d", "%{user | domain}")
	return block(kind, "passwd-file", "args = "+path, "passwd_file_path = "+path24)
}

// checkedDovecot is a real Dovecot with the parts of its check.
type checkedDovecot struct {
	t     *testing.T
	dir   string
	parts []checkpart.Part
}

func newCheckedDovecot(t *testing.T) *checkedDovecot {
	require.Root(t)
	require.Processes(t)
	if _, err := exec.LookPath("dovecot"); err != nil {
		t.Skip("Dovecot is not installed; run make setup")
	}
	dir, err := os.MkdirTemp("", "dovecot")
	if err != nil {
		t.Fatal(err)
	}
	d := &checkedDovecot{t: t, dir: dir}
	t.Cleanup(func() {
		if log := d.log(); t.Failed() {
			t.Logf("end of Dovecot's log:\n%s", log[max(0, len(log)-1500):])
		}
		_ = os.RemoveAll(dir)
	})
	d.sh("chmod 755 .; install -d -o 5000 store")
	return d
}

func (d *checkedDovecot) sh(script string) {
	d.t.Helper()
	cmd := exec.Command("sh", "-ec", "umask 022\n"+script)
	cmd.Dir = d.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		d.t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// mountStore makes the folder store a small volume of root.
func (d *checkedDovecot) mountStore() {
	d.sh("mount -t tmpfs -o size=256k,mode=755 none store")
	d.t.Cleanup(func() { _ = unix.Unmount(d.dir+"/store", unix.MNT_DETACH) })
}

// configure writes the config. The shell expands $PWD in it.
func (d *checkedDovecot) configure(databases string) {
	config := pick("mail_location = maildir:~/Maildir\n",
		"dovecot_config_version = 2.4.1\ndovecot_storage_version = 2.4.1\nmail_driver = maildir\nmail_path = ~/Maildir\n")
	config += "base_dir = $PWD/run\nstate_dir = $PWD/state\nlog_path = $PWD/log\nssl = no\nprotocols =\n"
	d.sh("cat >dovecot.conf <<END\n" + config + databases + "END")
}

func (d *checkedDovecot) start(databases string) {
	d.configure(databases)
	master := exec.Command("dovecot", "-F", "-c", d.dir+"/dovecot.conf")
	master.Stderr = os.Stderr
	if err := master.Start(); err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() {
		_ = master.Process.Signal(unix.SIGTERM)
		_ = master.Wait()
	})
	await.True(d.t, time.Minute, "Dovecot has started", func() bool { return strings.Contains(d.log(), "starting up") })
	d.restartAgent()
}

func (d *checkedDovecot) restartAgent() { d.parts = partsOf(d.dir) }

func partsOf(dir string) []checkpart.Part {
	config := &filev1.DaemonConfig{Process: &filev1.ProcessConfig{Argv: []string{"dovecot", "-c", dir + "/dovecot.conf"}}}
	return New(mailserver.Daemon{Config: config, Spec: daemon.Spec{Node: "mail-1", Dir: dir}}).CheckParts()
}

func (d *checkedDovecot) doveadm(args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(d.t.Context(), 8*time.Second)
	d.t.Cleanup(cancel)
	return exec.CommandContext(ctx, "doveadm", append([]string{"-c", d.dir + "/dovecot.conf"}, args...)...)
}

func (d *checkedDovecot) log() string {
	text, _ := os.ReadFile(d.dir + "/log") // it is missing until Dovecot has started
	return string(text)
}

var (
	crashLine = regexp.MustCompile(`.*(Panic: |killed with signal (6|11)).*`)
	errorLine = regexp.MustCompile(`.*(Error|Fatal): .*`)
)

func (d *checkedDovecot) mustNotLog(line *regexp.Regexp) {
	d.t.Helper()
	if found := line.FindAllString(d.log(), 3); found != nil {
		d.t.Errorf("Dovecot has logged:\n%s", strings.Join(found, "\n"))
	}
}

// try runs a part once, with its time limit.
func (d *checkedDovecot) try(part string, attempt checkpart.Attempt) error {
	for _, p := range d.parts {
		if p.Name == part {
			ctx, cancel := context.WithTimeout(d.t.Context(), cmp.Or(p.Timeout, check.Timeout))
			defer cancel()
			return p.Try(ctx, attempt)
		}
	}
	return errors.New("there is no such part")
}

// gives waits for a result.
func (d *checkedDovecot) gives(part string, attempt checkpart.Attempt, want error) {
	d.t.Helper()
	await.Within(d.t, time.Minute, 100*time.Millisecond, fmt.Sprint(part, " gives ", want), func() error {
		if got := d.try(part, attempt); !errors.Is(got, want) {
			return errors.Join(errors.New("it gives another result"), got)
		}
		return nil
	})
}

// result is what one attempt means.
type result string

const (
	passes   result = "passes"
	partly   result = "in part"
	notTried result = "not tried"
	fails    result = "fails"
	isFull   result = "full"
	unclear  result = "no result"
)

func resultOf(err error) result {
	switch {
	case err == nil:
		return passes
	case errors.Is(err, checkpart.ErrPartly):
		return partly
	case errors.Is(err, checkpart.ErrNotTried):
		return notTried
	case errors.Is(err, checkpart.ErrFull):
		return isFull
	case errors.Is(err, check.ErrUnhealthy):
		return fails
	}
	return unclear
}

// expect demands a result of the very next attempt.
func (d *checkedDovecot) expect(part string, want result) {
	d.t.Helper()
	if err := d.try(part, checkpart.Attempt{}); resultOf(err) != want {
		d.t.Errorf("%s: %s (%v), want: %s", part, resultOf(err), err, want)
	}
}
