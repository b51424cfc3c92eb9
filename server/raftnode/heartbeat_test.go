package raftnode

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	storev1 "roster/proto/roster/store/v1"
)

// These tests use sockets, because the transport in memory has no path for heartbeats.

var errDropped = errors.New("dropped by the test")

// steeredMember has the faults of one member. A test may change them at any time.
type steeredMember struct {
	*testMember
	port *networkPort
	// drops selects the messages that this member does not send. Nil: none.
	drops atomic.Pointer[func(to string, isHeartbeat bool) bool]
	// winsPreVotes makes each pre-vote of this member succeed.
	winsPreVotes atomic.Bool
	// beforeEntries and beforeTerm run before a write to the disk. They may be nil.
	beforeEntries atomic.Pointer[func()]
	beforeTerm    atomic.Pointer[func(term uint64)]

	mu sync.Mutex
	// terms has the terms in the order in which they reached the disk.
	terms []uint64
}

func (m *steeredMember) drop(selects func(to string, isHeartbeat bool) bool) { m.drops.Store(&selects) }

func dropAll(string, bool) bool { return true }

func (m *steeredMember) storedTerms() []uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.terms)
}

type steeredPort struct {
	*networkPort
	member *steeredMember
}

func (p steeredPort) dropped(to raft.ServerID, isHeartbeat bool) bool {
	drops := p.member.drops.Load()
	return drops != nil && (*drops)(string(to), isHeartbeat)
}

func (p steeredPort) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if p.dropped(id, heartbeat(args)) {
		return errDropped
	}
	return p.networkPort.AppendEntries(id, to, args, resp)
}

func (p steeredPort) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if p.dropped(id, false) {
		return errDropped
	}
	return p.networkPort.RequestVote(id, to, args, resp)
}

func (p steeredPort) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	switch {
	case p.member.winsPreVotes.Load():
		resp.Term, resp.Granted = args.Term, true
		return nil
	case p.dropped(id, false):
		return errDropped
	}
	return p.networkPort.RequestPreVote(id, to, args, resp)
}

type steeredStore struct {
	logStore
	member *steeredMember
}

func (s steeredStore) StoreLogs(entries []*raft.Log) error {
	if before := s.member.beforeEntries.Load(); before != nil {
		(*before)()
	}
	return s.logStore.StoreLogs(entries)
}

func (s steeredStore) SetUint64(key []byte, value uint64) error {
	if string(key) != "CurrentTerm" {
		return s.logStore.SetUint64(key, value)
	}
	if before := s.member.beforeTerm.Load(); before != nil {
		(*before)(value)
	}
	s.member.mu.Lock()
	defer s.member.mu.Unlock()
	s.member.terms = append(s.member.terms, value)
	return s.logStore.SetUint64(key, value)
}

// newSteeredCluster starts three members, and returns them with the leader first.
func newSteeredCluster(t *testing.T) (*testCluster, []*steeredMember) {
	byID := map[string]*steeredMember{}
	c := newClusterOf(t, 3, func(cfg *Config) {
		patient(cfg)
		m := &steeredMember{}
		byID[cfg.Identity.ID] = m
		cfg.DiskBound = time.Hour
		cfg.wrapStore = func(store logStore) logStore { return steeredStore{store, m} }
		cfg.wrapPort = func(port raft.Transport) raft.Transport {
			m.port = port.(*networkPort)
			return steeredPort{m.port, m}
		}
	})
	c.write("k", "first")
	leader := c.leader()
	members := []*steeredMember{byID[leader.identity.ID]}
	for _, m := range c.members {
		c.catchUp(m)
		byID[m.identity.ID].testMember = m
		if m != leader {
			members = append(members, byID[m.identity.ID])
		}
	}
	return c, members
}

// sendHeartbeat sends a heartbeat of any term, whatever the sender drops, and waits for its answer.
func sendHeartbeat(from, to *steeredMember, term uint64) error {
	request := &raft.AppendEntriesRequest{RPCHeader: headerOf(from), Term: term}
	return from.port.AppendEntries(raft.ServerID(to.identity.ID), to.port.LocalAddr(), request, &raft.AppendEntriesResponse{})
}

func headerOf(m *steeredMember) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(m.identity.ID), Addr: []byte(m.port.LocalAddr())}
}

// replaceLeader cuts the leader off, and returns its successor. Only heartbeats reach the old leader.
func replaceLeader(t *testing.T, old *steeredMember, others []*steeredMember) (successor *steeredMember) {
	t.Helper()
	old.drop(dropAll)
	for _, m := range others {
		m.drop(func(to string, isHeartbeat bool) bool { return to == old.identity.ID && !isHeartbeat })
	}
	eventually(t, "another member leads", func() bool {
		i := slices.IndexFunc(others, func(m *steeredMember) bool { return m.leads() })
		if i >= 0 {
			successor = others[i]
		}
		return i >= 0
	})
	return successor
}

func TestAnOldLeaderAppliesNoWriteThatWasNeverCommitted(t *testing.T) {
	t.Parallel()
	c, members := newSteeredCluster(t)
	old, others := members[0], members[1:]
	// With a long lease, the loop of a leader that is cut off sleeps until a write arrives.
	old.node.configure(func(conf *raft.Config) { conf.LeaderLeaseTimeout = time.Hour })
	successor := replaceLeader(t, old, others)
	eventually(t, "the old leader has the new term", func() bool { return old.node.Term() == successor.node.Term() })

	if _, err := old.node.Propose(ctxFor(t), []*storev1.Envelope{put("lost", "never committed")}); err == nil {
		t.Fatal("the old leader acknowledged a write")
	}
	healAndCompare(t, c, members)
}

// holdOnce returns a function that blocks its first call until the returned channel is closed.
// It closes held at that call.
func holdOnce() (hold func(), held, release chan struct{}) {
	var used atomic.Bool
	held, release = make(chan struct{}), make(chan struct{})
	return func() {
		if used.CompareAndSwap(false, true) {
			close(held)
			<-release
		}
	}, held, release
}

// inBackground runs a call, and returns a channel that is closed at its end.
func inBackground(call func()) chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		call()
	}()
	return done
}

// overtake is how long a test lets a second message try to overtake a write to the disk.
const overtake = 500 * time.Millisecond

func TestAHeartbeatBesideAVoteDoesNotTakeTheTermBack(t *testing.T) {
	t.Parallel()
	_, members := newSteeredCluster(t)
	for _, m := range members {
		m.drop(dropAll)
	}
	sender, voter, term := members[0], members[1], members[1].node.Term()
	hold, held, release := holdOnce()
	voter.beforeTerm.Store(new(func(uint64) { hold() }))
	voted := inBackground(func() {
		request := &raft.RequestVoteRequest{RPCHeader: headerOf(sender), Term: term + 1, LeadershipTransfer: true}
		_ = sender.port.RequestVote(raft.ServerID(voter.identity.ID), voter.port.LocalAddr(), request, &raft.RequestVoteResponse{})
	})
	<-held
	answered := inBackground(func() { _ = sendHeartbeat(sender, voter, term+2) })
	select {
	case <-answered:
	case <-time.After(overtake):
	}
	close(release)
	<-voted
	<-answered
	if terms := voter.storedTerms(); !slices.IsSorted(terms) || voter.node.Term() != term+2 {
		t.Errorf("the voter stored the terms %v, and has %d; want %d", terms, voter.node.Term(), term+2)
	}
}

func TestAHeartbeatOfTheCurrentTermBesideACandidacyDoesNotTakeTheTermBack(t *testing.T) {
	t.Parallel()
	_, members := newSteeredCluster(t)
	sender, candidate, term := members[0], members[1], members[1].node.Term()
	holdNew, heldNew, releaseNew := holdOnce()
	holdOld, heldOld, releaseOld := holdOnce()
	candidate.beforeTerm.Store(new(func(written uint64) {
		if written > term {
			holdNew()
		} else {
			holdOld()
		}
	}))
	candidate.winsPreVotes.Store(true)
	for _, m := range members {
		m.drop(dropAll)
	}
	<-heldNew
	candidate.winsPreVotes.Store(false)
	answered := inBackground(func() { _ = sendHeartbeat(sender, candidate, term) })
	select {
	case <-answered:
	case <-heldOld:
	}
	close(releaseNew)
	eventually(t, "the candidate has its new term", func() bool { return candidate.node.Term() > term })
	close(releaseOld)
	<-answered
	if terms := candidate.storedTerms(); !slices.IsSorted(terms) {
		t.Errorf("the candidate stored the terms %v", terms)
	}
}

func TestSlowDisksOfTheFollowersCauseNoElection(t *testing.T) {
	t.Parallel()
	_, members := newSteeredCluster(t)
	leader, term := members[0], members[0].node.Term()
	for _, m := range members[1:] {
		m.beforeEntries.Store(new(func() { time.Sleep(4 * m.node.timing.heartbeat) }))
	}
	_, err := leader.node.Propose(ctxFor(t), []*storev1.Envelope{put("k", "slow")})
	for _, m := range members {
		m.beforeEntries.Store(nil)
		if id, _ := m.node.Leader(); err != nil || id != leader.identity.ID || m.node.Term() != term {
			t.Errorf("%s follows %q in term %d, and the write ended with %v; want %s in term %d", m.identity.Name, id, m.node.Term(), err, leader.identity.ID, term)
		}
	}
}

func TestAnOldLeaderWithAHungDiskDoesNotNameItselfAsTheLeader(t *testing.T) {
	t.Parallel()
	_, members := newSteeredCluster(t)
	old := members[0]
	hold, held, release := holdOnce()
	old.beforeEntries.Store(&hold)
	proposed := inBackground(func() { _, _ = old.node.Propose(context.Background(), []*storev1.Envelope{put("k", "hangs")}) })
	<-held
	changed := old.node.LeaderChanged()
	replaceLeader(t, old, members[1:])
	select {
	case <-changed:
	case <-time.After(patience):
		t.Error("the old leader announced no change")
	}
	if id, known := old.node.Leader(); known {
		t.Errorf("the old leader names %s", id)
	}
	close(release)
	<-proposed
}
