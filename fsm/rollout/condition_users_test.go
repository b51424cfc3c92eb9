package rollout

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestANodeStartsForAPoolWithUsersOnlyAfterItsFirstReport(t *testing.T) {
	c := running(t, nodesOf(2), topologyOf(only(count("imap", 1, "imap"), "node-1")))
	c.adopt(topologyOf(count("imap", 2, "imap")))
	view := c.view() // as for a stand-in, placement has not asked whether the node keeps users
	view.Topology.GetPools()[0].Users = v1.Grouping_GROUPING_BY_NAME
	view.Kept = func(uint64) *v1.Topology { return view.Topology }
	view.Nodes[1].Instance, view.Nodes[1].Reports = "new", nil
	mustWaitFor(t, Next(view), "USERS_NOT_BEGUN node=node-2 service=imap")
}
