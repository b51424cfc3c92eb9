package stalwart

import (
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	v1 "roster/proto/roster/v1"
)

// limitsOfGuide returns the statements with which the guide makes PostgreSQL end the sessions of
// a dead node.
func limitsOfGuide(t *testing.T) (all []string) {
	limit := regexp.MustCompile(`^ALTER SYSTEM SET (idle_in_transaction|tcp)_.*;`)
	for _, block := range manual.Read(t, "../..", "docs/mail-servers/stalwart/new.md").Blocks {
		for line := range strings.Lines(block.Text) {
			if statement := limit.FindString(line); statement != "" {
				all = append(all, statement)
			}
		}
	}
	return all
}

func TestTheGuideLimitsTheLocksOfADeadNode(t *testing.T) {
	limits := strings.Join(limitsOfGuide(t), "\n")
	for _, setting := range []string{"idle_in_transaction_session_timeout", "tcp_keepalives_idle", "tcp_keepalives_interval", "tcp_keepalives_count"} {
		if !strings.Contains(limits, setting) {
			t.Errorf("the guide does not set %s", setting)
		}
	}
}

// Each node loses its power once, while all its connections to PostgreSQL write to one account.
// That is the worst case, because each of them gets the account's lock in turn.
func TestANodeThatLosesItsPowerInAWriteStopsNoOther(t *testing.T) {
	require.Slow(t)
	if os.Getenv("ROSTER_TEST_STALWART") == "" {
		t.Skip("it needs the real Stalwart in ROSTER_TEST_STALWART, because the fake has no PostgreSQL")
	}
	s, _ := scenario{nodes: 5, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified"}.start(t)
	if s == nil {
		return
	}
	for _, statement := range append(limitsOfGuide(t), "SELECT pg_reload_conf()") {
		s.sql(statement)
	}
	s.addWriters()
	for _, dying := range s.like {
		s.losePowerInAWrite(dying.GetId())
		s.Hosts[dying.GetId()].Run("ip", "link", "set", "eth0", "up")
		s.Agents[dying.GetId()].Start()
		s.awaitReady(len(s.like))
	}
}

// writingUsers save messages. The dying node writes only for the first one.
var writingUsers = []string{"writer1@example.test", "writer2@example.test", "writer3@example.test"}

// addWriters creates writingUsers with a cheap hash, since the test needs over 100 logins.
func (s *mailSite) addWriters() {
	settings := program.Settings{Base: "http://" + front("jmap"), Password: password}
	secret := program.Object{"@type": "Password", "secret": program.CheapHash(password)}
	domain, err := settings.Find("x:Domain", "example.test")
	for _, user := range writingUsers {
		if name, _, _ := strings.Cut(user, "@"); err == nil {
			_, err = settings.Create("x:Account", program.Object{"@type": "User", "name": name, "domainId": domain, "credentials": program.Object{"0": secret}})
		}
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// losePowerInAWrite switches a node off. No write on another node may fail, and no other node may
// become sick. It returns once PostgreSQL has no transaction of the node left.
func (s *mailSite) losePowerInAWrite(node string) {
	host := s.Hosts[node]
	sessions := fmt.Sprintf("SELECT count(*) FROM pg_stat_activity WHERE client_addr = '%s'", host.Address)
	const writes = 9 // the pool has ten connections, and the agent's check needs one
	doomed := loginsAt(s.t, host, writes, writingUsers[0])
	others := &writers{t: s.t}
	defer others.stop()
	for name, other := range s.Hosts {
		if name != node {
			others.add(name, loginsAt(s.t, other, 1, writingUsers...))
		}
	}

	// Stalwart counts the changes of an account in the table n. While the test locks it, the
	// node's writes cannot end before the power does.
	unlock, err := s.servers.stores.Lock("n")
	if err != nil {
		s.t.Fatal(err)
	}
	for _, c := range doomed {
		go func() { _ = c.Append(savedMessage) }() // it ends when the test closes the connection
	}
	await.True(s.t, bound, "the node's writes wait", func() bool { return s.count(sessions+" AND wait_event_type = 'Lock'") >= writes })
	host.Run("ip", "link", "set", "eth0", "down") // so that the kernel closes no connection
	host.Crash()
	unlock()
	lost := time.Now()
	others.start()

	await.True(s.t, bound, "the dead node holds a lock", func() bool { return s.count(sessions+" AND state = 'idle in transaction'") > 0 })
	await.True(s.t, bound, "PostgreSQL ends the transactions of the dead node", func() bool {
		if status, err := s.Status(); err == nil && status.Services["imap"].Ready < len(s.like)-1 {
			s.t.Fatalf("only %v are ready, %v after the loss of %s", status.Services["imap"].Nodes, time.Since(lost), node)
		}
		return s.count(sessions+" AND xact_start IS NOT NULL") == 0
	})
	ended := time.Since(lost)
	s.awaitReady(len(s.like) - 1)
	others.stop()
	s.t.Logf("%s: its transactions ended after %v; %d writes on other nodes, the slowest took %v",
		node, ended.Round(time.Second/10), others.writes, others.slowest.Round(time.Second/10))
}

func (s *mailSite) sql(statement string) string {
	s.t.Helper()
	answer, err := s.servers.stores.Query(statement)
	if err != nil {
		s.t.Fatal(err)
	}
	return answer
}

func (s *mailSite) count(query string) (n int) {
	s.t.Helper()
	if _, err := fmt.Sscan(s.sql(query), &n); err != nil {
		s.t.Fatal(err)
	}
	return n
}

// loginsAt opens some sessions for each user at one node, without the balancer.
func loginsAt(t *testing.T, host *netns.Host, each int, users ...string) (all []*testmail.IMAP) {
	t.Helper()
	for i := range each * len(users) {
		c, err := mailProgram.Login(net.JoinHostPort(host.Address, "143"), users[i%len(users)], password)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		all = append(all, c)
	}
	return all
}

const savedMessage = "Subject: saved\r\n\r\nhello\r\n"

// writers save messages again and again. The test fails if a write fails.
type writers struct {
	t        *testing.T
	sessions map[*testmail.IMAP]string
	done     atomic.Bool
	running  sync.WaitGroup

	mu      sync.Mutex
	writes  int
	slowest time.Duration
}

func (w *writers) add(node string, sessions []*testmail.IMAP) {
	if w.sessions == nil {
		w.sessions = make(map[*testmail.IMAP]string)
	}
	for _, c := range sessions {
		w.sessions[c] = node
	}
}

func (w *writers) start() {
	for c, node := range w.sessions {
		w.running.Go(func() {
			defer func() { _ = c.Close() }()
			for ; !w.done.Load(); time.Sleep(time.Second / 2) { // the pace of a client
				began := time.Now()
				if err := c.Append(savedMessage); err != nil {
					w.t.Errorf("a write on %s failed after %v: %v", node, time.Since(began), err)
					return
				}
				w.mu.Lock()
				w.writes, w.slowest = w.writes+1, max(w.slowest, time.Since(began))
				w.mu.Unlock()
			}
		})
	}
}

func (w *writers) stop() {
	w.done.Store(true)
	w.running.Wait()
}
