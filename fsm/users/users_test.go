package users

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/fence"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const byName, byDomain, off = v1.Grouping_GROUPING_BY_NAME, v1.Grouping_GROUPING_BY_DOMAIN, v1.Grouping_GROUPING_OFF

// site has four nodes, whose agents apply each table at once while they are up.
type site struct {
	Cluster
	quorum *v1.Reason
	// answers is what the agents find when they test a silent host.
	answers bool
}

func poolWith(by v1.Grouping) *v1.Topology {
	return &v1.Topology{Pools: []*v1.Pool{{Name: "mailbox", Services: []string{"imap"}, Users: by}}}
}

func newSite(by v1.Grouping) *site {
	s := &site{Epoch: 1, Revision: 1, Now: time.Unix(1e9, 0)}
	s.Topology = poolWith(by)
	for i := range 4 {
		id := fmt.Sprint("n", i)
		s.Nodes = append(s.Nodes, &v1.Node{
			Id: id, Instance: id, State: v1.NodeState_NODE_STATE_UP, Capacity: 100, AgentCapability: separatingAgent,
			Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Daemon: "dovecot", Storage: "nfs"}}},
			Assignments: []*v1.Assignment{{Service: "imap", Pool: "mailbox", Wanted: v1.Wanted_WANTED_SERVING}},
			Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
			Daemons: []*v1.DaemonReport{{
				Name: "dovecot", Software: "dovecot", Users: &v1.UserReport{Store: "nfs", Ticket: id, Address: id, CanFence: true, Guard: &v1.UserGuard{Proven: true, SeparatesTests: true}},
			}},
		})
		s.report(i).Reaches = map[string]bool{"n0": true, "n1": true, "n2": true, "n3": true}
		s.report(i).FenceTests = map[string]bool{"n0": true, "n1": true, "n2": true, "n3": true}
	}
	s.settle()
	return s
}

func (s *site) report(i int) *v1.UserReport { return node.Users(s.Nodes[i]) }

func (s *site) step() bool {
	t := s.Next(Fencing{Age: time.Minute, NeededForQuorum: func(*v1.Node) *v1.Reason { return s.quorum }})
	if t == nil {
		return false
	}
	s.Tables = []*v1.UserTable{t}
	for _, r := range slice.Map(slice.Filter(s.Nodes, fence.Heard), node.Users) {
		r.Epoch, r.Version, r.Answers = t.GetEpoch(), t.GetVersion(), map[string]bool{}
		for _, h := range t.GetHosts() {
			if h.GetSilent() {
				r.Answers[h.GetTicket()] = s.answers
			} else if h.GetTicket() == r.GetTicket() && !t.GetRecovering() {
				r.Grouping, r.Owned, r.Open, r.Peers = t.GetGrouping(), h.GetOwned(), h.GetOwned(), slice.Map(t.GetHosts(), usergroup.Peer)
				r.TestAccounts = t.GetTests().GetAccounts()
			}
		}
	}
	return true
}

func (s *site) settle() {
	for s.step() {
		s.Now = s.Now.Add(returnEvery)
	}
}

func (s *site) lose(nodes ...int) {
	for _, i := range nodes {
		s.Nodes[i].State = v1.NodeState_NODE_STATE_DOWN
	}
	s.settle()
}

func (s *site) wantShares(t *testing.T, want ...int) {
	t.Helper()
	if got := slice.Map(s.Tables[0].GetHosts(), func(h *v1.UserHost) int { return usergroup.From(h.GetOwned()).Len() }); !slices.Equal(got, want) {
		t.Fatalf("the hosts own %v groups, want %v", got, want)
	}
}

func wantReasons(t *testing.T, got []*v1.Reason, want ...string) {
	t.Helper()
	if !slices.EqualFunc(reasons.Keys(got), want, strings.HasPrefix) {
		t.Errorf("got %q, want %q", reasons.Keys(got), want)
	}
}

func TestADrainMovesSmallBatches(t *testing.T) {
	s := newSite(byName)
	s.Nodes[0].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	wantReasons(t, s.Findings().Moves, "USERS_MOVE percent=25")
	for s.step() {
		if without := usergroup.Count - s.table("nfs").union(owned).Len(); without > drainBatch || s.Findings().Offline > 0 {
			t.Fatalf("%d groups have no owner, and %d are offline", without, s.Findings().Offline)
		}
	}
	s.wantShares(t, 0, 86, 85, 85)
}

// Otherwise its Dovecot would stop, or its host be switched off, while other hosts still route to it.
func TestAHostWhoseServicesStopOpensTheGroupsThatAreRoutedToIt(t *testing.T) {
	s := newSite(byName)
	n, services := s.Nodes[0], s.Nodes[0].GetAssignments()
	n.Assignments = nil
	s.settle()
	for n.Assignments = services; len(s.Tables[0].GetHosts()[0].GetRouted()) == 0 && s.step(); {
	}
	s.wantShares(t, 0, 82, 83, 83)
	n.Assignments[0].Wanted, n.Reports[0].State = v1.Wanted_WANTED_DRAINING, v1.ServiceState_SERVICE_STATE_DRAINED
	s.step()
	n.Assignments = nil
	s.wantShares(t, returnBatch, 82, 83, 83)
	s.settle()
	s.wantShares(t, 0, 86, 85, 85)
}

func TestTheRestartOfAnAgentInAMoveIsNoOutageUntilItsNodeIsDown(t *testing.T) {
	s := newSite(byName)
	s.Nodes[0].Assignments[0].Wanted, s.answers = v1.Wanted_WANTED_DRAINING, true
	s.step()
	s.Nodes[0].State = v1.NodeState_NODE_STATE_SUSPECT
	s.step()
	wantReasons(t, s.Findings().Outages)
	s.lose(0)
	wantReasons(t, s.Findings().Outages, "USERS_OFFLINE maybe=true percent=6 store=nfs (USER_HOST_SILENT nodes=n0")
}

func TestAStoppedDovecotCausesNoOutageWhileTheGroupsEnd(t *testing.T) {
	s := newSite(byName)
	s.Topology, s.Revision = poolWith(off), 2
	for s.step() && s.Tables[0].GetGrouping() != off {
	}
	s.Nodes[0].Assignments, s.report(0).Guard = nil, nil
	s.Tables = []*v1.UserTable{s.Next(Fencing{})}
	s.wantShares(t, 256, 256, 256, 256)
	wantReasons(t, s.Findings().Outages)
}

func TestWhatForbidsAFence(t *testing.T) {
	for want, change := range map[string]func(*site){
		reasons.SafeModeHolds: func(s *site) { s.SafeMode = &v1.SafeMode{} },
		reasons.Frozen: func(s *site) {
			s.Freezes = []*v1.Freeze{{Scope: "pool:mailbox", ExpireTime: timestamppb.New(s.Now.Add(time.Hour))}}
		},
		reasons.NodeFrozenByHost:    func(s *site) { s.Nodes[0].HostFreeze = "work" },
		reasons.NodeObserves:        func(s *site) { s.Nodes[0].Mode = v1.AgentMode_AGENT_MODE_OBSERVE },
		reasons.StopBreaksQuorum:    func(s *site) { s.quorum = reasons.New(reasons.StopBreaksQuorum) },
		"NO_FENCE cause=policy":     func(s *site) { s.Topology.Policy = &v1.Policy{Repair: v1.Automation_AUTOMATION_APPROVE} },
		"NO_FENCE cause=no_command": func(s *site) { s.report(1).CanFence, s.report(2).CanFence, s.report(3).CanFence = false, false, false },
	} {
		s := newSite(byName)
		change(s)
		if s.lose(0); s.Tables[0].GetFence() != nil {
			t.Errorf("it is fenced despite %s", want)
		}
		wantReasons(t, s.Findings().Outages, "USERS_OFFLINE percent=25 store=nfs (USER_HOST_LOST node=n0 ("+want)
		s.Tables, _ = fence.Confirm(s.Tables, s.Nodes, "n0")
		s.settle()
		s.wantShares(t, 0, 86, 85, 85)
	}
}

func TestAHostThatAnswersKeepsItsGroups(t *testing.T) {
	s := newSite(byName)
	s.answers = true
	if s.lose(0); s.Tables[0].GetFence() != nil || s.Findings().Offline > 0 {
		t.Errorf("fence %v, findings %v", s.Tables[0].GetFence(), s.Findings())
	}
	for node, cause := range map[string]string{"n0": "answers", "n1": "heard", "n9": "unknown_host"} {
		_, why := fence.Confirm(s.Tables, s.Nodes, node)
		wantReasons(t, []*v1.Reason{why}, "HOST_NOT_OFF cause="+cause)
	}
}

func TestFencesTakeTurns(t *testing.T) {
	s := newSite(byName)
	s.lose(0, 1)
	for _, turn := range []struct {
		node, result string
		by           int
	}{{"n0", "no answer", 2}, {"n1", "", 2}, {"n0", "", 3}} {
		f := s.Tables[0].GetFence()
		if f.GetNode() != turn.node || f.GetRunner() != s.Nodes[turn.by].GetId() {
			t.Fatalf("the fence is %v, want %v", f, turn)
		}
		s.report(turn.by).FenceId, s.report(turn.by).FenceError = f.GetId(), turn.result
		s.settle()
	}
	s.wantShares(t, 0, 0, 128, 128)
}

func TestOnlyTheSameMachineGetsItsGroupsBack(t *testing.T) {
	for name, change := range map[string]func(*site){
		"boot":        func(*site) {},
		"new host":    func(s *site) { s.Nodes[0].Instance = "new" },
		"copied disk": func(s *site) { s.report(0).Address = "new" },
	} {
		s := newSite(byName)
		r := s.report(0)
		r.Ticket, r.Epoch, r.Version, r.Owned = "new", 0, 0, nil
		change(s)
		if s.settle(); (len(r.GetOwned()) > 0) != (name == "boot") || s.Tables[0].GetFence() != nil {
			t.Errorf("%s: it owns %x, and the fence is %v", name, r.GetOwned(), s.Tables[0].GetFence())
		}
	}
}

// Without a new epoch, the members have been copied back from older disks.
func TestAnOlderTableLearnsTheOwners(t *testing.T) {
	for _, epoch := range []uint64{1, 2} {
		s := newSite(byName)
		old := s.Tables
		s.Nodes[0].Assignments = nil
		s.settle()
		s.Tables, s.Epoch = old, epoch
		for s.step() {
			if len(s.report(0).GetOwned()) > 0 {
				t.Fatalf("epoch %d: the old owner got its groups", epoch)
			}
			if !s.Tables[0].GetRecovering() {
				s.wantShares(t, 0, 86, 85, 85)
			}
		}
		s.wantShares(t, 0, 86, 85, 85)
	}
}

func TestARecoveryWaitsForAHostThatOnlyAgentsKnow(t *testing.T) {
	s := newSite(byName)
	s.Tables, s.Epoch, s.Nodes, s.Topology = nil, 2, s.Nodes[:3], poolWith(off)
	s.settle()
	wantReasons(t, s.Findings().Outages, "USERS_OFFLINE percent=25 store=nfs (OWNERS_UNKNOWN nodes=n3")
	s.Tables, _ = fence.Confirm(s.Tables, s.Nodes, "n3")
	wantReasons(t, s.Findings().Outages, "USERS_OFFLINE percent=25")
	s.settle()
	s.wantShares(t, 86, 85, 85)
	wantReasons(t, s.Findings().Notes, reasons.UsersStayOn)
}

func TestWhatKeepsUsersFromBeginning(t *testing.T) {
	const unguarded = "NO_USER_GUARD nodes=n1"
	for _, c := range []struct {
		by     v1.Grouping
		change func(*site)
		want   []string
	}{
		{byName, func(*site) {}, nil},
		{byName, func(s *site) { s.report(1).Guard.Fault = "a line is missing" }, []string{unguarded}},
		{byName, func(s *site) { s.report(1).Guard.SharesMailboxes = true }, []string{unguarded}},
		{byDomain, func(s *site) { s.report(1).Guard.SharesMailboxes = true }, nil},
		{byName, func(s *site) { s.report(1).Address = "n0"; s.settle() }, []string{unguarded}},
		{byName, func(s *site) { s.Nodes[1].Daemons = nil; s.Tables[0].Hosts[1].Open = nil }, []string{unguarded}},
		{byName, func(s *site) { s.Nodes[1].Mode = v1.AgentMode_AGENT_MODE_OBSERVE }, nil}, // they begin after its activation
		{byName, func(s *site) { s.Nodes = s.Nodes[:3]; s.settle() }, []string{reasons.UserHostSilent}},
		{byName, func(s *site) { s.lose(1) }, []string{reasons.UserHostSilent}},
	} {
		s := newSite(0)
		c.change(s)
		notices, against := s.Preview(poolWith(c.by), s.Nodes)
		wantReasons(t, notices, "USERS_REGROUP on=true")
		wantReasons(t, against, c.want...)
	}
}

func TestAPlanSaysWhichShareMoves(t *testing.T) {
	s := newSite(byName)
	after := slice.Map(s.Nodes, proto.CloneOf)
	after[3].Assignments = nil
	notices, _ := s.Preview(poolWith(0), after)
	wantReasons(t, notices, "USERS_MOVE percent=25", reasons.UsersStayOn)
}

func TestALossWithoutAFenceStrandsUsers(t *testing.T) {
	s := newSite(byName)
	wantReasons(t, s.Stranded(s.Nodes[:2], nil))
	wantReasons(t, s.Stranded(s.Nodes[:3], reasons.New(reasons.SafeModeHolds)), "USERS_STRANDED nodes=n0,n1,n2 (SAFE_MODE_HOLDS")
	s.Tables[0].Hosts[3].FenceFailures = 1
	wantReasons(t, s.Stranded(s.Nodes[:1], nil), "USERS_STRANDED nodes=n0 (FENCE_FAILED")
	s.report(2).CanFence, s.report(3).CanFence = false, false
	wantReasons(t, s.Stranded(s.Nodes[:2], nil), "USERS_STRANDED nodes=n0,n1 (NO_FENCE")
}

// Dovecot 2.3 and 2.4 compute 8b for this name.
func TestThePlaceOfAUser(t *testing.T) {
	s := newSite(byName)
	p := s.Places("ann@example.org")[0]
	owner := slices.IndexFunc(s.Nodes, func(n *v1.Node) bool { return usergroup.From(node.Users(n).GetOwned()).Has(0x8b) })
	if p.GetGroup() != "8b" || p.GetNode() != s.Nodes[owner].GetId() || p.GetOffline() != nil {
		t.Errorf("got %v, want node %d", p, owner)
	}
	s.lose(owner)
	wantReasons(t, []*v1.Reason{s.Places("ann@example.org")[0].GetOffline()}, reasons.UserHostLost)
}

func TestAgentsThatComeLateKeepTheirGroups(t *testing.T) {
	s := newSite(0)
	old := s.Tables
	s.Topology = poolWith(byName)
	s.settle()
	s.Tables, s.Epoch, s.Topology = old, 2, poolWith(0)
	s.lose(0, 1, 2, 3)
	for _, n := range s.Nodes {
		n.State = v1.NodeState_NODE_STATE_UP
		s.settle()
	}
	s.wantShares(t, 64, 64, 64, 64)
}

func TestARollbackKeepsTheGroups(t *testing.T) {
	s := newSite(byName)
	s.Topology, s.Revision, s.RolledBack = poolWith(off), 2, true
	s.settle()
	s.wantShares(t, 64, 64, 64, 64)
	s.RolledBack = false
	s.settle()
	s.wantShares(t, 256, 256, 256, 256)
}

func TestWithoutUsersASilentNodeCausesNoWrite(t *testing.T) {
	s := newSite(0)
	if s.Nodes[0].State = v1.NodeState_NODE_STATE_DOWN; s.step() {
		t.Errorf("the table changes to %v", s.Tables[0])
	}
}

func TestWhatStatusSaysAboutOneOddNode(t *testing.T) {
	const offline = "USERS_OFFLINE percent=25 store=nfs ("
	cut := func(s *site, from ...int) {
		for _, i := range from {
			s.report(i).Reaches["n0"] = false
		}
	}
	for _, c := range []struct {
		change func(*site)
		want   []string
	}{
		{func(s *site) { cut(s, 1) }, []string{"PEER_UNREACHED address=n0 nodes=n1"}},
		{func(s *site) { cut(s, 1, 2, 3); s.SafeMode = &v1.SafeMode{} }, []string{offline + reasons.PeerUnreached}},
		{func(s *site) { s.report(1).Guard.Untrusted = []string{"n0"} }, []string{reasons.PeerUntrusted}},
		{func(s *site) { s.lose(0); s.answers, s.report(1).Answers["n0"] = true, true }, []string{"USERS_OFFLINE maybe=true percent=25 store=nfs (USER_HOST_SILENT"}}, // it may have booted
		{func(s *site) {
			s.Nodes = append(s.Nodes, &v1.Node{Id: "old", Claims: s.Nodes[0].GetClaims(), Reports: s.Nodes[0].GetReports()})
		}, []string{"NO_USER_GUARD nodes=old"}},
		{func(s *site) {
			n := s.Nodes[0]
			n.Claims.Services = append(n.Claims.Services, &v1.ServiceClaim{Name: "pop3", Daemon: "dovecot"})
			n.Assignments = append(n.Assignments, &v1.Assignment{Service: "pop3", Wanted: v1.Wanted_WANTED_SERVING})
			n.Reports = append(n.Reports, &v1.ServiceReport{Service: "pop3", State: v1.ServiceState_SERVICE_STATE_FAILING})
		}, nil},
	} {
		s := newSite(byName)
		c.change(s)
		s.settle()
		s.wantShares(t, 64, 64, 64, 64)
		wantReasons(t, append(s.Findings().Outages, s.Findings().Faults...), c.want...)
	}
}

func TestGroupsStayOnlyWherePeersReachThem(t *testing.T) {
	s := newSite(byName)
	for _, reaches := range []map[string]bool{{"n0": false}, nil} {
		s.report(1).Reaches, s.report(2).Reaches, s.report(3).Reaches = reaches, reaches, reaches
		s.settle()
		s.wantShares(t, 0, 86, 85, 85)
	}
	s.report(1).Reaches = map[string]bool{"n0": true}
	s.settle()
	s.wantShares(t, 64, 64, 64, 64)
}

func TestAFrozenAgentGetsNoOrderForAFence(t *testing.T) {
	s := newSite(byName)
	s.Nodes[0].State = v1.NodeState_NODE_STATE_SUSPECT
	s.settle()
	frozen := proto.CloneOf(s.report(1))
	s.Nodes[0].State = v1.NodeState_NODE_STATE_DOWN
	for s.step() {
		s.Nodes[1].Daemons[0].Users = proto.CloneOf(frozen)
	}
	if runner := s.Tables[0].GetFence().GetRunner(); runner != s.Nodes[2].GetId() {
		t.Errorf("the runner is %q", runner)
	}
}
