package presets

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

func TestQueuesMoveOnDebian12(t *testing.T) {
	require.Slow(t)
	queuesMove(t, "bookworm")
}

func TestQueuesMoveOnDebian13(t *testing.T) {
	require.Slow(t)
	queuesMove(t, "trixie")
}

// A queue has this many messages for an alias, so that a test can interrupt their move. It also has
// one for the filter, one for a mailbox and one that is held.
const (
	aliased = 400
	queued  = aliased + 3
)

const entryPort = "7425"

type progress struct {
	State             string
	Total, Left, Held int
	Stays             []struct {
		Cause    string
		Messages int
	}
}

// String returns the state, and the messages that stay.
func (p progress) String() string { return fmt.Sprint(p.State, " ", p.Stays) }

func queuesMove(t *testing.T, release string) {
	require.Systemd(t)
	root := systemd.Install(t, release, postfixAndDovecotPackages)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	m := bootMovers(t, network, root)
	t.Log("Postfix", m.from.sh("postconf -h mail_version"))
	const untouched = "cat /etc/postfix/*.cf /var/spool/postfix/pid/master.pid; ls /etc/postfix; journalctl -t postfix/master | grep -c reload || true"
	before := m.from.sh(untouched) + m.to.sh(untouched)
	want := m.run("control", func() {})
	if len(want) != 3*aliased+3+2+2 {
		t.Fatalf("without a move: %v", want)
	}
	const butTheMailbox = "failed [{mailbox 1}]"
	for _, c := range []struct {
		name string
		move func()
	}{
		{"own-disks", func() { m.move(butTheMailbox, 1) }},
		{"firewall", func() { defer m.firewall()(); m.move("failed [{expanded 401} {filter 1} {mailbox 1}]", queued) }}, // SMTP would change each of them
		{"cut-off", func() { m.cutOff(); m.move(butTheMailbox, 1) }},
		{"cancelled", func() { m.begin(); m.CLI("queue", "move", "mail-1", "--cancel").OK(t) }},
		{"source-killed", func() { m.begin(); m.kill(m.from); m.move(butTheMailbox, 1) }},
		{"target-killed", func() { m.begin(); m.kill(m.to); m.move(butTheMailbox, 1) }},
		{"source-lost", m.loseSource},
		{"one-store", func() { m.shareStore(); m.move("done []", 0) }},
	} {
		if diff := cmp.Diff(want, m.run(c.name, c.move)); diff != "" {
			t.Fatalf("%s: the copies differ from those without a move:\n%s", c.name, diff)
		}
		if after := m.from.sh(untouched) + m.to.sh(untouched); after != before {
			t.Fatalf("%s: Postfix was changed:\n%s", c.name, cmp.Diff(before, after))
		}
	}
	m.staysForAMilter()
}

// run fills the queue of mail-1 during an outage, drains the node, and calls move. It then repairs
// the node and ends all holds, and returns the copies.
func (m *movers) run(name string, move func()) map[string]int {
	m.t.Helper()
	m.from.sh(outage)
	var subjects []string
	for i := range aliased {
		subjects = append(subjects, fmt.Sprint(name, " alias ", i))
	}
	m.send(m.from, "25", "bob@lab.test", subjects...)
	m.send(m.from, "2626", "bob@lab.test", name+" filter")
	m.send(m.from, "25", "eve@box.test", name+" mailbox")
	m.send(m.from, "25", "ann@far.test", name+" held")
	until(m.t, m.from.Host, "nothing is being delivered", `! postqueue -j | grep -E '"(active|incoming)"'`)
	m.drain()
	began := time.Now()
	move()
	m.t.Logf("%s: %s", name, time.Since(began).Round(100*time.Millisecond))
	m.closed()
	m.recover(name)
	return m.copies(name)
}

func (m *movers) drain() {
	m.t.Helper()
	m.CLI("node", "drain", "mail-1").OK(m.t)
	m.Until(bound, "the drain names the command", func(s *cluster.Status) error {
		if !s.Sentences.Include("QUEUE_MAY_MOVE", "mail-1") || s.Ready()["smtp-inbound"]+s.Ready()["smtp-outbound"] != 2 {
			return errors.New(s.Sentences.String())
		}
		return nil
	})
}

// closed waits until the target's entry is closed.
func (m *movers) closed() {
	m.t.Helper()
	cluster.Until(m.t, bound, "the entry is closed", func() error {
		conn, err := m.from.on.Dial(net.JoinHostPort(m.to.on.Address, entryPort))
		if err != nil {
			return nil
		}
		return errors.Join(errors.New("it is open"), conn.Close())
	})
}

// recover ends the outage and the drain, and waits until both servers have delivered everything.
func (m *movers) recover(name string) {
	m.t.Helper()
	m.from.sh(repair)
	m.CLI("node", "undrain", "mail-1").OK(m.t)
	m.bothServe()
	for _, h := range m.both() {
		until(m.t, h.Host, "only held mail is left", `postqueue -f; sleep 1; ! postqueue -j | grep -v '"hold"'`)
	}
	if held := m.from.sh("postqueue -j") + m.to.sh("postqueue -j"); strings.Count(held, `"hold"`) != 1 || !strings.Contains(held, "ann@far.test") {
		m.t.Fatalf("%s: one message must be held:\n%s", name, held)
	}
	for i, h := range m.both() {
		m.send(h, "25", "ann@far.test", fmt.Sprint("after-", name, " ", i))
		h.sh("postsuper -H ALL")
		until(m.t, h.Host, "the queue is empty", `postqueue -f; sleep 1; test -z "$(postqueue -j)"`)
	}
	if got := m.copies("after-" + name); len(got) != 4 {
		m.t.Fatalf("%s: new mail through both servers: %v", name, got)
	}
}

// move runs the command, and compares the result and the number of messages that are left.
func (m *movers) move(want string, left int) {
	m.t.Helper()
	var move struct{ Progress progress }
	var r cluster.Result
	// On a busy machine, a move takes longer than a test lets one command run.
	cluster.Until(m.t, 5*bound, "the move ends", func() error {
		if r = m.CLI("queue", "move", "mail-1", "--to", "mail-2", "-o", "json", "--timeout", "90s"); r.Code == 3 {
			return errors.New(r.String())
		}
		return nil
	})
	err := json.Unmarshal([]byte(r.Stdout), &move)
	if p := move.Progress; err != nil || p.String() != want || p.Left != left || r.Code != min(left, 1) {
		m.t.Fatalf("want %s with %d left: %s", want, left, r)
	}
	m.t.Log(r.Stderr)
}

// await waits until the progress of the move is as wanted.
func (m *movers) await(limit time.Duration, what string, wanted func(progress) bool) {
	m.t.Helper()
	cluster.Until(m.t, limit, what, func() error {
		var answer struct {
			Node struct {
				Move struct{ Progress progress } `json:"queue_move"`
			}
		}
		if err := m.JSON(&answer, "node", "get", "mail-1"); err != nil || !wanted(answer.Node.Move.Progress) {
			return errors.Join(err, fmt.Errorf("it is %s", answer.Node.Move.Progress))
		}
		return nil
	})
}

// begin begins a move, and returns when the first messages have arrived.
func (m *movers) begin() {
	m.t.Helper()
	before := len(m.sink.copies())
	m.CLI("queue", "move", "mail-1", "--to", "mail-2", "--timeout", "1s")
	cluster.Until(m.t, bound, "messages move", func() error {
		if len(m.sink.copies()) == before {
			return errors.New("none has arrived")
		}
		return nil
	})
	m.await(0, "the messages that stay were named first", func(p progress) bool { return p.String() == "running [{mailbox 1}]" })
}

// kill kills the agent of a host. systemd starts it again.
func (m *movers) kill(h mover) {
	m.t.Helper()
	h.sh(`kill -KILL "$(systemctl show --property=MainPID --value roster-agent)"`)
	m.t.Log("killed with", m.from.sh("postqueue -j | wc -l"), "messages left, and these in hand:", m.from.sh("ls /var/lib/roster/agent/*/*/queue-out | xargs"))
}

// firewall blocks the entry of the target, until the result is called.
func (m *movers) firewall() func() {
	m.to.sh(`nft add table inet wall; nft add chain inet wall in '{ type filter hook input priority 0; }'
nft add rule inet wall in tcp dport ` + entryPort + ` reject with tcp reset`)
	return func() { m.to.sh("nft delete table inet wall") }
}

// cutOff lets a move fail in its middle.
func (m *movers) cutOff() {
	m.t.Helper()
	m.begin()
	defer m.firewall()()
	m.await(2*bound, "the move fails", func(p progress) bool { return p.State == "failed" && p.Left > 1 })
}

// loseSource kills the source's agent in a move, and cancels the move before the agent is back.
func (m *movers) loseSource() {
	m.t.Helper()
	m.begin()
	m.kill(m.from)
	m.from.sh("systemctl stop roster-agent")
	m.closed()
	m.CLI("queue", "move", "mail-1", "--cancel").OK(m.t)
	m.from.sh("systemctl start roster-agent")
	m.retry("queue", "move", "mail-1", "--to", "mail-2", "--timeout", "1s")
	m.move("failed [{mailbox 1}]", 1)
}

// retry repeats a command that waits for a move, until members no longer refuse it.
func (m *movers) retry(args ...string) {
	m.t.Helper()
	cluster.Until(m.t, bound, "the move begins", func() error {
		if r := m.CLI(args...); r.Code == 1 {
			return errors.New(r.String())
		}
		return nil
	})
}

// shareStore puts the mailboxes of both nodes into one store.
func (m *movers) shareStore() {
	m.t.Helper()
	m.from.sh("echo /shared >/srv/was")
	m.to.sh("ln -sfn /shared /srv/mail")
	m.restartAgents(`sed -i -E 's/^( *)storage: local/\1storage: nfs-1\n\1user_proxy: true/' /etc/roster/agent.yaml`, m.both()...)
}

// restartAgents runs a script on hosts while their agents are stopped.
func (m *movers) restartAgents(script string, hosts ...mover) {
	m.t.Helper()
	for _, h := range hosts {
		before := m.process(h)
		h.sh("systemctl stop roster-agent; " + script + "; systemctl start roster-agent")
		cluster.Until(m.t, bound, "the new agent is heard", func() error {
			if is := m.process(h); is == before || is == "" {
				return errors.New("not yet")
			}
			return nil
		})
	}
	m.Until(bound, "mail-2 is ready", func(s *cluster.Status) error {
		if !slices.Contains(s.Services["smtp-outbound"].Nodes, m.to.id) || !slices.Contains(s.Services["smtp-inbound"].Nodes, m.to.id) {
			return errors.New(s.Sentences.String())
		}
		return nil
	})
}

// process returns the random number of a node's agent process.
func (m *movers) process(h mover) string {
	var answer struct{ Node struct{ Process string } }
	_ = m.JSON(&answer, "node", "get", h.id)
	return answer.Node.Process
}

// staysForAMilter has a message from sendmail that a dead milter keeps out of the queue.
func (m *movers) staysForAMilter() {
	m.t.Helper()
	m.from.sh(outage + `
postconf non_smtpd_milters=unix:private/dead milter_default_action=tempfail; postfix reload; sleep 2
echo 'Subject: milter sendmail' | sendmail bob@lab.test`)
	m.send(m.from, "25", "ann@far.test", "milter held")
	m.drain()
	m.move("failed [{pickup 1}]", 1)
	m.from.sh("postconf -X non_smtpd_milters; postfix reload")
	m.recover("milter")
	if got := m.copies("milter"); len(got) != 5 {
		m.t.Errorf("with a dead milter: %v", got)
	}
}
