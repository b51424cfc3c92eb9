package status

import (
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/explain"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestStatusNamesTheWayToASpareForALostDovecot(t *testing.T) {
	for _, hasProxy := range []bool{false, true} {
		log := fixture.New(t)
		log.PutMember("m1", "", fsm.Schema)
		log.Apply("{name: x, pools: [{name: all, services: [imap], count: 1}]}")
		for _, id := range []string{"n-1", "n-2"} {
			claims := fixture.Claims("imap")
			claims.Services[0].Daemon, claims.Services[0].Storage, claims.Services[0].UserProxy = "dovecot", "nfs", hasProxy
			log.RegisterAs(id, fixture.Instance(id), claims)
		}
		log.Move("n-1", v1.Action_ACTION_START, "all", "test", "imap")
		log.Obey("n-1")
		log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
		first := of(log.Machine.State()).GetFindings()[0]
		t.Log(first)
		if explain.AnyIs(first.GetActions(), reasons.DovecotMayRun) == hasProxy {
			t.Errorf("with a proxy %v: %v", hasProxy, first)
		}
	}
}
