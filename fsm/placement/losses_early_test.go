package placement

import (
	"testing"
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestOneStandInStartsAtOnceWhenTheLastNodeOfAStoreFails(t *testing.T) {
	suspect := func(missedHeartbeats bool) func(*world, string) {
		return func(w *world, id string) {
			w.node(id).State, w.node(id).MissedHeartbeats = v1.NodeState_NODE_STATE_SUSPECT, missedHeartbeats
		}
	}
	for name, c := range map[string]struct {
		fail func(*world, string)
		want string
	}{
		"their checks fail":            {(*world).failCheck, "node-3: webdav for files"},
		"their heartbeats are missing": {suspect(true), "node-3: webdav for files"},
		"their agents restart":         {suspect(false), ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, topologyOf(count("files", 2, "webdav")), plainNodes(4))
			c.fail(w, "node-1")
			w.expectStandIns("one node still works", "")
			c.fail(w, "node-2")
			w.expectStandIns("both are affected", c.want)
		})
	}
}

func TestWithoutASpareANodeOfAnotherPoolStandsInAtOnce(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 2, "webdav"), count("mail", 2, "imap")), plainNodes(4))
	w.failCheck("node-1")
	w.failCheck("node-2")
	w.expectStandIns("both nodes are sick", "node-3: webdav for files")
}

func TestAStartThatEndsOtherSessionsWaitsForDownAfter(t *testing.T) {
	nodes := plainNodes(3)
	for _, n := range nodes {
		for _, claim := range n.GetClaims().GetServices() {
			claim.Daemon, claim.ChangeMode = "mail", v1.ChangeMode_CHANGE_MODE_RESTART
		}
	}
	w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 2, "imap")), nodes)
	w.failCheck("node-1")
	w.expectStandIns("before down_after", "")
	w.pass(10 * time.Second)
	w.expectStandIns("after down_after", "node-2: webdav for files")
}

func TestOneStandInStartsAtOnceWhileTheWorkingNodesAreTooFew(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 3, "webdav")), plainNodes(5))
	w.failCheck("node-1")
	w.expectStandIns("two of three work", "")
	node.Report(w.node("node-3"), "webdav").TooFewNodes = 2
	w.expectStandIns("they lack room", "node-4: webdav for files")

	w = newWorld(t, topologyOf(count("files", 3, "webdav")), plainNodes(5))
	w.failCheck("node-1")
	w.failCheck("node-2")
	w.expectStandIns("one of three works", "node-4: webdav for files")
}

func TestAnUnsteadyNodeHasAStandInUnlessAllPeersAreUnsteady(t *testing.T) {
	setUnsteady := func(w *world, id string, is bool) { node.Report(w.node(id), "webdav").Unsteady = is }
	w := newWorld(t, topologyOf(count("files", 2, "webdav")), plainNodes(4))
	setUnsteady(w, "node-1", true)
	setUnsteady(w, "node-2", true)
	w.expectStandIns("both are unsteady", "")
	setUnsteady(w, "node-2", false)
	w.expectStandIns("one is unsteady", "node-3: webdav for files")
	w.pass(time.Hour)
	w.expectStandIns("it still is", "node-3: webdav for files")
	setUnsteady(w, "node-1", false)
	w.expectStandIns("it is calm", "")
}
