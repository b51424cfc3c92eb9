package raftnode

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestAMemberVotesForOneThatJoinedWhileItWasAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, network := newVirtualCluster(t, 3, nil)
		defer c.stopVirtual()
		leader, replaced, away := c.members[0], c.members[1], c.members[2]
		c.catchUp(away)
		network.isolate(away.identity.RaftAddress, true)
		joined := c.join()
		network.isolate(away.identity.RaftAddress, true)
		must(t, leader.node.Remove(ctxFor(t), replaced.identity.ID))
		wantError(t, replaced.end(), ErrRemoved)
		c.write("k", "1")

		network.isolate(leader.identity.RaftAddress, true)
		network.isolate(away.identity.RaftAddress, false)
		eventually(t, "the new member leads", joined.leads)
		eventually(t, "the other one has the write", func() bool { return get(away.machine, "k") == "1" })
	})
}

func TestAMemberVotesForOneWhosePromotionItMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, network := newVirtualCluster(t, 2, nil)
		defer c.stopVirtual()
		leader, away, joined := c.members[0], c.members[1], c.prepare()
		joined.start()
		must(t, leader.node.AddNonvoter(ctxFor(t), joined.identity.ID, joined.identity.RaftAddress))
		c.catchUp(joined)
		network.isolate(away.identity.RaftAddress, true)
		must(t, leader.node.Promote(ctxFor(t), joined.identity.ID))

		network.isolate(leader.identity.RaftAddress, true)
		network.isolate(away.identity.RaftAddress, false)
		eventually(t, "the new member leads", joined.leads)
	})
}

// A version of the library that stores votes by id would give the second candidate a vote too.
func TestARepeatedRequestGetsNoSecondVoteInATerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, network := newVirtualCluster(t, 2, nil)
		defer c.stopVirtual()
		voter := c.members[1]
		c.catchUp(voter)
		network.isolate(voter.identity.RaftAddress, true)
		time.Sleep(time.Minute)
		for _, candidate := range []string{"first", "second"} {
			from := newAckTrackingTransport(network.memory.attach(candidate), nil)
			from.allowVoting()
			request := &raft.RequestVoteRequest{
				ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(candidate), Addr: []byte(candidate),
				Term: 100, LastLogTerm: 99,
			}
			var answer raft.RequestVoteResponse
			must(t, from.RequestVote(raft.ServerID(voter.identity.ID), raft.ServerAddress(voter.identity.RaftAddress), request, &answer))
			if answer.Granted != (candidate == "first") {
				t.Errorf("the %s candidate gets %+v", candidate, answer)
			}
		}
	})
}
