package rpc

import (
	"maps"
	"sync"

	"google.golang.org/protobuf/types/known/timestamppb"

	peerv1 "roster/proto/roster/peer/v1"
)

// Setups has what each other member last said about its setup. It is safe for concurrent use.
type Setups struct {
	mu   sync.Mutex
	byID map[string]*peerv1.MemberSetup
}

// Note stores the answer of a member.
func (s *Setups) Note(member string, setup *peerv1.MemberSetup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byID == nil {
		s.byID = map[string]*peerv1.MemberSetup{}
	}
	s.byID[member] = setup
}

// allSetups returns the setup of each member that has told it, by id.
func (p *Peer) allSetups() map[string]*peerv1.MemberSetup {
	all := map[string]*peerv1.MemberSetup{}
	p.Setups.mu.Lock()
	maps.Copy(all, p.Setups.byID)
	p.Setups.mu.Unlock()
	all[p.Self] = p.ownSetup()
	return all
}

func (p *Peer) ownSetup() *peerv1.MemberSetup {
	setup := &peerv1.MemberSetup{Profile: p.Raft.Profile(), ServesDns: p.DNS != nil}
	if p.Nightly == nil {
		return setup
	}
	report := p.Nightly.Report()
	setup.SnapshotFailure = report.Failure
	if !report.Newest.IsZero() {
		setup.SnapshotTime = timestamppb.New(report.Newest)
	}
	return setup
}
