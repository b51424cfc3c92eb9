package operator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/site"
)

// heartbeat is the heartbeat interval of the agents. They report changes of their hosts
// with it.
const heartbeat = time.Second

// fixture is a site with its test.
type fixture struct {
	*site.Site
	t *testing.T
}

func newFixture(t *testing.T, nodes []cluster.Node) *fixture {
	t.Helper()
	return &fixture{site.New(t, cluster.Options{Heartbeat: heartbeat}, nodes...), t}
}

// policy has timings that a test can wait for. Only replace_after is long, so that no
// slot is given to another node.
var policy = fmt.Sprintf("policy: {drain_delay: 0s, down_after: %s, return_after: %s, replace_after: 30m, max_moving: 100%%}\n", site.DownAfter, site.ReturnAfter)

// node returns the node with an id.
func (s *fixture) node(id string) cluster.Node {
	s.t.Helper()
	for _, n := range s.Nodes {
		if n.ID == id {
			return n
		}
	}
	s.t.Fatalf("there is no %s", id)
	return cluster.Node{}
}

// address returns the address of a service on a node.
func (s *fixture) address(node, service string) string {
	s.t.Helper()
	for _, one := range s.node(node).Services {
		if one.Name == service {
			return loopback.Address(one.Port)
		}
	}
	s.t.Fatalf("there is no %s on %s", service, node)
	return ""
}

// until waits until the assignments meet a condition.
func (s *fixture) until(what string, condition func([]site.Assignment) error) {
	s.t.Helper()
	cluster.Until(s.t, site.Bound, what, func() error {
		now, err := s.Assignments()
		if err != nil {
			return err
		}
		return condition(now)
	})
}

// wanted waits until a service on a node has this wanted state. Empty: it is not
// assigned.
func (s *fixture) wanted(node, service, how string) {
	s.t.Helper()
	s.until(fmt.Sprintf("%s of %s is wanted %q", service, node, how), func(now []site.Assignment) error {
		for _, d := range now {
			if d.Node == node && d.Service == service {
				if d.Wanted != how {
					return fmt.Errorf("it is %s", d.Wanted)
				}
				return nil
			}
		}
		if how != "" {
			return fmt.Errorf("it is not assigned: %+v", now)
		}
		return nil
	})
}

// unmoved fails the test if an assignment changes within this time.
func (s *fixture) unmoved(d time.Duration, what string, before []site.Assignment) {
	s.t.Helper()
	cluster.HoldsFor(s.t, d, what, func() error { return s.Same(before, nil) })
}

// untilReason waits until status has one sentence with this code and all these values.
func (s *fixture) untilReason(code string, values ...string) {
	s.t.Helper()
	s.Until(site.Bound, fmt.Sprintf("status says %s %q", code, values), func(status *cluster.Status) error {
		if !status.Sentences.Include(code, values...) {
			return fmt.Errorf("%s: %s", status.State, status.Sentences.String())
		}
		return nil
	})
}

func hasAll(text string, words []string) bool {
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
}

// wantWords fails the test unless a text has all these words.
func wantWords(t *testing.T, what, text string, words ...string) {
	t.Helper()
	for _, word := range words {
		if !strings.Contains(text, word) {
			t.Errorf("%s: %q is not said in:\n%s", what, word, text)
		}
	}
}

// leaderDies kills the leader and returns it.
func (s *fixture) leaderDies() *cluster.Member {
	s.t.Helper()
	m := s.Leader(site.Bound)
	m.Kill()
	return m
}
