package session

import (
	"net"
	"testing"

	"google.golang.org/grpc/peer"

	"roster/client"
	"roster/fsm"
	"roster/integration/rig/fixture"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

func TestARenamedNodeHasTheTrustHashOfItsAgentInEverySchema(t *testing.T) {
	for schema := uint32(1); schema <= fsm.Schema; schema++ {
		log := fixture.NewWithSchema(t, schema)
		ctx := peer.NewContext(t.Context(), &peer.Peer{Addr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}})
		log.Must(fsm.Command(&storev1.RegisterNode{Id: "former", Instance: "i", Claims: fixture.Claims("imap"), Address: callerHost(ctx), Trust: 1}))
		log.SetState("former", v1.NodeState_NODE_STATE_DOWN)
		hello := &v1.Hello{Node: "new", Instance: "i", Claims: fixture.Claims("imap"), Generation: 1, Trust: 2}
		if err := newHub(t, log, log.Machine).register(ctx, hello); err != nil {
			t.Fatal(err)
		}
		if state := log.Machine.State(); state.Node("former").GetRenamedTo() != "new" || state.Node("new").GetTrust() != 2 {
			t.Errorf("schema %d: %v", schema, state.Nodes())
		}
	}
}

func TestARenamedHostWaitsUntilItsLastNameIsNotUp(t *testing.T) {
	log := fixture.NewWithSchema(t, fsm.Schema)
	ctx := peer.NewContext(t.Context(), &peer.Peer{Addr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}})
	log.Must(fsm.Command(&storev1.RegisterNode{Id: "first", Instance: "i", Claims: fixture.Claims("imap"), Address: callerHost(ctx)}))
	hub := newHub(t, log, log.Machine)
	for _, rename := range []struct{ from, to string }{{"first", "second"}, {"second", "first"}} {
		hello := &v1.Hello{Node: rename.to, Instance: "i", Claims: fixture.Claims("imap"), Generation: 1}
		if err := hub.register(ctx, hello); client.Reason(err) != string(rpcerror.Busy) {
			t.Fatalf("%s registers while %s is up: %v", rename.to, rename.from, err)
		}
		log.SetState(rename.from, v1.NodeState_NODE_STATE_SUSPECT)
		if err := hub.register(ctx, hello); err != nil {
			t.Fatal(err)
		}
		if state := log.Machine.State(); state.Node(rename.from).GetRenamedTo() != rename.to || state.Node(rename.to).GetRenamedTo() != "" {
			t.Fatalf("from %s to %s: %v", rename.from, rename.to, state.Nodes())
		}
	}
}
