package whatif

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/location"
	"roster/fsm/rollout"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// simulated formats an answer as text: stages, ready nodes, moves, and what
// Roster waits for.
func simulated(t *testing.T, c *Cluster, withReturn bool, fail ...string) (string, *v1.SimulateResponse) {
	t.Helper()
	r, err := c.Simulate(fail, withReturn)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for _, s := range r.GetStages() {
		fmt.Fprintf(&b, "%s, %s:", reasons.Key(s.GetTitle()), s.GetElapsed().AsDuration())
		for _, service := range s.GetServices() {
			fmt.Fprintf(&b, " %s %d", service.GetService(), service.GetReady())
		}
		fmt.Fprintln(&b)
		for i, w := range s.GetWaves() {
			for _, m := range rollout.WaveMoves(w) {
				action := enum.Word(m.GetAction())
				fmt.Fprintf(&b, "  %d %s %s on %s: %s\n", i+1, action, m.GetService(), m.GetNode(), reasons.Key(m.GetReason()))
			}
		}
		for _, w := range reasons.Keys(s.GetWaiting()) {
			fmt.Fprintf(&b, "  waits: %s\n", w)
		}
	}
	return b.String(), r
}

func same(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestALossIsSimulatedStageByStage(t *testing.T) {
	got, r := simulated(t, example(t, "geographic"), true, "node-8", "node-7")
	same(t, got, `STAGE_AT_ONCE, 0s: imap 2 jmap 2 smtp-inbound 3 smtp-outbound 3 webdav 0
  waits: NODES_SILENT duration=10s nodes=node-7,node-8
STAGE_AFTER_DOWN, 10s: imap 2 jmap 2 smtp-inbound 3 smtp-outbound 3 webdav 1
  1 start webdav on node-9: STAND_IN_FOR_FLOOR by=same_region floor=1 member_of=c-jmap service=webdav (NODE_DOWN node=node-7)
STAGE_AFTER_REPLACE, 5m10s: imap 2 jmap 2 smtp-inbound 3 smtp-outbound 3 webdav 1
  waits: POOL_SHORT eligible=2 got=0 pool=c-files pools=c-jmap,c-mail registered=10 size=2 (NODE_OUTSIDE_WHERE count=6 pool=c-files; NODE_AWAY count=2; SLOTS_STAY_OPEN nodes=node-7,node-8)
STAGE_AFTER_RETURN, 6m10s: imap 2 jmap 2 smtp-inbound 3 smtp-outbound 3 webdav 2
  1 drain webdav on node-9: POOL_COMPLETE pool=c-files (SERVICE_READY_ON_NODES ready=3 service=webdav)
  2 stop webdav on node-9: DRAIN_ENDED
`)
	if l := r.GetLoss(); l.GetKind() != v1.LossKind_LOSS_KIND_NODES || !slices.Equal(l.GetLost(), []string{"node-7", "node-8"}) || !l.GetQuorum() || reasons.Key(r.GetSafeMode()) != "" {
		t.Errorf("%v, safe mode %q", l, reasons.Key(r.GetSafeMode()))
	}
}

func TestAPlaceIsLostWithAllOfItsNodes(t *testing.T) {
	c := example(t, "geographic")
	for name, nodes := range map[string][]string{
		"zone:c1": {"node-7", "node-8"}, "region:a": {"node-1", "node-2", "node-3"}, "node:node-4": {"node-4"},
	} {
		place, err := c.Simulate([]string{name}, false)
		if err != nil {
			t.Fatal(err)
		}
		each, err := c.Simulate(nodes, false)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.EqualFunc(place.GetStages(), each.GetStages(), func(a, b *v1.Stage) bool { return proto.Equal(a, b) }) {
			t.Errorf("%s is not %v: %v, %v", name, nodes, place, each)
		}
		if kind := strings.ToUpper(name[:strings.Index(name, ":")]); place.GetLoss().GetKind().String() != "LOSS_KIND_"+kind {
			t.Errorf("%s: %v", name, place.GetLoss().GetKind())
		}
	}
}

// Four of ten nodes are lost, and they are not one zone or region. Roster then
// suspects a network fault, enters safe mode, and only restores floors.
func TestASimulationSaysWhereRosterWouldEnterSafeMode(t *testing.T) {
	c := example(t, "geographic")
	got, r := simulated(t, c, false, "node-4", "node-9", "node-2", "node-3")
	same(t, got, `STAGE_AT_ONCE, 0s: imap 1 jmap 0 smtp-inbound 1 smtp-outbound 3 webdav 2
  waits: NODES_SILENT duration=10s nodes=node-2,node-3,node-4,node-9
STAGE_AFTER_DOWN, 10s: imap 1 jmap 1 smtp-inbound 1 smtp-outbound 3 webdav 2
  1 start jmap on node-5: STAND_IN_FOR_FLOOR by=same_zone floor=1 member_of=b-relay service=jmap (NODE_DOWN node=node-4)
STAGE_AFTER_REPLACE, 5m10s: imap 1 jmap 1 smtp-inbound 1 smtp-outbound 3 webdav 2
  waits: POOL_SHORT eligible=1 got=0 pool=a-mx pools=a-imap registered=10 size=2 (NODE_OUTSIDE_WHERE count=7 pool=a-mx; NODE_AWAY count=2; SLOTS_STAY_OPEN nodes=node-2,node-3)
  waits: POOL_SHORT eligible=2 got=0 pool=b-mailbox pools=b-relay registered=10 size=1 (NODE_OUTSIDE_WHERE count=7 pool=b-mailbox; NODE_AWAY count=1; SLOTS_STAY_OPEN nodes=node-4)
  waits: POOL_SHORT eligible=3 got=0 pool=c-jmap pools=c-files,c-mail registered=10 size=1 (NODE_OUTSIDE_WHERE count=6 pool=c-jmap; NODE_AWAY count=1; SLOTS_STAY_OPEN nodes=node-9)
`)
	if want := "MANY_NODES_SILENT registered=10 silent=4"; reasons.Key(r.GetSafeMode()) != want {
		t.Errorf("safe mode %q", reasons.Key(r.GetSafeMode()))
	}
	if _, r := simulated(t, c, false, "region:c"); reasons.Key(r.GetSafeMode()) != "" {
		t.Errorf("a region that is silent as a whole is not a reason for safe mode: %q", reasons.Key(r.GetSafeMode()))
	}
	c.Override = &v1.SafeModeOverride{ExpireTime: stamp(time.Hour)}
	if _, r := simulated(t, c, false, "node-4", "node-9", "node-2", "node-3"); reasons.Key(r.GetSafeMode()) != "" {
		t.Errorf("the operator said that it is real: %q", reasons.Key(r.GetSafeMode()))
	}
}

func TestWithoutAQuorumNothingMovesAndNodesServeOn(t *testing.T) {
	c := example(t, "geographic")
	for i := range 3 {
		c.Members = append(c.Members, &v1.Member{Id: fmt.Sprint(i), Name: fmt.Sprintf("m%d", i+1), Voter: true})
	}
	got, r := simulated(t, c, true, "member:m2", "member:m1", "node-7", "node-8")
	const why = "waits: QUORUM_LOST answering=1 needed=2 voters=3\n"
	same(t, got, `STAGE_AT_ONCE, 0s: imap 2 jmap 2 smtp-inbound 3 smtp-outbound 3 webdav 0
  waits: NODES_SILENT duration=10s nodes=node-7,node-8
STAGE_AFTER_DOWN, 10s: imap 2 jmap 2 smtp-inbound 3 smtp-outbound 3 webdav 0
  `+why+`STAGE_AFTER_REPLACE, 5m10s: imap 2 jmap 2 smtp-inbound 3 smtp-outbound 3 webdav 0
  `+why+`STAGE_AFTER_RETURN, 5m10s: imap 2 jmap 2 smtp-inbound 3 smtp-outbound 3 webdav 2
`)
	if l := r.GetLoss(); l.GetQuorum() || !slices.Equal(l.GetLost(), []string{"member:m1", "member:m2", "node:node-7", "node:node-8"}) {
		t.Errorf("%v", l)
	}
	if _, r := simulated(t, c, false, "member:m2"); !r.GetLoss().GetQuorum() || r.GetLoss().GetKind() != v1.LossKind_LOSS_KIND_MEMBERS {
		t.Errorf("two of three are a quorum: %v", r.GetLoss())
	}
}

func TestWhatNeedsApprovalIsWaitedFor(t *testing.T) {
	c := example(t, "geographic")
	c.Topology = proto.CloneOf(c.Topology)
	c.Topology.Policy.Repair = v1.Automation_AUTOMATION_APPROVE
	got, r := simulated(t, c, false, "zone:c1")
	if !strings.Contains(got, "waits: MOVE_HELD action=start node=node-9 service=webdav (POLICY_NEEDS_APPROVAL policy=repair)") {
		t.Error(got)
	}
	if l := r.GetLoss().GetServices()[4]; l.GetService() != "webdav" || l.GetRecovered() != 0 {
		t.Errorf("%v", l)
	}
}

func TestWhatNamesNothingIsRefusedWithWhatThereIs(t *testing.T) {
	c := example(t, "geographic")
	c.Members = []*v1.Member{{Id: "1", Name: "m1"}, {Id: "2", Name: "m2"}}
	for word, want := range map[string]struct {
		sentinel error
		message  string
	}{
		"node-11":     {ErrUnknownNode, `there is no such node: did you mean node-1? there are node-1, node-2, node-3, node-4, node-5, node-6, node-7, node-8, node-9 and node-10`},
		"node:x":      {ErrUnknownNode, "there are node-1"},
		"zone:a3":     {ErrUnknownZone, "there is no such zone: did you mean a1? there are a1, a2, b1, b2, c1 and c2"},
		"region:eu":   {ErrUnknownRegion, "there is no such region: there are a, b and c"},
		"member:m3":   {ErrUnknownMember, "there is no such member: did you mean m1? there are m1 and m2"},
		"rack:r1":     {ErrUnknownKind, `lose "rack:r1": unknown kind of loss: write node:ID, zone:NAME, region:NAME or member:NAME`},
		"zone:node-1": {ErrUnknownZone, "there are a1"},
	} {
		_, err := c.Simulate([]string{"node-1", word}, false)
		if !errors.Is(err, want.sentinel) || !strings.Contains(err.Error(), want.message) {
			t.Errorf("%s: %v, want %q", word, err, want.message)
		}
	}
}

// Zones in different regions may have the same name.
func TestAZoneLiesInItsRegion(t *testing.T) {
	c := offline(t, "name: x\npools:\n  - {name: x, services: [imap], all: true}\n", []byte(`
- {id: node-1, region: a, zone: z}
- {id: node-2, region: b, zone: z}
- {id: node-3, region: b, zone: y}
`))
	_, err := c.Simulate([]string{"zone:z"}, false)
	if !errors.Is(err, location.ErrAmbiguous) || !strings.Contains(err.Error(), "write zone:a/z or zone:b/z") {
		t.Errorf("%v", err)
	}
	if _, r := simulated(t, c, false, "zone:b/z"); r.GetLoss().GetServices()[0].GetReady() != 2 {
		t.Errorf("%v", r.GetLoss())
	}
}
