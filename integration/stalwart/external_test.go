package stalwart

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"roster/integration/cluster"
	"roster/integration/fakestalwart"
	"roster/integration/netns"
	"roster/integration/require"
	"roster/integration/stalwart/program"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// byHand starts Stalwart 0.16 on a host without Roster, and waits until it listens.
func (s *mailServers) byHand(t *testing.T, host *netns.Host, c *filev1.StalwartConfig) {
	t.Helper()
	env := []string{"FAKE_STORE=" + s.env()["FAKE_STORE"], "STALWART_HOSTNAME=" + c.GetHostname()}
	err := s.Prepare(c.GetConfig(), password, env, func(now program.Settings) error {
		have, err := now.List("x:NetworkListener")
		for name, port := range ports {
			if protocol := map[int]string{25: "smtp", 143: "imap", 8080: "http", 8081: "http"}[port]; err == nil && len(have) == 0 {
				_, err = now.Create("x:NetworkListener", program.Object{"name": name, "protocol": protocol, "bind": program.Object{fmt.Sprint("[::]:", port): true}})
			}
		}
		return err
	})
	argv := host.Argv(s.Path, "--config", c.GetConfig())
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(append(os.Environ(), env...), "STALWART_RECOVERY_ADMIN=admin:"+password)
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	cluster.Until(t, bound, "Stalwart listens", func() error { return dial(host, 143) })
}

func dial(host *netns.Host, port int) error {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(host.Address, strconv.Itoa(port)), time.Second)
	if err == nil {
		_ = conn.Close()
	}
	return err
}

// cutDatabase makes the database refuse one node.
func (s *mailSite) cutDatabase(number int) (fix func()) {
	host := s.hosts[s.like[number-1].GetId()]
	if s.servers.Real() {
		host.Run("nft", fmt.Sprintf("add table inet cut; add chain inet cut out { type filter hook output priority 0; }; add rule inet cut out tcp dport %d reject with tcp reset", s.servers.stores.PostgreSQL))
		return func() { host.Run("nft", "delete table inet cut") }
	}
	set := func(away bool) {
		store, err := fakestalwart.OpenStore(s.servers.env()["FAKE_STORE"])
		if err == nil {
			err = store.SetAway(fmt.Sprintf("mail-%d.example.test", number), away)
		}
		if err != nil {
			s.t.Fatal(err)
		}
	}
	set(true)
	return func() { set(false) }
}

func TestAStalwartThatRosterDoesNotOwnIsGatedCheckedAndDrained(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s, _ := scenario{nodes: 3, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", as: "0.16", external: true}.start(t)
	if s == nil {
		return
	}
	processes, node := s.processes(), s.like[1].GetId()
	ready := func(want int) {
		s.Until(bound, fmt.Sprint(want, " nodes are ready"), func(status *cluster.Status) error {
			if got := status.Services["imap"].Ready; got != want {
				return fmt.Errorf("%d are", got)
			}
			return nil
		})
	}
	fix, began := s.cutDatabase(2), time.Now()
	ready(2)
	t.Logf("the lost database was in the status after %v", time.Since(began).Round(time.Second/10))
	fix()
	ready(3)

	s.CLI("node", "drain", node, "--wait").OK(t)
	for _, flushed := range []bool{false, true} {
		if flushed {
			s.hosts[node].Run("nft", "flush", "ruleset")
		}
		cluster.Until(t, bound, "the drained node refuses clients", func() error {
			if err := dial(s.hosts[node], 143); err == nil || !strings.Contains(err.Error(), "refused") {
				return fmt.Errorf("a client gets: %w", err)
			}
			return nil
		})
	}
	s.CLI("node", "undrain", node).OK(t)
	s.settle("unified")
	ready(3)
	if now := s.processes(); !reflect.DeepEqual(now, processes) {
		t.Errorf("mail servers were restarted: %v, before %v", now, processes)
	}
}
