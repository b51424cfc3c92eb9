package stalwart

import (
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

func dial(host *netns.Host, port int) error {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(host.Address, strconv.Itoa(port)), time.Second)
	if err == nil {
		_ = conn.Close()
	}
	return err
}

// cutDatabase makes the database refuse one node.
func (s *mailSite) cutDatabase(number int) (fix func()) {
	return s.loseDatabase(number, fakestalwart.DatabaseRefuses)
}

// loseDatabase begins a fault of the database for one node.
func (s *mailSite) loseDatabase(number int, f fakestalwart.Fault) (fix func()) {
	host := s.Hosts[s.like[number-1].GetId()]
	if s.servers.Real() {
		verdict := "reject with tcp reset"
		if f == fakestalwart.DatabaseSilent {
			verdict = "drop"
		}
		host.Run("nft", fmt.Sprintf("add table inet cut; add chain inet cut out { type filter hook output priority 0; }; add rule inet cut out tcp dport %d %s", s.servers.stores.PostgreSQL, verdict))
		return func() { host.Run("nft", "delete table inet cut") }
	}
	set := func(on bool) {
		store, err := fakestalwart.OpenStore(s.servers.env()["FAKE_STORE"])
		if err == nil {
			err = store.SetFault(f, fmt.Sprintf("mail-%d.example.test", number), on)
		}
		if err != nil {
			s.t.Fatal(err)
		}
	}
	set(true)
	return func() { set(false) }
}

// awaitReady waits until a number of nodes are ready for IMAP.
func (s *mailSite) awaitReady(want int) {
	s.t.Helper()
	s.Until(bound, fmt.Sprint(want, " nodes are ready"), func(status *cluster.Status) error {
		if got := status.Services["imap"].Ready; got != want {
			return fmt.Errorf("%d are", got)
		}
		return nil
	})
}

func (s *mailSite) awaitRefusal(node string, port int) {
	s.t.Helper()
	cluster.Until(s.t, bound, fmt.Sprint(node, " refuses clients at port ", port), func() error {
		if err := dial(s.Hosts[node], port); !errors.Is(err, syscall.ECONNREFUSED) {
			return fmt.Errorf("a client gets %v", err) //nolint:errorlint // it may be nil
		}
		return nil
	})
}

func TestAStalwartThatRosterDoesNotOwnIsGatedCheckedAndDrained(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	superviseForeign(t, []string{"external", "external", "external"}, 1)
}

func TestAStalwartUnderAUnitOrScriptsIsGatedCheckedAndDrained(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	t.Parallel() // it waits most of the time
	if s := superviseForeign(t, []string{"external", "exec", "systemd"}, 1, 2); s != nil {
		fix, began := s.loseDatabase(1, fakestalwart.DatabaseSilent), time.Now()
		defer fix()
		s.awaitReady(2)
		t.Logf("the silent database was in the status after %v", time.Since(began).Round(time.Second/10))
	}
}

// superviseForeign adopts a node for each driver. It checks and drains those with these
// indexes. Like scenario.start, it returns nil in the test's own process.
func superviseForeign(t *testing.T, drivers []string, tested ...int) *mailSite {
	s, _ := scenario{nodes: len(drivers), mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", drivers: drivers}.start(t)
	if s == nil {
		return nil
	}
	processes := s.processes()
	s.ApplyAccepting(s.File("less.yaml", `name: less
pools: [{name: mail, services: [imap, jmap, smtp], all: true}]
policy: {drain_delay: 1s, max_moving: 100%}
`)).OK(t)
	for node := range s.Hosts {
		s.awaitRefusal(node, ports["webdav"])
	}
	s.begin("unified")
	s.settle("unified")
	for _, i := range tested {
		fix, began := s.cutDatabase(i+1), time.Now()
		s.awaitReady(len(drivers) - 1)
		t.Logf("%s: the lost database was in the status after %v", drivers[i], time.Since(began).Round(time.Second/10))
		fix()
		s.awaitReady(len(drivers))
	}
	if now := s.processes(); !reflect.DeepEqual(now, processes) || len(now) != len(drivers) {
		t.Errorf("mail servers were restarted: %v, before %v", now, processes)
	}
	for _, i := range tested {
		s.drainForeign(s.like[i].GetId(), drivers[i])
	}
	return s
}

// drainForeign drains a node that has one session, and takes it back.
func (s *mailSite) drainForeign(node, driver string) {
	t, before := s.t, s.processes()[node]
	session, err := net.Dial("tcp", net.JoinHostPort(s.Hosts[node].Address, "143"))
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	began := time.Now()
	s.CLI("node", "drain", node).OK(t)
	cluster.Until(t, bound, driver+" counts the session", func() error {
		var got struct {
			Node struct {
				Reports []struct {
					Service, State string
					Sessions       int
				}
			}
		}
		err := s.JSON(&got, "node", "get", node)
		for _, service := range got.Node.Reports {
			if service.Service == "imap" && service.State == "draining" && service.Sessions == 1 {
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("the node has %+v", got))
	})
	s.CLI("node", "drain", node, "--wait").OK(t)
	t.Logf("%s: the drain took %v", driver, time.Since(began).Round(time.Second/10))
	s.awaitRefusal(node, 143)
	s.Hosts[node].Run("nft", "flush", "ruleset")
	s.awaitRefusal(node, 143)
	if now := s.processes()[node]; driver == "external" && !slices.Equal(now, before) || driver != "external" && len(now) > 0 {
		t.Errorf("%s: the drained node has the processes %v, before %v", driver, now, before)
	}
	s.CLI("node", "undrain", node).OK(t)
	s.settle("unified")
	s.awaitReady(len(s.Hosts))
}
