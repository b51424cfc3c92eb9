package stalwart

import (
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// migration follows the page from Stalwart 0.16 to 1.x. All nodes of the site share their files.
type migration struct {
	*mailSite
	next program.Program
	// steps has the commands of each step.
	steps []string
}

// do follows a step on a node.
func (m migration) do(step int, node string) {
	m.t.Helper()
	own := strings.NewReplacer("mail-1", node, "/etc/stalwart", m.Dir, "/var/lib", m.Dir)
	for line := range strings.Lines(own.Replace(m.steps[step-1])) {
		switch words := strings.Fields(line); words[0] {
		case "roster":
			m.CLI(words[1:]...).OK(m.t)
		case "pkill": // the hosts share their process ids
			for _, id := range m.allProcesses()[node] {
				_ = syscall.Kill(id, syscall.SIGTERM)
			}
		case "install":
			m.next.Install(m.t, m.servers.Path)
		case "stalwart-migrate":
			if m.servers.Real() { // both versions of the fake use one store
				m.runAtTerminal(line)
			}
		default:
			m.runAtTerminal(line)
		}
	}
}

// runAtTerminal runs a command, and answers each question with Enter.
func (m migration) runAtTerminal(command string) {
	m.t.Helper()
	cmd := exec.Command("script", "--quiet", "--return", "--command", command, "/dev/null")
	cmd.Env = append(cmd.Environ(), "RUST_MIN_STACK="+m.servers.env()["RUST_MIN_STACK"])
	cmd.Stdin = strings.NewReader(strings.Repeat("\n", 40))
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	m.t.Logf("%s%s", command, out)
}

func (s *mailSite) allProcesses() map[string][]int {
	return s.processesWith(func([]byte) bool { return true })
}

// runsOnlyOn waits until exactly these nodes serve, and checks that no other one has a process.
func (s *mailSite) runsOnlyOn(nodes ...string) {
	s.t.Helper()
	s.Until(bound, fmt.Sprint(nodes, " serve"), func(status *cluster.Status) error {
		for service := range ports {
			if ready := status.Services[service].Nodes; !slices.Equal(ready, nodes) {
				return fmt.Errorf("%s is ready on %v", service, ready)
			}
		}
		return nil
	})
	if running := slices.Sorted(maps.Keys(s.allProcesses())); !slices.Equal(running, nodes) {
		s.t.Fatalf("Stalwart runs on %v", running)
	}
}

func TestTheMigrationOfTheManualLeadsFrom016To1x(t *testing.T) {
	require.Slow(t)
	s, _ := scenario{nodes: 3, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", as: program.V016, upgradesStalwart: true, tasks: true}.start(t)
	if s == nil {
		return
	}
	m, nodes := migration{mailSite: s, next: nextProgram(t, program.V1)}, slices.Sorted(maps.Keys(s.Hosts))
	for _, block := range manual.Read(t, "../..", "docs/mail-servers/stalwart/migration.md").Blocks {
		m.steps = append(m.steps, block.Text)
	}
	target := s.servers.stores
	if s.servers.Real() {
		var err error
		if target, err = target.NewDatabase(); err != nil {
			t.Fatal(err)
		}
	}
	s.servers.file("config-1.json", target.Config())

	work := use(t, 0)
	m.do(1, nodes[0])
	await.True(t, bound, "clients have worked", func() bool { return work.operations.Load() > 50 })
	work.stop()
	for _, node := range nodes {
		m.do(2, node)
	}
	for _, node := range nodes {
		m.do(3, node)
	}
	await.True(t, bound, "all processes end", func() bool { return len(s.allProcesses()) == 0 })
	pause.For(t.Context(), 5*time.Second) // nothing may start in this time
	s.runsOnlyOn()
	m.do(4, nodes[0])
	m.do(5, nodes[0])

	m.do(6, nodes[0])
	s.runsOnlyOn(nodes[0])
	cluster.Until(t, bound, "a client reaches the node", func() error { return useIMAP(ann) })
	work.stop() // it compares the mailbox with the accepted messages

	s.CLI("unfreeze", "--all").OK(t)
	s.runsOnlyOn(nodes...)
	s.settle("unified")
	s.awaitWarning("ok", "STALWART_OLD_VERSION", 0)
	if err := deliver(ann, "after"); err != nil {
		t.Fatal(err)
	}
	if err := arrives(ann, len(work.sent)+1); err != nil {
		t.Error(err)
	}
}
