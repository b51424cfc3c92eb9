package server

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/integration/rig/loopback"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

func TestAMemberThatMovedIsFoundAndRecorded(t *testing.T) {
	t.Parallel() // it mostly waits
	g := startGroup(t, 3, certificatesOf(t, testCluster))
	for _, c := range []struct {
		name string
		move func(r *testMember) Config
	}{
		{"it listens elsewhere", func(r *testMember) Config { return Config{Listen: r.address, RaftListen: r.raft} }},
		{"it is given its addresses", func(r *testMember) Config { return Config{Address: r.address, RaftAddress: r.raft} }},
	} {
		moved := g.follower()
		g.end(moved)
		moved.address, moved.raft = loopback.FreeAddress(t), loopback.FreeAddress(t)
		g.startAs(moved, c.move(moved))
		asked := g.leader()
		g.until(c.name+": the others have its addresses", func() bool {
			at, voting := recorded(g, asked, moved)
			return at.GetAddress() == moved.address && at.GetRaftAddress() == moved.raft && voting && len(at.GetUnreachedBy()) == 0 &&
				at.GetState() == v1.MemberState_MEMBER_STATE_UP
		})
		g.until(c.name+": the Raft configuration has its address", func() bool {
			for _, s := range asked.member.raft.Servers() {
				if s.ID == moved.member.ID() {
					return s.Address == moved.raft
				}
			}
			return false
		})
		// At its next start, it uses the new address without a flag.
		g.end(moved)
		g.start(moved)
		g.leader()
	}

	// A member cannot change the addresses of another member.
	one, other := g.members[0], g.members[1]
	g.until("it has the records", func() bool { return len(one.member.machine.State().Members()) == len(g.members) })
	peer, err := other.member.peers.Client(one.address)
	if err != nil {
		t.Fatal(err)
	}
	_, err = peer.Announce(g.within(), &peerv1.AnnounceRequest{
		Member: g.members[2].member.ID(), Address: loopback.FreeAddress(t), RaftAddress: loopback.FreeAddress(t),
	})
	if status.Code(err) != codes.PermissionDenied {
		t.Errorf("a member moved another one: %v", err)
	}
}

// recorded returns the record of a member that another member lists, and whether it has
// a vote.
func recorded(g *group, asked, of *testMember) (*v1.Member, bool) {
	list, err := v1.NewClusterServiceClient(g.client("anna", asked.address)).ListMembers(g.within(), &v1.ListMembersRequest{})
	if err != nil {
		return nil, false
	}
	for _, m := range list.GetMembers() {
		if m.GetId() == of.member.ID() {
			return m, m.GetVoter()
		}
	}
	return nil, false
}

// firewall is a network between members that can block one address.
type firewall struct {
	mu     sync.Mutex
	closed string
	conns  map[string][]net.Conn
}

func (f *firewall) close(address string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = address
	for _, c := range f.conns[address] {
		_ = c.Close()
	}
}

func (f *firewall) dial(ctx context.Context, address string) (net.Conn, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if address == f.closed {
		return nil, errors.New("closed by the test")
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err == nil {
		f.conns[address] = append(f.conns[address], conn)
	}
	return conn, err
}

func TestALeaderThatOthersDoNotReachHandsOver(t *testing.T) {
	t.Parallel() // it mostly waits
	f := &firewall{conns: map[string][]net.Conn{}}
	g := startGroup(t, 3, nil)
	for _, r := range g.members {
		g.end(r)
	}
	for _, r := range g.members {
		g.startAs(r, Config{Network: Network{Dial: f.dial}})
	}
	cut := g.leader()
	f.close(cut.address)
	g.until("another member leads", func() bool { return g.leader() != cut })
	leader := g.leader()
	g.until("status names the member and its address", func() bool {
		answer, err := v1.NewClusterServiceClient(g.client("", leader.address)).GetStatus(g.within(), &v1.GetStatusRequest{})
		text := strings.Join(reasons.Keys(answer.GetStatus().GetSentences()), "\n")
		return err == nil && answer.GetStatus().GetState() == v1.StatusState_STATUS_STATE_DEGRADED && strings.Contains(text, "MEMBER_UNREACHED address="+cut.address)
	})
	f.close("")
	g.until("it is reached again", func() bool {
		at, _ := recorded(g, leader, cut)
		return at != nil && len(at.GetUnreachedBy()) == 0
	})
}

func TestStatusStaysDegradedWhileAFirewallDropsAPIPorts(t *testing.T) {
	for name, c := range map[string]struct{ members, dropped, dead int }{
		"of a follower":                 {members: 3, dropped: 1},
		"of two followers":              {members: 5, dropped: 2},
		"of one, while another is dead": {members: 5, dropped: 1, dead: 1},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, c.members, func(t *testing.T, g *group) {
				leader := g.leader()
				followers := slices.DeleteFunc(slices.Clone(g.members), func(r *testMember) bool { return r == leader })
				for _, r := range followers[:c.dropped] {
					g.dropped.Store(r.address, true)
					g.end(r) // this closes its connections
					g.start(r)
				}
				for _, r := range followers[c.dropped:][:c.dead] {
					g.kill(r)
				}
				api := v1.NewClusterServiceClient(g.client("", leader.address))
				named := func() bool {
					answer, err := api.GetStatus(g.within(), &v1.GetStatusRequest{})
					unreached := slices.DeleteFunc(answer.GetStatus().GetSentences(), func(r *v1.Reason) bool { return r.GetCode() != reasons.MemberUnreached })
					return err == nil && answer.GetStatus().GetState() == v1.StatusState_STATUS_STATE_DEGRADED && len(unreached) == c.dropped
				}
				g.until("status names the members", named)
				for since := time.Now(); time.Since(since) < 30*time.Second; time.Sleep(100 * time.Millisecond) {
					if !named() {
						t.Fatalf("after %s, status no longer names them", time.Since(since))
					}
				}
			})
		})
	}
}
