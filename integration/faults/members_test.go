package faults

import (
	"errors"
	"math"
	"path/filepath"
	"slices"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/site"
)

// This file has what scenarios do with members.

func (s *testbed) leader() *cluster.Member {
	s.t.Helper()
	return s.Leader(site.Bound)
}

// any returns the leader in half of the cases, and a random member in the others.
func (s *testbed) any() *cluster.Member {
	s.t.Helper()
	if s.random.IntN(2) == 0 {
		return s.leader()
	}
	return s.Members[s.random.IntN(len(s.Members))]
}

// others returns all members except one.
func (s *testbed) others(one *cluster.Member) []*cluster.Member {
	return slices.DeleteFunc(slices.Clone(s.Members), func(m *cluster.Member) bool { return m == one })
}

func (s *testbed) hostsOf(members ...*cluster.Member) []*netns.Host {
	var hosts []*netns.Host
	for _, m := range members {
		hosts = append(hosts, s.hosts[m.Name])
	}
	return hosts
}

// between returns a time that grows from run to run, from the shortest to the longest.
func (s *testbed) between(shortest, longest time.Duration) time.Duration {
	return time.Duration(float64(shortest) * math.Pow(float64(longest)/float64(shortest), s.part))
}

// rejoin replaces the data folder of a member that cannot continue, and joins it again.
// It gets a new name, since the removal revokes the certificate of the old one.
func (s *testbed) rejoin(old *cluster.Member) {
	s.t.Helper()
	s.CLI("member", "remove", old.Name, "--yes").OK(s.t)
	name := old.Name + "b"
	s.hosts[name] = s.hosts[old.Name]
	m := s.NewMember(name, old)
	s.Join(m).OK(s.t)
	m.Start()
	s.Members[slices.Index(s.Members, old)] = m
}

// diskOf returns the folder where the file system of a member is mounted.
func diskOf(m *cluster.Member) string { return filepath.Dir(m.Data) }

// endsWithin waits until a member has stopped without a signal, and reports whether it
// did.
func (s *testbed) endsWithin(m *cluster.Member, bound time.Duration) bool {
	return await.Holds(bound, 50*time.Millisecond, func() error {
		if m.Running() {
			return errors.New("it runs")
		}
		return nil
	}) == nil
}
