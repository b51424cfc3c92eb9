// Package adoption lets Roster take over mail hosts that already serve. The daemons
// were started by an operator before members and agents run. Each host has its own
// network namespace. The tests use only Roster's binary and its commands.
package adoption

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	v1 "roster/proto/roster/v1"
)

const bound = 2 * time.Minute

func TestFiveHostsThatServeAlreadyAreAdoptedAndChanged(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newHostSite(t, network, v1.ChangeMode_CHANGE_MODE_UNSPECIFIED)
	ready := s.adopt()
	for _, m := range s.Members {
		m.Kill()
	}
	s.untouched("without any member")
	for _, m := range s.Members {
		m.Start()
	}
	s.serves("the members are back", ready)
	s.restartAgent(s.hosts[1])
	s.untouched("the members are back, and an agent was killed")

	// This additional host already serves, but no pool has it yet. Roster must not wait
	// for it.
	later := stalwart(t, s.dir, s.program, network.Host(), 6)
	later.connect(t)
	s.hosts = append(s.hosts, later)
	s.StartAgents(bound, later.node())

	// Roster removes JMAP and POP3 from daemons that also serve other protocols.
	ready["jmap"] = 1
	delete(ready, "pop3")
	s.watcher.Floors(reached(ready))
	s.change(`
name: next
pools:
  - {name: all, services: [imap, jmap, smtp, webdav], count: 1, nodes: [mail-1]}
  - {name: mail, services: [imap, smtp, webdav], count: 2, nodes: ["mail-[2-3]"]}
  - {name: old, services: [imap, managesieve], count: 1, nodes: [mail-4]}
  - {name: mx, services: [smtp-inbound], count: 1, nodes: [mail-5]}
services:
  - {name: imap, floor: 4}
  - {name: managesieve}
`, func() {
		dovecot := s.hosts[3]
		cluster.Until(t, bound, "new POP3 sessions are refused", func() error { return testmail.Closed(dovecot.address("pop3")) })
		s.untouched("while POP3 drains")
		if err := dovecot.sessions["pop3"]("QUIT"); err != nil {
			t.Errorf("the POP3 session ended before its client did: %v", err)
		}
		delete(dovecot.sessions, "pop3")
	})
	s.untouched("JMAP and POP3 have left")
	s.watcher.Expect("JMAP and POP3 have left", reached(ready))

	// The additional host is added to the topology, and then activated.
	next := s.CLI("topology", "get").OK(t).Stdout
	next = strings.Replace(next, "count: 1, nodes: [mail-1]", "count: 2, nodes: [mail-1, mail-6]", 1)
	s.CLI("topology", "apply", "-f", s.File("further.yaml", next), "--yes").OK(t)
	s.activate(later)
	for service := range later.ports {
		ready[service]++
	}
	s.serves("the further host acts", ready)
	s.untouched("the further host acts")
	s.watcher.Verdict()
}

// Without a gate, no rule can refuse connections. So another process takes over, and no
// port refuses a client during that.
func TestAdoptedStalwartsAreReplacedWithoutAGate(t *testing.T) {
	require.Slow(t)
	require.Daemons(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newHostSite(t, network, v1.ChangeMode_CHANGE_MODE_OVERLAP)
	ready := s.adopt()
	ready["jmap"] = 1
	s.watcher.Floors(reached(ready))
	s.change(`
name: next
pools:
  - {name: all, services: [imap, jmap, smtp, webdav], count: 1, nodes: [mail-1]}
  - {name: mail, services: [imap, smtp, webdav], count: 2, nodes: ["mail-[2-3]"]}
  - {name: old, services: [imap, managesieve, pop3], count: 1, nodes: [mail-4]}
  - {name: mx, services: [smtp-inbound], count: 1, nodes: [mail-5]}
services:
  - {name: managesieve}
  - {name: pop3}
`, func() {})
	for _, h := range s.hosts {
		replaced := h.id == "mail-2" || h.id == "mail-3"
		// The old process continues for some seconds, since it has an SMTP session.
		cluster.Until(t, bound, "one process on "+h.id, func() error {
			if now := h.processes(); len(now) != 1 || (now[0] != h.before[0]) != replaced {
				return fmt.Errorf("%s runs as %v, before as %v", h.program, now, h.before)
			}
			return nil
		})
	}
	s.watcher.Expect("JMAP has left", reached(ready))
	s.watcher.Verdict()
}

// adopt imports the topology that the hosts already serve, and activates the hosts. It
// returns the number of ready nodes for each service.
func (s *hostSite) adopt() map[string]int {
	s.t.Helper()
	ready := map[string]int{"imap": 4, "jmap": 3, "webdav": 3, "smtp-inbound": 4, "smtp-outbound": 3, "pop3": 1, "managesieve": 1}
	s.serves("what serves is seen", ready)
	s.watcher.Floors(reached(ready))
	s.untouched("observed")

	file := filepath.Join(s.Dir, "mail.yaml")
	s.CLI("topology", "import", "-f", file, "--detailed-exitcode").OK(s.t) // its plan is empty
	s.CLI("topology", "apply", "-f", file, "--yes").OK(s.t)
	s.serves("the imported topology is in force", ready)
	s.Settled(bound, "imported")
	s.untouched("imported")
	for _, h := range s.hosts {
		s.activate(h)
		s.untouched(h.id + " handed over")
	}
	return ready
}

// move is a move of a plan, or an event which says that the move was made.
type move struct{ Action, Service, Node string }

// change applies a topology, and fails the test unless the moves are those of the plan.
// It calls meanwhile once during the change.
func (s *hostSite) change(topology string, meanwhile func()) {
	s.t.Helper()
	file := s.File("next.yaml", topology)
	var planned struct {
		Plan struct {
			Basis string
			Waves []struct{ Moves []move }
		}
	}
	if err := s.JSON(&planned, "topology", "plan", "-f", file); err != nil {
		s.t.Fatal(err)
	}
	events := s.FollowEvents(nil)
	s.CLI("topology", "apply", "-f", file, "--plan", planned.Plan.Basis, "--allow-stop", "--allow-end", "pop3").OK(s.t)
	meanwhile()
	s.Settled(bound, "next")

	var made []move
	for _, e := range events.Since(0, "assignment.") {
		if action := strings.TrimPrefix(e.Kind, "assignment."); action != "pool" {
			made = append(made, move{action, e.Service, e.Node})
		}
	}
	rest := made
	for i, wave := range planned.Plan.Waves {
		n := min(len(wave.Moves), len(rest))
		if !slices.Equal(sorted(rest[:n]), sorted(wave.Moves)) {
			s.t.Fatalf("wave %d of the plan was %v; made were %v", i+1, wave.Moves, made)
		}
		rest = rest[n:]
	}
	if len(rest) > 0 {
		s.t.Fatalf("not planned: %v", rest)
	}
	s.t.Logf("planned and made: %v", made)
}

func sorted(moves []move) []move {
	return slices.SortedFunc(slices.Values(moves), func(a, b move) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
}
