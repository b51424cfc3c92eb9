package server

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/client/identity"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAMembersCertificateSpeaksOnlyForThatMember(t *testing.T) {
	t.Parallel() // it waits most of the time
	g := startGroup(t, 3, certificatesOf(t, testCluster))
	leader := g.leader()
	caller, other := g.follower(), (*testMember)(nil)
	for _, r := range g.members {
		if r != leader && r != caller {
			other = r
		}
	}
	admin, own := g.client("ann", leader.address), g.client(caller.name, leader.address)
	record := func() *v1.Member {
		answer, err := v1.NewClusterServiceClient(admin).ListMembers(g.within(), &v1.ListMembersRequest{})
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range answer.GetMembers() {
			if m.GetName() == other.name {
				return m
			}
		}
		t.Fatalf("member %s is not listed", other.name)
		return nil
	}
	before := record()
	moved := &v1.Member{
		Id: before.GetId(), Name: before.GetName(), Address: "127.0.0.1:9", RaftAddress: "127.0.0.1:10", MaxSchema: before.GetMaxSchema(), Version: before.GetVersion(),
	}
	put := func(caller string) *peerv1.ProposeRequest {
		return &peerv1.ProposeRequest{Envelopes: []*storev1.Envelope{{
			Caller: caller, Command: &storev1.Command{Command: &storev1.Command_PutMember{PutMember: &storev1.PutMember{Member: moved}}},
		}}}
	}
	peer := peerv1.NewPeerServiceClient(own)
	for name, call := range map[string]func() error{
		"joins as the other member": func() error {
			_, err := v1.NewClusterServiceClient(own).JoinMember(g.within(), &v1.JoinMemberRequest{RequestId: own.RequestID(), Member: moved})
			return err
		},
		"joins under its own name with the other member's id": func() error {
			renamed := proto.CloneOf(moved)
			renamed.Name = caller.name
			_, err := v1.NewClusterServiceClient(own).JoinMember(g.within(), &v1.JoinMemberRequest{RequestId: own.RequestID(), Member: renamed})
			return err
		},
		"forwards the other member's new address, as an admin's": func() error {
			_, err := peer.Propose(g.within(), put("roster://test/admin/ann"))
			return err
		},
		"forwards the other member's new address, as its own wish": func() error {
			_, err := peer.Propose(g.within(), put("roster://test/member/"+other.name))
			return err
		},
		"announces the other member": func() error {
			_, err := peer.Announce(g.within(), &peerv1.AnnounceRequest{Member: moved.GetId(), Address: moved.GetAddress(), RaftAddress: moved.GetRaftAddress()})
			return err
		},
		"asks for the other member's vote": func() error {
			_, err := peer.Promote(g.within(), &peerv1.PromoteRequest{Member: moved.GetId(), AppliedIndex: 1 << 60})
			return err
		},
		"reports which agents the other member hears": func() error {
			relay, err := peer.Relay(g.within())
			if err != nil {
				return err
			}
			if err := relay.Send(&peerv1.RelayRequest{Member: moved.GetId(), Full: true}); err != nil {
				return err
			}
			_, err = relay.Recv()
			return err
		},
	} {
		// Some calls need the leader, and a busy host may cause an election.
		var err error
		g.until("the leader to answer", func() bool {
			own = g.client(caller.name, g.leader().address)
			peer = peerv1.NewPeerServiceClient(own)
			err = call()
			return status.Code(err) != codes.Unavailable && !errors.Is(err, client.ErrUnknownOutcome)
		})
		denied(t, name, err, "WRONG_ROLE")
	}
	if after := record(); after.GetAddress() != before.GetAddress() || after.GetRaftAddress() != before.GetRaftAddress() {
		t.Errorf("the other member's record changed: %v", after)
	}

	t.Run("a member that never joined writes nothing", func(t *testing.T) {
		outsider := peerv1.NewPeerServiceClient(g.client("m9", leader.address))
		_, err := outsider.Propose(g.within(), put("roster://test/admin/ann"))
		denied(t, "propose", err, "WRONG_ROLE")
		_, err = outsider.Membership(g.within(), &peerv1.MembershipRequest{Change: &peerv1.MembershipRequest_Remove{Remove: moved.GetId()}})
		denied(t, "remove a member", err, "WRONG_ROLE")
	})

	t.Run("the Raft port refuses a member under another id", func(t *testing.T) {
		for name, id := range map[string]string{"another member's": before.GetId(), "unknown": "m-unknown"} {
			if answer := greet(t, g.files(caller.name), leader.raft, leader.member.machine.State().Cluster(), id); !strings.HasPrefix(answer, "refused ") {
				t.Errorf("%s id: %q", name, answer)
			}
		}
	})
}

// greet opens a connection to a Raft port as members do, and returns the first line of
// the answer.
func greet(t *testing.T, files identity.Files, address string, cluster *v1.Cluster, id string) string {
	t.Helper()
	settings, err := identity.ClientTLS(files, testCluster)
	if err != nil {
		t.Fatal(err)
	}
	line, err := greetWith(settings, address, cluster, id)
	if err != nil {
		t.Fatal(err)
	}
	return line
}

func greetWith(settings *tls.Config, address string, cluster *v1.Cluster, id string) (string, error) {
	conn, err := tls.Dial("tcp", address, settings)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	if _, err := fmt.Fprintf(conn, "roster-raft-1 %s %d %s %s 0 0 0\n", cluster.GetId(), cluster.GetEpoch(), id, strings.Repeat("0", 8)); err != nil {
		return "", err
	}
	return bufio.NewReader(conn).ReadString('\n')
}
