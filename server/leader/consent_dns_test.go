package leader

import (
	"testing"
	"time"

	"roster/fsm"
	"roster/fsm/topology"
	"roster/integration/rig/fixture"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

func TestNoFlagAllowsADNSNameWithoutAnAddress(t *testing.T) {
	log, claims := fixture.New(t), fixture.Claims("imap")
	claims.Services[0].Endpoints[0].ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V2
	log.RegisterAs("n-1", fixture.Instance("n-1"), claims)
	for keys, want := range map[string]rpcerror.Reason{"": rpcerror.Conflict, ", balancers: {a: 192.0.2.1}": ""} {
		wanted, err := topology.Parse("t.yaml", []byte("name: t\npools: [{name: all, services: [imap], all: true}]\ndns: {zone: z.test"+keys+"}\n"))
		if err != nil {
			t.Fatal(err)
		}
		command := fsm.Command(&storev1.ApplyTopology{Topology: wanted, AllowStop: true, AllowShortage: true, AllowBelowFloor: true})
		_, refusal := new(Planner).Check(log.Machine.State(), &storev1.Envelope{Command: command}, time.Now())
		if t.Log(refusal.GetReason().GetText()); refusal.GetReason().GetCode() != string(want) {
			t.Errorf("%q: %v", keys, refusal)
		}
	}
}
