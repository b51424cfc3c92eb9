package health

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestAPartIsComparedOnlyAmongTheNodesThatTryIt(t *testing.T) {
	for words, want := range map[string]Grade{
		"part+sick":                           Impaired,
		"part+sick part":                      Impaired,
		"part+sick part+sick":                 Impaired,
		"part+sick good":                      Unknown,
		"part+sick no-check":                  Unknown,
		"part+sick part+not-tried":            Unknown,
		"part+sick good+down":                 Impaired,
		"part+sick part good good":            Impaired,
		"part+sick part+sick good good":       Unknown,
		"part+sick part+sick part good":       Unknown,
		"part+never-passed good":              Unknown,
		"part+never-passed part":              Impaired,
		"part+never-passed+added good":        Good,
		"part+never-passed+added part":        Impaired,
		"part+not-tried part":                 Good,
		"never-passed part+sick":              Unknown,
		"part+never-passed part+never-passed": Unknown,
	} {
		nodes := nodesOf(words)
		sent := nodes[0].GetReports()[0]
		for heartbeat := range 2 { // the stored result of the first must not change the second
			r := proto.CloneOf(sent)
			Complete(r, nodes[0], func() Passes { return FindPasses(nodes) })
			nodes[0].Reports[0] = r
			if got := Of(nodes[0], "imap").Grade; got != want || node.Serves(r) == (want == Impaired) {
				t.Errorf("%s, heartbeat %d: %v, want %v: %v", words, heartbeat, got, want, r)
			}
		}
	}
}

func TestOnlyALaterPassOfTheSamePartConfirmsAFailure(t *testing.T) {
	nodes := nodesOf("part+sick part")
	peer := nodes[1].GetReports()[0]
	peer.Signals = append(peer.Signals, &v1.Signal{Name: PartSignal("other"), Value: True, KnownFailureTime: timestamppb.New(drainedAt)})
	if Count(nodes).Confirmed(nodes[0], "imap") {
		t.Error("another part has confirmed it")
	}
	peer.Signals[0].KnownFailureTime = timestamppb.New(drainedAt)
	if !Count(nodes).Confirmed(nodes[0], "imap") {
		t.Error("it is not confirmed")
	}
}

func TestAPartCountsLikeTheCheckOfTheOperator(t *testing.T) {
	for _, kind := range []string{"good", "part"} {
		nodes := nodesOf(kind + "+sick " + kind + " " + kind + "+unknown+idle")
		sick, peer := nodes[0].GetReports()[0], nodes[1].GetReports()[0]
		sick.RefusesClients, peer.Signals[0].KnownFailureTime = true, timestamppb.New(drainedAt)
		if !node.StartFailsAlone(nil, sick) || !Count(nodes).FailsAlone(nodes[0], "imap", nodes) {
			t.Errorf("%s: it does not fail alone", kind)
		}
		if !AwaitsStart(nodes[2], "imap") {
			t.Errorf("%s: the stopped one needs no start", kind)
		}
		peer.Signals = append(peer.Signals, &v1.Signal{Name: PartSignal("other"), Value: True, ChangeTime: timestamppb.New(drainedAt)})
		if Count(nodes).FailsAlone(nodes[0], "imap", nodes) {
			t.Errorf("%s: it fails alone beside a peer that has just recovered", kind)
		}
	}
}
