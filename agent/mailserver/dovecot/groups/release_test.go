package groups

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/host/procfs"
	"roster/integration/rig/require"
)

// owner returns a node with all groups, whose timeouts never pass.
func owner(t *testing.T, config string) *node {
	n := newNode(t, correct()+config).start().own(all)
	n.expect(nil)
	n.release.finishWithin, n.release.goodbyeWithin = time.Hour, time.Hour
	return n
}

func (n *node) loseAnn() *node { return n.own(all.Without(anns)) }

func (n *node) staysOpen() {
	n.t.Helper()
	for range 2 {
		if n.open().And(anns).Empty() {
			n.t.Fatal("Ann's group is reported as closed")
		}
	}
}

// endsLate checks that a process keeps Ann's group open until the timeouts end it.
func (n *node) endsLate(id procfs.ID) {
	n.t.Helper()
	if n.staysOpen(); !id.Alive() {
		n.t.Error("the process had no time to finish")
	}
	n.release.finishWithin, n.release.goodbyeWithin = 0, time.Second
	if n.awaitClosed(); id.Alive() {
		n.t.Error("the process outlived its group")
	}
}

func TestSessionsGetAGoodbyeAndOthersStay(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := owner(t, "service imap {\nprocess_min_avail = 2\n}\nservice lmtp {\nprocess_min_avail = 2\n}\n")
	stay := []*client{n.mustLogin("imap", bob), owner(t, "").mustLogin("imap", ann)}
	leave := make(map[string]*client)
	for _, protocol := range logins {
		leave[protocol] = n.mustLogin(protocol, "ANN@example.org")
	}
	n.loseAnn().awaitClosed()
	for protocol, c := range leave {
		if c.say("").answer == "" {
			t.Errorf("%s got no goodbye", protocol)
		}
		t.Logf("%s: %q", protocol, c.answer)
	}
	for _, c := range stay {
		if !c.say("a NOOP").ok() {
			t.Errorf("another session ended: %q", c.answer)
		}
	}
}

func TestADeliveryThatHasBegunEndsByItself(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := owner(t, "")
	c, other := n.mustLogin("lmtp", "ANN+x@example.org"), n.mustLogin("lmtp", bob)
	if n.loseAnn().staysOpen(); !c.deliver() || len(n.messages(ann)) != 1 {
		t.Errorf("the delivery failed: %q", c.answer)
	}
	if n.awaitClosed(); !other.deliver() || !c.say("NOOP").ok() {
		t.Error("a connection was cut")
	}
}

// reading starts a tool that waits for a message.
func (n *node) reading(cmd *exec.Cmd) procfs.ID {
	_, err := cmd.StdinPipe()
	must(n.t, err)
	return n.spawn(cmd)
}

func TestPostfixsLMTPClientIsLeftAlone(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := owner(t, "")
	program := filepath.Join(t.TempDir(), "lmtp")
	must(t, os.Symlink("/bin/cat", program))
	id := n.reading(exec.Command(program))
	in, err := n.find(t.Context())
	must(t, err)
	in.defaultConfig = in.config // as on a host with one Dovecot
	if found, _ := in.processes(); id.Name() != "lmtp" || slices.ContainsFunc(found, func(p process) bool { return p.ID == id }) {
		t.Errorf("%s counts as a process of Dovecot", id.Name())
	}
}

// blocked makes the next process that opens Ann's inbox wait.
func (n *node) blocked() {
	n.mustLogin("lmtp", ann).deliver()
	n.put("mail/"+ann+"/Maildir/dovecot-uidlist.lock", "")
}

func TestEachKindOfProcessKeepsItsGroupOpenForALimitedTime(t *testing.T) {
	require.Real(t)
	t.Parallel()
	session := func(victim string, sig syscall.Signal) func(*node) procfs.ID {
		return func(n *node) procfs.ID {
			n.mustLogin("imap", ann)
			must(n.t, n.child(victim).Signal(sig))
			return n.child("imap")
		}
	}
	for name, begin := range map[string]func(*node) procfs.ID{
		"unfinished delivery": func(n *node) procfs.ID { n.mustLogin("lmtp", ann); return n.child("lmtp") },
		"hung anvil":          session("anvil", syscall.SIGSTOP),
		"new anvil":           session("anvil", syscall.SIGKILL),
		"doveadm":             func(n *node) procfs.ID { n.blocked(); return n.reading(n.doveadm("index", "-u", ann, "INBOX")) },
		"dovecot-lda": func(n *node) procfs.ID {
			id := n.reading(exec.Command("/usr/lib/dovecot/dovecot-lda", "-d", bob, "-c", n.dir+"/dovecot.conf"))
			// Until it has read its config, the process is doveconf, and has asked no userdb.
			eventually(n.t, "it has passed the userdb", func() bool {
				status, _ := os.ReadFile(proc(id, "status"))
				return strings.Contains(string(status), "\t65534\t")
			})
			return id
		},
		"indexer-worker": func(n *node) procfs.ID {
			n.blocked()
			must(n.t, n.doveadm("index", "-q", "-u", ann, "INBOX").Run())
			return n.child("indexer-worker")
		},
		"login after the userdb": func(n *node) procfs.ID {
			n.put("wait", "exec sleep 60")
			n.configure(correct() + "service imap {\nexecutable = imap wait\n}\nservice wait {\nexecutable = script-login /bin/sh DIR/wait\nunix_listener wait {\n}\n}\n")
			n.reload()
			_, _ = io.WriteString(n.dial("imap"), "a LOGIN "+ann+" pw\r\n")
			n.child("sleep")
			return n.child("imap")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := owner(t, "")
			id := begin(n)
			if name == "doveadm" || name == "indexer-worker" {
				eventually(t, "it opens the inbox", func() bool { _, mailbox := process{ID: id}.activity(nil); return mailbox })
			}
			n.loseAnn().endsLate(id)
		})
	}
}

func TestHarmlessProcessesDoNotHoldAGroup(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, other := owner(t, ""), owner(t, "")
	n.mustLogin("lmtp", ann).deliver()
	must(t, n.doveadm("index", "-q", "-u", ann, "INBOX").Run())
	other.reading(other.doveadm("save", "-u", ann))
	must(t, n.spawn(n.doveadm("-f", "tab", "user", ann)).Signal(syscall.SIGSTOP))
	n.loseAnn()
	eventually(t, "the clock ticks", func() bool { return procfs.Now() > n.release.cut })
	n.reading(n.doveadm("save", "-u", bob))
	n.awaitClosed()
}

func TestSessionsEndWhateverHappenedToTheMaster(t *testing.T) {
	require.Real(t)
	t.Parallel()
	stop := func(n *node) { _, _ = n.master.Process.Signal(syscall.SIGTERM), n.master.Wait() }
	for name, happen := range map[string]func(*node){
		"reloaded":        (*node).reload,
		"restarted":       func(n *node) { stop(n); must(n.t, os.RemoveAll(n.dir+"/run")); n.start() },
		"stopped":         stop,
		"killed":          func(n *node) { _, _ = n.master.Process.Kill(), n.master.Wait() },
		"hung":            func(n *node) { must(n.t, n.master.Process.Signal(syscall.SIGSTOP)) },
		"stopped session": func(n *node) { must(n.t, n.child("imap").Signal(syscall.SIGSTOP)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, other := owner(t, "shutdown_clients = no\n"), newNode(t, correct())
			c, id := n.mustLogin("imap", ann), n.child("imap")
			happen(n)
			if other.awaitClosed(); !id.Alive() {
				t.Fatal("the agent of another Dovecot ended the session")
			}
			if n.loseAnn().awaitClosed(); id.Alive() || !strings.HasPrefix(c.say("").answer, "* BYE") {
				t.Errorf("the session did not end with a goodbye: %q", c.answer)
			}
		})
	}
}

func TestAProcessOfAnUnknownDovecotIsReportedAndGetsNoSignal(t *testing.T) {
	require.Real(t)
	n := owner(t, "shutdown_clients = no\n")
	c := n.mustLogin("imap", ann)
	log := n.child("log")
	_, _ = n.master.Process.Kill(), n.master.Wait()
	must(t, log.Signal(syscall.SIGKILL))
	n.loseAnn().release.finishWithin = 0
	if open, err := n.Release(t.Context(), byName, anns); open != all || !errors.Is(err, errDoubtful) || !c.say("a NOOP").ok() {
		t.Errorf("%d groups, %v, %q", open.Len(), err, c.answer)
	}
}

func TestHibernatedSessionsEnd(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()+"imap_hibernate_timeout = 1s\nservice imap {\nunix_listener imap-master {\nuser = dovecot\n}\n}\n").start().own(all)
	leaves, stays := n.mustLogin("imap", ann), n.mustLogin("imap", bob)
	leaves.say("a SELECT INBOX").say("a IDLE")
	stays.say("a SELECT INBOX").say("a IDLE")
	id := n.child("imap-hibernate")
	eventually(t, "both hibernate", func() bool { users, _ := n.who(t.Context(), n.finder.last); return len(users[id.PID]) == 2 })
	if n.loseAnn().release.finishWithin = time.Hour; is23() {
		n.endsLate(id)
	} else if n.awaitClosed(); !strings.HasPrefix(leaves.say("").answer, "* BYE") || !stays.say("DONE").ok() {
		t.Errorf("Ann got %q, and Bob %q", leaves.answer, stays.answer)
	}
}

func TestTheGroupOfAKilledProcessStaysOpenUntilItsPagesAreWritten(t *testing.T) {
	require.Real(t)
	n := owner(t, "")
	written, asked := make(chan struct{}), make(chan string, 100)
	syncfs = func(fd int) error {
		path, err := os.Readlink(fmt.Sprint("/proc/self/fd/", fd))
		if strings.Contains(path, ann) {
			asked <- path
			<-written
		}
		return err
	}
	defer func() { syncfs = unix.Syncfs }()
	n.mustLogin("imap", ann).say("a SELECT INBOX")
	id := n.child("imap")
	n.loseAnn()
	_, err := n.Release(t.Context(), byName, none)
	must(t, err)
	n.release.tracked[id].terminated = time.Now().Add(-time.Hour) // as if it had ignored SIGTERM
	eventually(t, "syncfs begins", func() bool { n.staysOpen(); return len(asked) > 0 })
	if id.Alive() {
		t.Error("syncfs began before the process was gone")
	}
	first := n.release.flush.done
	n.Server = New(n.cfg)
	n.staysOpen()
	close(written)
	n.awaitClosed()
	must(t, <-first)
}
