package daemons_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/daemons"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
)

// within waits for a condition. After the bound, the test fails with the condition's
// last error.
func within(t *testing.T, bound time.Duration, what string, condition func() error) {
	t.Helper()
	await.Within(t, bound, 20*time.Millisecond, what, condition)
}

// start runs an instance as the driver would, until the test ends.
func start(t *testing.T, i *daemons.Instance) {
	t.Helper()
	for _, c := range i.Command.Prepare {
		run(t, c.Argv)
	}
	output, err := os.Create(filepath.Join(i.Dir, "output"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(i.Command.Argv[0], i.Command.Argv[1:]...)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Env = os.Environ()
	for k, v := range i.Command.Env {
		cmd.Env = append(cmd.Env, k+"="+v)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
		_ = output.Close()
		if t.Failed() {
			text, _ := os.ReadFile(filepath.Join(i.Dir, "output"))
			t.Logf("output of %s:\n%s", i.Name, text)
		}
	})
}

func run(t *testing.T, argv []string, env ...string) {
	t.Helper()
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(argv, " "), err, out)
	}
}

func TestDovecotDrainsWithoutEndingSessions(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	port := loopback.Ports(t, 1)[0]
	i, err := daemons.Dovecot(filepath.Join(loopback.Dir(t), "imap"), "n1-imap", loopback.Host, port)
	if err != nil {
		t.Fatal(err)
	}
	start(t, i)
	address := loopback.Address(port)
	var session *testmail.IMAP
	within(t, 20*time.Second, "log in", func() error {
		session, err = testmail.Inbox(address, "ann")
		return err
	})
	run(t, i.Command.Apply, "ROSTER_SERVICES=")
	run(t, i.Command.Apply, "ROSTER_SERVICES=")
	within(t, 20*time.Second, "refuse new sessions", func() error { return testmail.Closed(address) })
	if err := session.Do("NOOP"); err != nil {
		t.Errorf("the session ended with the drain: %v", err)
	}
	run(t, i.Command.Apply, "ROSTER_SERVICES="+i.Service)
	run(t, i.Command.Apply, "ROSTER_SERVICES="+i.Service)
	within(t, 20*time.Second, "log in again", func() error {
		again, err := testmail.Inbox(address, "ann")
		if err != nil {
			return err
		}
		return again.Logout()
	})
	if err := session.Logout(); err != nil {
		t.Errorf("the session ended with the end of the drain: %v", err)
	}
}

func TestPostfixDrainsWithoutEndingSessions(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	port := loopback.Ports(t, 1)[0]
	i, err := daemons.Postfix(filepath.Join(loopback.Dir(t), "mx"), "n1-mx", loopback.Host, port)
	if err != nil {
		t.Fatal(err)
	}
	start(t, i)
	address := loopback.Address(port)
	var session *testmail.SMTP
	within(t, 20*time.Second, "greet", func() error {
		session, err = testmail.Greet(address)
		return err
	})
	run(t, i.Command.Apply, "ROSTER_SERVICES=")
	run(t, i.Command.Apply, "ROSTER_SERVICES=")
	within(t, 20*time.Second, "refuse new sessions", func() error {
		if _, err := testmail.Greet(address); testmail.Code(err) != 421 {
			return errors.Join(errors.New("greeted otherwise than with 421"), err)
		}
		return nil
	})
	if err := session.SendSubject("ann@example.test", "sent while it drained"); err != nil {
		t.Errorf("the session ended with the drain: %v", err)
	}
	if err := session.Quit(); err != nil {
		t.Error(err)
	}
	run(t, i.Command.Apply, "ROSTER_SERVICES="+i.Service)
	within(t, 20*time.Second, "send again", func() error {
		return testmail.SendMail(address, "ann@example.test", "sent after the drain")
	})
	within(t, 20*time.Second, "deliver both", func() error {
		mails, err := i.Delivered()
		all := strings.Join(mails, "")
		if err != nil || !strings.Contains(all, "sent while it drained") || !strings.Contains(all, "sent after the drain") {
			return errors.Join(fmt.Errorf("delivered %d mails", len(mails)), err)
		}
		return nil
	})
}

// Postfix retries all messages again and again, so they move between its folders while
// they are counted.
func TestMessagesThatMoveMeanwhileAreCounted(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	ports := loopback.Ports(t, 2) // no process listens on the second
	i, err := daemons.Outbound(filepath.Join(loopback.Dir(t), "out"), "n1-out", loopback.Host, ports[0], fmt.Sprintf("[%s]:%d", loopback.Host, ports[1]))
	if err != nil {
		t.Fatal(err)
	}
	start(t, i)
	var session *testmail.SMTP
	within(t, time.Minute, "greet", func() error {
		session, err = testmail.Greet(loopback.Address(ports[0]))
		return err
	})
	const messages = 200
	for range messages {
		if err := session.SendSubject("ann@example.test", "queued"); err != nil {
			t.Fatal(err)
		}
	}
	if err := session.Quit(); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); {
		cmd := exec.Command(i.Command.Queue[0], i.Command.Queue[1:]...)
		cmd.Env = append(os.Environ(), "MAIL_CONFIG="+i.Dir)
		if out, err := cmd.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != fmt.Sprint(messages) {
			t.Errorf("counted %q (%v) of %d messages", out, err, messages)
		}
	}
}
