package handover

import (
	"context"
	"fmt"
	"net/smtp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver/postfix/postconf"
	"roster/integration/rig/await"
	"roster/integration/rig/daemons"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

const bound = time.Minute

// server is a real Postfix that delivers nothing. It has an alias that keeps a copy, and always_bcc.
type server struct {
	Postfix
	t    *testing.T
	port uint32
	key  *Key
}

func must[T any](t *testing.T) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func start(t *testing.T, settings ...string) *server {
	return startWith(t, func(*server) {}, settings...)
}

// startWith lets adjust change the config before Postfix starts.
func startWith(t *testing.T, adjust func(*server), settings ...string) *server {
	require.Daemons(t)
	dir, port := loopback.Dir(t), loopback.Range(t, 1)
	i := must[*daemons.Instance](t)(daemons.Outbound(filepath.Join(dir, "p"), "p", "127.0.0.1", port, "[next.invalid]"))
	s := &server{Postfix{Runner: command.Runner{Spec: daemon.Spec{Dir: dir}}, Conf: postconf.New(i.Dir, hosttool.With(command.Runner{}))}, t, uint32(port), must[*Key](t)(NewKey())}
	settings = append([]string{
		"defer_transports=smtp", "queue_run_delay=1h", "minimal_backoff_time=1h", "maximal_backoff_time=1h",
		"maillog_file=" + dir + "/log", "maillog_file_prefixes=" + dir,
		"virtual_alias_domains=", "virtual_alias_maps=inline:{{bob@lab.test=bob@lab.test,carl@lab.test}}", "always_bcc=archive@lab.test",
	}, settings...)
	s.run("postconf", settings...)
	adjust(s)
	// `postfix check` takes seconds, and Postfix waits for a file that has just changed.
	prepare := exec.Command("sh", "-ec", `echo 'discard unix - - n - - discard' >>master.cf; touch -d '1 minute ago' *.cf; cd queue; mkdir pid
install -d -o postfix active bounce corrupt defer deferred flush hold incoming maildrop private public saved trace`)
	if prepare.Dir = i.Dir; prepare.Run() != nil {
		t.Fatal("cannot prepare", i.Dir)
	}
	master := exec.Command(i.Command.GetArgv()[0], i.Command.GetArgv()[1:]...)
	master.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	if err := master.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = master.Process.Signal(syscall.SIGTERM)
		_ = master.Wait()
		if log, _ := os.ReadFile(dir + "/log"); t.Failed() {
			t.Logf("%s", log)
		}
	})
	await.Within(t, bound, 20*time.Millisecond, "Postfix answers", func() error {
		c, err := smtp.Dial(hostport.Join("127.0.0.1", s.port))
		if err != nil {
			return err
		}
		return c.Quit()
	})
	return s
}

func (s *server) run(name string, args ...string) string {
	s.t.Helper()
	return must[string](s.t)(s.Tool(s.t.Context(), name, args...))
}

var listed = regexp.MustCompile(`"queue_name": "(\w+)", "queue_id": "(\w+)"`)

// wait waits until the messages are in these queues, and returns their ids.
func (s *server) wait(queues ...string) (ids []string) {
	s.t.Helper()
	await.Within(s.t, bound, 20*time.Millisecond, fmt.Sprint("the queues are ", queues), func() error {
		var found []string
		ids = nil
		for _, m := range listed.FindAllStringSubmatch(s.run("postqueue", "-j"), -1) {
			found, ids = append(found, m[1]), append(ids, m[2])
		}
		if fmt.Sprint(found) != fmt.Sprint(queues) {
			return fmt.Errorf("they are %v", found)
		}
		return nil
	})
	return ids
}

var text = "Subject: =?x?=\r\n\r\n.\r\n..two\r\nüber\r\n" + strings.Repeat("long", 2000) + "\r\n"

// queue gives the empty server one message, and returns its id.
func (s *server) queue(to ...string) string {
	s.t.Helper()
	if err := smtp.SendMail(hostport.Join("127.0.0.1", s.port), nil, "ann@far.test", to, []byte(text)); err != nil {
		s.t.Fatal(err)
	}
	return s.wait("deferred")[0]
}

// open opens the server's entry for a source, and returns a sender of that source.
func (s *server) open(from *server, order *v1.QueueMove) (*Entry, *Sender) {
	s.t.Helper()
	e := &Entry{Postfix: s.Postfix, Key: s.key}
	port := must[uint32](s.t)(e.Admit(s.t.Context(), []*v1.QueueSource{{Key: from.key.Fingerprint, Host: "127.0.0.1"}}))
	s.t.Cleanup(func() { _, _ = e.Admit(context.Background(), nil) })
	order.To, order.ToDaemon, order.Host = "target", "postfix", "127.0.0.1"
	sender := must[*Sender](s.t)(NewSender(s.t.Context(), from.Postfix, from.key, order, &v1.QueueHandover{Key: s.key.Fingerprint, Port: port}))
	s.t.Cleanup(sender.Close)
	return e, sender
}
