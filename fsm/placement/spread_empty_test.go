package placement

import (
	"slices"
	"testing"
	"time"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// withoutRegionC returns a cluster whose pool has lost its only node in region c for good.
func withoutRegionC(t *testing.T, others ...*v1.Pool) *world {
	nodes := []*v1.Node{newNode("a-1", "a", ""), newNode("a-2", "a", ""), newNode("b-1", "b", ""), newNode("c-1", "c", "")}
	w := newWorld(t, topologyOf(append(others, spread(count("mail", 3, "imap"), "region"))...), nodes)
	w.kill("c-1")
	w.pass(5 * time.Minute)
	if got := members(w.step(), "mail"); !slices.Equal(got, []string{"a-1", "a-2", "b-1"}) {
		t.Fatalf("without region c, the pool has %v", got)
	}
	return w
}

// emptyPlaces returns each place, with its planned node or the codes of its details.
func (w *world) emptyPlaces() (all []string) {
	for _, r := range EmptyPlaces(View{Topology: w.top, Nodes: w.nodes, Now: w.now, Floors: w.floors}) {
		why := reasons.List(slice.Map(r.GetDetails(), (*v1.Reason).GetCode))
		all = append(all, r.GetArgs()["place"]+" "+r.GetArgs()["node"]+why)
	}
	return all
}

func TestAFreeNodeFillsAnEmptyPlaceWhileASlotIsLost(t *testing.T) {
	for name, others := range map[string][]*v1.Pool{
		"alone":                    nil,
		"beside a pool that lacks": {where(count("relay", 1, "smtp-outbound"), "egress", "yes")},
	} {
		t.Run(name, func(t *testing.T) {
			w := withoutRegionC(t, others...)
			w.nodes = append(w.nodes, newNode("b-2", "b", ""), newNode("c-2", "c", ""), newNode("c-3", "c", ""))
			if got := w.emptyPlaces(); !slices.Equal(got, []string{"region=c c-2"}) {
				t.Errorf("before the move, the empty places are %q", got)
			}
			for range 2 {
				if got := members(w.step(), "mail"); !slices.Equal(got, []string{"a-1", "b-1", "c-2"}) {
					t.Errorf("the pool has %v", got)
				}
			}
			if got := w.emptyPlaces(); len(got) > 0 {
				t.Errorf("after the move, the empty places are %q", got)
			}
		})
	}
}

func TestAPlaceThatStaysEmptyIsNamedWithItsCauses(t *testing.T) {
	for code, disable := range map[string]func(w *world){
		reasons.NodeCordoned:     func(w *world) { w.node("c-2").Settings.Cordoned = true },
		reasons.NodeDrained:      func(w *world) { w.drain("c-2") },
		reasons.ServiceInBackoff: func(w *world) { w.backoff(w.node("c-2"), "imap") },
	} {
		t.Run(code, func(t *testing.T) {
			w := withoutRegionC(t)
			w.nodes = append(w.nodes, newNode("c-2", "c", ""))
			disable(w)
			w.step()
			if got := w.emptyPlaces(); !slices.Equal(got, []string{"region=c " + reasons.NodeDown + "," + code}) {
				t.Errorf("the empty places are %q", got)
			}
		})
	}
}

func TestAPlaceIsNotEmptyIfNoNodeCouldFillIt(t *testing.T) {
	for name, top := range map[string]*v1.Topology{
		"fewer slots than places": topologyOf(spread(count("mail", 2, "imap"), "region")),
		"outside the pool":        topologyOf(where(spread(count("mail", 3, "imap"), "region"), "region", "a", "b")),
		"needed by another pool":  topologyOf(spread(count("mail", 3, "imap"), "region"), where(count("web", 4, "jmap"), "region", "c")),
	} {
		if got := newWorld(t, top, tenNodes()).emptyPlaces(); len(got) > 0 {
			t.Errorf("%s: the empty places are %q", name, got)
		}
	}
}
