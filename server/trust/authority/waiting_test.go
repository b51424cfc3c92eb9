package authority

import (
	"slices"
	"testing"
	"time"

	"roster/fsm"
	"roster/integration/rig/fixture"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAReplacementWaitsOnlyForNodesThatCanFollow(t *testing.T) {
	dir, log := t.TempDir(), fixture.New(t)
	if err := Create(dir, "test", "m1", time.Hour); err != nil {
		t.Fatal(err)
	}
	made, err := Unrecorded(dir)
	if err != nil {
		t.Fatal(err)
	}
	log.Must(fsm.Command(&storev1.PutAuthorities{Authorities: made}))
	register := func(id, instance string, generation uint64, trust uint32) {
		log.Must(fsm.Command(&storev1.RegisterNode{
			Id: id, Instance: instance, Address: instance, Claims: fixture.Claims("imap"), ReportedGeneration: generation, Trust: trust,
		}))
	}
	for _, id := range []string{"behind", "down", "expired", "former-name", "revoked"} {
		register(id, fixture.Instance(id), 0, 1)
	}
	log.SetState("expired", v1.NodeState_NODE_STATE_DOWN)
	log.Ahead(2 * time.Hour)
	log.SetState("down", v1.NodeState_NODE_STATE_DOWN)
	log.SetState("former-name", v1.NodeState_NODE_STATE_DOWN)
	register("renamed", fixture.Instance("former-name"), 1, TrustHash(made))
	if _, err := log.Propose(t.Context(), "admin", "", fsm.Command(&storev1.RevokeCertificates{Party: "agent/revoked"})); err != nil {
		t.Fatal(err)
	}
	if _, nodes := Waiting(log.Machine.State()); !slices.Equal(nodes, []string{"behind", "down"}) {
		t.Errorf("it waits for %v", nodes)
	}
}
