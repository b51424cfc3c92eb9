package rpc

import (
	"context"
	"testing"

	"google.golang.org/grpc"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
)

// countingLeader is a leader that commits whatever it gets, as one of an older version does.
type countingLeader struct {
	remoteLeader
	proposals int
}

func (l *countingLeader) Propose(ctx context.Context, r *peerv1.ProposeRequest, _ ...grpc.CallOption) (*peerv1.ProposeResponse, error) {
	l.proposals++
	return l.remoteLeader.Propose(ctx, r)
}

func TestACommandOfANewerSchemaIsNotForwardedToAnOlderLeader(t *testing.T) {
	log := fixture.NewWithSchema(t, 1)
	log.PutMember(other, "0.1.0", 1)
	log.PutMember(self, "0.2.0", 2)
	group := &fakeGroup{leader: other, answers: answers{says(nil)}}
	leader := &countingLeader{remoteLeader: remoteLeader{group}}
	c := &LeaderClient{self: self, raft: localLeader{group}, machine: log.Machine, dial: func(string) (peerv1.PeerServiceClient, error) { return leader, nil }}
	newer := fsm.Command(&storev1.RegisterNode{Id: "n-1", Instance: "i", Capability: 1})

	result, err := c.Propose(t.Context(), fixture.User, "", newer)
	if why := result.GetRefusal().GetReason(); err != nil || why.GetCode() != reasons.SchemaNotRead || why.GetArgs()["members"] != other || leader.proposals != 0 {
		t.Fatalf("got %v, %v, and the leader got %d proposals", result, err, leader.proposals)
	}

	// The other member is upgraded, and this member learns that only when it catches up.
	group.answers = answers{func(context.Context) error { log.PutMember(other, "0.2.0", 2); return nil }}
	if result, err = c.Propose(t.Context(), fixture.User, "", newer); err != nil || result.GetRefusal() != nil || leader.proposals != 1 {
		t.Errorf("got %v, %v, and the leader got %d proposals", result, err, leader.proposals)
	}
}
