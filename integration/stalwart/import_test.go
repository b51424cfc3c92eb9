package stalwart

import (
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/internal/mail/taskreload"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestImportedTasksNeedNoConsent(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	for name, activate := range map[string]func(s *mailSite, printed []string){
		"Together": func(s *mailSite, printed []string) { s.CLI(printed...).OK(s.t) },
		"OneByOne": func(s *mailSite, printed []string) {
			for _, node := range slices.Backward(printed[2:]) {
				s.CLI("node", "activate", node).OK(s.t)
				s.Until(bound, "OK with "+node, isCalm)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if network, inside := netns.Enter(t); inside {
				importTasks(observeFive(t, network), activate)
			}
		})
	}
}

// observeFive starts five Stalwarts without Roster, and agents that observe them.
func observeFive(t *testing.T, network *netns.Network) *mailSite {
	s := newMailSite(t, network, scenario{
		nodes: 5, mode: v1.ChangeMode_CHANGE_MODE_GATE, tasks: true, drivers: slices.Repeat([]string{takenOver}, 5),
		node: func(n *cluster.Node) {
			n.Observe = true
			n.Daemons[0].Services = append(n.Daemons[0].Services, &filev1.ServiceConfig{Name: "push"})
		},
	})
	s.Until(bound, "all nodes have reported", func(now *cluster.Status) error { return hasReady(now, map[string]int{"imap": 5}) })
	return s
}

func importTasks(s *mailSite, activate func(*mailSite, []string)) {
	t, before := s.t, s.processes()
	next := s.nextCommand("topology", "import", "--tasks", "--drain-idle", "30s", "-f", filepath.Join(s.Dir, "mail.yaml"))
	next = s.nextCommand(append(next, "--yes")...)
	if now, err := s.Status(); err != nil || now.Sentences.Include(reasons.FixAddToPool) || !now.Sentences.Include(reasons.FixActivateNode) {
		t.Errorf("status must ask only for the activation: %+v, %v", now, err)
	}
	activate(s, next)

	placed := map[string]int{"imap": 5, "smtp-outbound": 5, "housekeeping": 1, "indexing": 2, "push": 1}
	s.Settled(bound, "imported")
	s.Until(bound, "the tasks are placed", func(now *cluster.Status) error { return hasReady(now, placed) })
	s.Until(bound, "OK", isCalm)
	var got struct{ Topology struct{ Model string } }
	if err := s.JSON(&got, "status"); err != nil || got.Topology.Model != "unified" {
		t.Errorf("got %+v, %v", got, err)
	}
	after := s.processes()
	for node, all := range after { // the senders of push are new
		after[node] = slices.DeleteFunc(all, func(pid int) bool { return !slices.Contains(before[node], pid) })
	}
	if !reflect.DeepEqual(after, before) {
		t.Errorf("of the processes %v, only %v still run", before, after)
	}

	s.maintain()
	s.Until(bound, "only the pools run the tasks", func(now *cluster.Status) error {
		if now.Sentences.Include(reasons.PushRepeated) || now.Sentences.Include(reasons.AgentWarns, taskreload.Fixed) {
			return fmt.Errorf("%s", now.Sentences)
		}
		return errors.Join(isCalm(now), hasReady(now, placed))
	})
}

// nextCommand runs a command, and returns the arguments of the command in its last line.
func (s *mailSite) nextCommand(args ...string) []string {
	s.t.Helper()
	result := s.CLI(args...)
	result.OK(s.t)
	s.t.Log(result.Stdout)
	if strings.Contains(result.Stdout, "Conflict") {
		s.t.Error("the operator sees a conflict that the activation ends")
	}
	lines := strings.Split(strings.TrimSpace(result.Stdout), "\n")
	return strings.Fields(lines[len(lines)-1])[1:]
}

// isCalm returns nil if status is OK, and nothing drains.
func isCalm(now *cluster.Status) error {
	for _, n := range now.Nodes {
		if now.State != "ok" || len(n.Draining) > 0 {
			return fmt.Errorf("status is %s, and %s drains %v: %s", now.State, n.ID, n.Draining, now.Sentences)
		}
	}
	return nil
}

func hasReady(now *cluster.Status, want map[string]int) error {
	for service, count := range want {
		if got := now.Services[service].Ready; got != count {
			return fmt.Errorf("%s is ready on %d nodes, not on %d: %s", service, got, count, now.Sentences)
		}
	}
	return nil
}
