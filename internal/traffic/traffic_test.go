package traffic

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

var began = time.Unix(1000, 0)

// nodesOf returns a node for each word. A word is a state, and may end with @STORE.
func nodesOf(words string) (nodes []*v1.Node) {
	for i, word := range strings.Fields(words) {
		state, store, _ := strings.Cut(word, "@")
		a := &v1.Assignment{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING, UnreadyTime: timestamppb.New(began)}
		r := &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, CheckFailed: state == "sick"}
		n := &v1.Node{
			Id: fmt.Sprint(i), State: v1.NodeState_NODE_STATE_UP, Assignments: []*v1.Assignment{a}, Reports: []*v1.ServiceReport{r},
			Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Storage: store}}},
		}
		switch state {
		case "failing":
			r.State = v1.ServiceState_SERVICE_STATE_FAILING
		case "starting":
			r.State = v1.ServiceState_SERVICE_STATE_STARTING
		case "free":
			n.Assignments = nil
		case "draining":
			a.Wanted = v1.Wanted_WANTED_DRAINING
		case "down", "replaced":
			n.State, a.StandIn = v1.NodeState_NODE_STATE_DOWN, state == "replaced"
		}
		nodes = append(nodes, n)
	}
	return nodes
}

func TestASickNodeRefusesClientsOnlyWhileHalfAreReady(t *testing.T) {
	for words, want := range map[string]bool{
		"ready ready ready":           false,
		"starting ready ready":        false,
		"sick ready ready":            true,
		"failing ready":               true,
		"sick ready starting":         true,
		"sick ready replaced":         true,
		"sick":                        false,
		"sick sick ready":             false,
		"sick ready down":             false,
		"sick draining":               false,
		"sick@a ready@a sick@b":       true,
		"sick@a ready@b ready@b":      false,
		"sick@local ready@local":      false,
		"sick sick ready ready ready": true,
	} {
		nodes := nodesOf(words)
		if got := Count(nodes).Refused(nodes[0], nil, time.Minute, began); (len(got) > 0) != want {
			t.Errorf("%s: the first node refuses %v, want %v", words, got, want)
		}
	}
}

func TestOnlyAFreezeWithoutRestartsKeepsClientsOnASickNode(t *testing.T) {
	nodes := nodesOf("sick ready")
	for _, keeps := range []bool{false, true} {
		freezes := []*v1.Freeze{{Scope: "node:0", NoRestart: keeps}}
		refused := Count(nodes).Refused(nodes[0], freezes, time.Minute, began)
		if s := Backends(Cluster{Nodes: nodes, Freezes: freezes})[0].Servers[0]; s.Clients != keeps || (len(refused) == 0) != keeps {
			t.Errorf("with no_restart %v: %+v, refused %v", keeps, s, refused)
		}
	}
}

func TestSessionsEndOnlyAfterDownAfter(t *testing.T) {
	nodes := nodesOf("sick ready")
	for age, want := range map[time.Duration]bool{59 * time.Second: false, time.Minute: true} {
		if got := Count(nodes).Refused(nodes[0], nil, time.Minute, began.Add(age)); got[0].GetEndSessions() != want {
			t.Errorf("after %s: %v", age, got)
		}
	}
}

func TestWeightsFollowCapacityWithinAStore(t *testing.T) {
	nodes := nodesOf("ready@a ready@a ready@a ready@b")
	for i, capacity := range []uint32{1, 250, 1000, 5} {
		nodes[i].Capacity = capacity
	}
	for i, want := range []uint32{1, 25, 0, 0} {
		if got := Count(nodes).Weights(nodes[i])["imap"]; got != want {
			t.Errorf("node %d has weight %d, want %d", i, got, want)
		}
	}
}

func TestOnlyNodesOfTheSameStoreHearOfAFailedCheck(t *testing.T) {
	nodes := nodesOf("sick@a ready@a ready@b")
	if counts := Count(nodes); counts.FailedChecks(nodes[1]) != 1 || counts.FailedChecks(nodes[2]) != 0 {
		t.Errorf("counts %v", counts)
	}
}
