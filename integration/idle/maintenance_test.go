package idle

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	"roster/proto/pause"
)

const maintainedTopology = `name: five
pools: [{name: mail, services: [imap, smtp-inbound], all: true}]
services: [{name: imap, floor: 4, drain_idle: 10s}, {name: smtp-inbound, floor: 4}]
`

func TestOneCommandUpgradesAndRebootsFiveHosts(t *testing.T) {
	require.Slow(t)
	require.Daemons(t)
	require.Systemd(t)
	require.HAProxy(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	const sessions = 200
	s := bootHosts(t, network)
	s.buildPackage("1")
	s.buildPackage("2")
	s.until("five nodes and three voters", func(now status) bool {
		return len(now.Nodes) == 5 && len(now.Members) == 3 && now.Members[1].Voter && now.Members[2].Voter
	})
	site.Exec(s.t, "sh", "-ec", `printf %s "$2" >"$1"; "$0" topology apply -f "$1" --yes`, cluster.Binary(t), filepath.Join(s.shared, "five.yaml"), maintainedTopology)
	healthy := func(now status) bool { return now.State == "ok" && now.Settled }
	s.until("all serve", healthy)
	for _, id := range s.ids {
		s.sh(id, "dpkg -i /shared/1.deb")
	}
	run := []string{"maintenance", "run", "--yes", "--reboot", "--bake", "30s", "--", s.ssh(), "{node}", "dpkg -i /shared/2.deb && systemctl reboot"}

	s.sh("mail-3", "systemctl stop roster-server")
	// The agents of that member are suspect until they have reached another one.
	s.until("only a member is silent", func(now status) bool {
		return strings.Contains(fmt.Sprint(now.Members), "silent") && strings.Count(fmt.Sprint(now.Nodes), "{up}") == 5
	})
	out, err := s.roster(run...).CombinedOutput()
	if named := regexp.MustCompile(`cannot work on (mail-\d)`).FindAllString(string(out), -1); err == nil || len(named) != 2 || strings.Contains(string(out), "mail-3") {
		t.Fatalf("with a member down, the hosts of the other two must be refused: %v\n%s", err, out)
	}
	t.Logf("with a member down:\n%s", out)
	s.sh("mail-3", "systemctl start roster-server")
	s.until("the member is back", healthy)

	proxy := haproxy.Follow(t, s.background, haproxy.AsRendered, haproxy.NoHeader, "--bind", netns.Hub)
	proxy.Await("imap", s.ids...)
	proxy.Await("smtp-inbound", s.ids...)
	proxy.AwaitFullWeight("imap", s.ids...)
	p := &programs{proxy: proxy, visits: map[string][]string{}, open: map[string]*testmail.IMAP{}}
	defer p.stop()
	for i := range sessions {
		user := fmt.Sprintf("user%d", i)
		session, err := p.connect(user)
		if err != nil {
			t.Fatal(err)
		}
		p.running.Go(func() { p.keep(t, user, session) })
	}

	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	var operations atomic.Int64
	var sent []string
	defer clients.Wait()
	defer stop()
	repeat := func(what string, every time.Duration, do func(int) error) {
		clients.Go(func() {
			for n := 0; pause.For(ctx, every); n++ {
				if err := do(n); err != nil {
					t.Errorf("%s at %s: %v", what, time.Now().UTC().Format(time.TimeOnly), err)
				}
			}
		})
	}
	repeat("imap", 300*time.Millisecond, func(int) error {
		operations.Add(1)
		return testmail.Visit(public, "ann")
	})
	repeat("smtp", 300*time.Millisecond, func(n int) error {
		operations.Add(1)
		subject := fmt.Sprintf("message-%d", n)
		err := testmail.SendMail(net.JoinHostPort(netns.Hub, "25"), "ann@example.test", subject)
		if err == nil {
			sent = append(sent, subject)
		}
		return err
	})
	repeat("quorum", 200*time.Millisecond, func(int) error { return s.twoMembersListen() })
	var unplanned int
	repeat("status", 2*time.Second, func(int) error {
		// Alerts wait for at least 15 s, so that an election or the start of a member causes none.
		now, err := s.status()
		if unplanned++; err == nil && (now.State == "ok" || now.PlannedWork) {
			unplanned = 0
		}
		if unplanned > 5 || now.State == "floor_broken" {
			return fmt.Errorf("it is %s, and not for planned work: %s, %v", now.State, now.Sentences, err) //nolint:errorlint // it may be nil
		}
		return nil
	})

	began := time.Now()
	out, err = s.roster(run...).CombinedOutput()
	took := time.Since(began)
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err)
	}
	stop()
	clients.Wait()
	p.stop()
	s.until("all serve again", healthy)
	for _, id := range s.ids {
		if got := s.sh(id, "dpkg-query -W -f '${Version}' mail-fix"); got != "2" {
			t.Errorf("%s has version %s", id, got)
		}
	}
	cluster.Until(t, bound, "each message is in the mailbox once", func() error { return s.hasOnce(sent) })
	cuts := 0
	for _, visits := range p.visits {
		cuts += len(visits) - 1
	}
	t.Logf("the maintenance took %v; %d operations, %d messages; %d sessions were cut %d times (%.2f each), %d times without BYE",
		took.Round(time.Second), operations.Load(), len(sent), sessions, cuts, float64(cuts)/sessions, p.rude)
	if cuts*10 > sessions*14 {
		t.Errorf("%d cuts for %d sessions", cuts, sessions)
	}
}

func (s *hosts) twoMembersListen() error {
	var silent []string
	for _, id := range s.ids[:3] {
		if conn, err := net.DialTimeout("tcp", s.address[id]+":7401", 5*time.Second); err != nil {
			silent = append(silent, id)
		} else {
			_ = conn.Close()
		}
	}
	if len(silent) > 1 {
		return fmt.Errorf("the members on %v are away together", silent)
	}
	return nil
}

func (s *hosts) hasOnce(sent []string) error {
	var stored []string
	files, _ := filepath.Glob(filepath.Join(s.shared, "mail", "inbox", "new", "*"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		stored = append(stored, regexp.MustCompile(`message-\d+`).FindString(string(text)))
	}
	if !slices.Equal(slices.Sorted(slices.Values(stored)), slices.Sorted(slices.Values(sent))) {
		return fmt.Errorf("%d were accepted, and %d are stored", len(sent), len(stored))
	}
	return nil
}
