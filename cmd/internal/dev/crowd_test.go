package dev

import (
	"maps"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestSimulatedClientsStayUntilTheirSessionEnds(t *testing.T) {
	c := newCrowd()
	ready := func(node string, weight uint32) *v1.BackendServer {
		return &v1.BackendServer{Node: node, Verdict: v1.Verdict_VERDICT_READY, GetsClients: true, Weight: weight}
	}
	follow := func(servers ...*v1.BackendServer) func() { return func() { c.follow(servers) } }
	for _, step := range []struct {
		name string
		do   func()
		want map[string]float64
	}{
		{"no node serves", func() { c.resize(900) }, nil},
		{"two nodes start", follow(ready("a", 100), ready("b", 100)), map[string]float64{"a": 450, "b": 450}},
		{"a third one starts", follow(ready("a", 5), ready("b", 5), ready("c", 90)), map[string]float64{"a": 450, "b": 450, "c": 0}},
		{"sessions end", func() { c.end("a", 100) }, map[string]float64{"a": 355, "b": 455, "c": 90}},
		{"the load falls", func() { c.resize(180) }, map[string]float64{"a": 71, "b": 91, "c": 18}},
		{"a is silent, and b is gone", follow(&v1.BackendServer{Node: "a", Verdict: v1.Verdict_VERDICT_SILENT}, ready("c", 100)), map[string]float64{"a": 71, "c": 109}},
	} {
		if step.do(); !maps.Equal(c.sessions, step.want) {
			t.Fatalf("%s: %v", step.name, c.sessions)
		}
	}
}
