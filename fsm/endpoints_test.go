package fsm

import (
	"errors"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestEndpointsHaveTheStateOfTheirService(t *testing.T) {
	b := served(t, claims("imap", "jmap"), "imap")
	want := func(state v1.EndpointState) {
		t.Helper()
		got := Endpoints(b.m.State().Node("node-1"))
		if len(got) != 1 || got[0].GetState() != state || got[0].GetService() != "imap" || got[0].GetNode() != "node-1" || got[0].GetPort() != 1000 {
			t.Fatalf("want %v, got %v", state, got)
		}
	}
	want(v1.EndpointState_ENDPOINT_STATE_READY)
	b.mustDo(b.reports("node-1", failing, "imap"))
	want(v1.EndpointState_ENDPOINT_STATE_NOT_READY)
	b.mustDo(b.wave(drain("node-1", "imap")))
	want(v1.EndpointState_ENDPOINT_STATE_DRAINING)
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
	want(v1.EndpointState_ENDPOINT_STATE_UNKNOWN)
	if stored := b.m.State().Node("node-1").GetClaims().GetServices()[0].GetEndpoints()[0]; stored.GetState() != 0 || stored.GetNode() != "" {
		t.Fatalf("the claim was changed: %v", stored)
	}
}

func TestAnEndpointHasEveryFieldOfItsClaim(t *testing.T) {
	claimed := &v1.Endpoint{Host: "mail-1", Port: 443, Tls: v1.Tls_TLS_IMPLICIT, Path: "/jmap", ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V2}
	got := Endpoints(&v1.Node{
		Id: "node-1", Assignments: []*v1.Assignment{{Service: "jmap", Wanted: v1.Wanted_WANTED_SERVING}},
		Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "jmap", Endpoints: []*v1.Endpoint{claimed}}}},
	})[0].ProtoReflect()
	for i, fields := 0, got.Descriptor().Fields(); i < fields.Len(); i++ {
		if !got.Has(fields.Get(i)) && fields.Get(i).Name() != "gets_clients" {
			t.Errorf("%s is missing", fields.Get(i).Name())
		}
	}
}

type full struct{}

var errFull = errors.New("no space left on device")

func (full) Write([]byte) (int, error) { return 0, errFull }

func TestASnapshotThatCannotBeWrittenSaysSo(t *testing.T) {
	if _, err := withAllRecords(t).m.Snapshot().WriteTo(full{}); !errors.Is(err, errFull) {
		t.Fatalf("%v", err)
	}
}
