// Package series runs two series of the fake Stalwart on one store. Members and agents are real
// processes.
package series

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/agent/host/procfs"
	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

const (
	bound        = 2 * time.Minute
	password     = "gondola 7 quartz xylem"
	older, newer = program.V016, program.V1
)

func TestMain(m *testing.M) { cluster.Main(m) }

// fixture has the nodes a and b. Each has its own copy of the program.
type fixture struct {
	*site.Site
	t    *testing.T
	dir  string
	fake []byte
}

func (s *fixture) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *fixture) program(node string) string { return filepath.Join(s.dir, node, "stalwart") }

// install replaces the program of a node, as a package does.
func (s *fixture) install(node, version string) {
	s.must(os.WriteFile(s.program(node)+".new", fmt.Appendf(s.fake[:len(s.fake):len(s.fake)], "\nFAKE_VERSION=%s", version), 0o755))
	s.must(os.Rename(s.program(node)+".new", s.program(node)))
}

func (s *fixture) processes(node string) (all []procfs.ID) {
	for _, id := range procfs.All() {
		if line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", id.PID)); id.Program() == s.program(node) && strings.Contains(string(line), "--config") {
			all = append(all, id)
		}
	}
	return all
}

func (s *fixture) kill(node string) {
	for _, id := range s.processes(node) {
		_ = syscall.Kill(id.PID, syscall.SIGKILL)
		cluster.Until(s.t, bound, "it ends", func() error {
			if id.Alive() {
				return os.ErrExist
			}
			return nil
		})
	}
}

func newFixture(t *testing.T, versions map[string]string) *fixture {
	s := &fixture{t: t, dir: loopback.Dir(t)}
	t.Cleanup(func() { s.kill("a"); s.kill("b") }) // after the agents have ended
	s.Site = site.New(t, cluster.Options{Members: 1, Plain: true, Heartbeat: time.Second / 2})
	stalwart, err := program.Find(s.dir)
	if s.must(err); stalwart.Real() {
		t.Skip("this test needs two versions")
	}
	s.fake, err = os.ReadFile(stalwart.Path)
	s.must(err)
	s.must(os.WriteFile(filepath.Join(s.dir, "password"), []byte(password), 0o600))
	for _, node := range []string{"a", "b"} {
		s.must(os.Mkdir(filepath.Join(s.dir, node), 0o755))
		s.install(node, versions[node])
		config, port := filepath.Join(s.dir, node, "config.json"), loopback.Range(t, 3)
		s.must(os.WriteFile(config, []byte(program.Stores{}.Config()), 0o600))
		a := s.AddAgent(cluster.Node{ID: node})
		s.must(os.WriteFile(a.Config, fmt.Appendf(nil, "node: %s\ndir: %s\nmembers: [%s]\nprobe_interval: 500ms\ndaemons:\n"+
			"  - {driver: stalwart, storage: pg, change_mode: restart, services: [{name: imap, endpoints: [{host: 127.0.0.1, port: %d}]}],\n"+
			"     stalwart: {program: %s, config: %s, hostname: %[1]s.example.test, admin: admin, allow_recovery_admin: true, password_file: %[7]s/password, management_port: %[8]d, env: {FAKE_STORE: %[7]s/store-%[1]s}}}\n",
			node, a.Data, s.Members[0].Address, port, s.program(node), config, s.dir, port+1), 0o600))
		a.Start()
		s.Agents[node] = a
	}
	s.Until(bound, "both register", func(status *cluster.Status) error {
		if len(status.Nodes) < 2 {
			return os.ErrNotExist
		}
		return nil
	})
	s.CLI("topology", "apply", "--yes", "-f", s.File("all.yaml", "cluster: example-mail\nname: all\npools:\n  - {name: all, services: [imap], all: true}\n"+
		"services:\n  - {name: imap, drain_timeout: 1s}\npolicy: {drain_delay: 0s}\n")).OK(t)
	return s
}

// says waits until so many nodes are ready, and status has a sentence, if one is given.
func (s *fixture) says(ready int, sentence ...string) *cluster.Status {
	s.t.Helper()
	return s.Until(bound, fmt.Sprint(ready, " ready ", sentence), func(status *cluster.Status) error {
		if status.Ready()["imap"] != ready || len(sentence) > 0 && !status.Sentences.Include(sentence[0], sentence[1:]...) {
			return fmt.Errorf("%v: %v", status.Ready(), status.Sentences)
		}
		return nil
	})
}

func (s *fixture) stopped(node string) {
	s.t.Helper()
	if running := s.processes(node); len(running) > 0 {
		s.t.Fatalf("Stalwart runs on %s: %v", node, running)
	}
}

func TestOfTwoSeriesThatStartTogetherOneRuns(t *testing.T) {
	require.Long(t)
	t.Parallel()
	s := newFixture(t, map[string]string{"a": older, "b": newer})
	s.says(1, "SERIES_CONFLICT")
	if n := len(s.processes("a")) + len(s.processes("b")); n != 1 {
		t.Fatalf("%d processes run", n)
	}
}

func TestAnotherSeriesStartsOnlyWhenAllNodesHaveIt(t *testing.T) {
	require.Long(t)
	t.Parallel()
	s := newFixture(t, map[string]string{"a": older, "b": program.PinnedBy050})
	s.Settled(bound, "all")
	if status := s.says(2, "DAEMON_VERSIONS", "stalwart"); status.State != "ok" {
		t.Errorf("mixed versions make the state %s", status.State)
	}

	// The agent does not see the upgrade, and must still know what runs.
	s.Agents["a"].Kill()
	s.install("a", newer)
	s.Agents["a"].Start()
	s.says(2, "AGENT_WARNS", "CANNOT_START", "a")
	t.Log(s.CLI("status"), s.CLI("node", "get", "a"))
	s.kill("a")
	s.says(1, "SERIES_CONFLICT", "a", "1.0")
	s.stopped("a")
	t.Log(s.CLI("status"), s.CLI("node", "get", "a"))

	// Without members, only the series with the permit starts.
	s.Members[0].Kill()
	for _, node := range []string{"a", "b"} {
		s.Agents[node].Kill()
		s.kill(node)
		s.Agents[node].Start()
	}
	cluster.Until(t, bound, "b starts again", func() error {
		if len(s.processes("b")) == 0 {
			return os.ErrNotExist
		}
		return nil
	})
	s.stopped("a")
	s.Members[0].Start()
	s.says(1, "SERIES_CONFLICT", "a")

	// The upgrade, as the manual describes it. A stopped node still counts.
	s.CLI("freeze", "--no-restart", "--for", "1h", "--reason", "upgrade").OK(t)
	cluster.Until(t, bound, "b stays stopped", func() error {
		if s.kill("b"); !strings.Contains(s.CLI("node", "get", "b", "--wide").Stdout, "not started") {
			return os.ErrExist
		}
		return nil
	})
	s.says(0, "SERIES_CONFLICT", "a")
	s.install("b", newer)
	s.CLI("unfreeze", "--all").OK(t)
	s.says(2)
}
