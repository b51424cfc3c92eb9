package placement

import (
	"strings"
	"testing"
	"time"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// outbound returns four nodes in two regions. Only the first node of each region may
// send mail.
func outbound(t *testing.T, top *v1.Topology) *world {
	nodes := plainNodes(4)
	for i, n := range nodes {
		n.Region, n.Zone = [...]string{"a", "a", "b", "b"}[i], "1"
		n.Labels = map[string]string{"egress": [...]string{"yes", "no", "yes", "no"}[i]}
	}
	return newWorld(t, top, nodes)
}

func egress(p *v1.Pool) *v1.Pool { return where(p, "egress", "yes") }

// All hosts that may send mail are lost. No other host may begin to send, and the
// shortage must say why.
func TestAStandInNeedsTheLabelsOfAPool(t *testing.T) {
	for name, lose := range map[string]func(w *world, id string){
		"down":    func(w *world, id string) { w.kill(id) },
		"drained": (*world).drain,
		"failing": func(w *world, id string) {
			w.report(w.node(id), "smtp-outbound", v1.ServiceState_SERVICE_STATE_FAILING)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := outbound(t, topologyOf(egress(count("relay", 2, "smtp-outbound")), count("mailbox", 2, "imap")))
			w.floors["smtp-outbound"] = 2
			w.parts = []Part{{"smtp-outbound", in("region", "a"), 1}}
			lose(w, "node-1")
			lose(w, "node-3")
			for _, wait := range []time.Duration{10 * time.Second, 5 * time.Minute, time.Hour} {
				w.pass(wait)
				target := w.step()
				for _, l := range target.StandIns {
					if l.Service == "smtp-outbound" && l.Node != "node-1" && l.Node != "node-3" {
						t.Fatalf("after %s %s sends mail: %s", wait, l.Node, reasons.Key(l.Reason))
					}
				}
				keys := 0
				for _, s := range target.Shortages {
					if s.Service == "smtp-outbound" && strings.Contains(reasons.Key(s.Reason), reasons.NodeOutsidePools) {
						keys++
					}
				}
				if keys != 2 {
					t.Errorf("after %s shortages are %v", wait, target.Shortages)
				}
			}
		})
	}
}

// A `where` can limit members to a region. A stand-in may be in another region, so that
// a lost region can be replaced. Only a service that requires the region prevents that.
func TestAStandInMayBeInAnotherRegion(t *testing.T) {
	top := func() *v1.Topology {
		return topologyOf(
			where(egress(count("relay", 1, "smtp-outbound")), "region", "a"), where(count("mailbox", 1, "imap"), "id", "node-3"))
	}
	w := outbound(t, top())
	w.kill("node-1")
	if got := standInsOf(w.place()); got != "node-3: smtp-outbound for relay" {
		t.Errorf("stand-ins are %q", got)
	}
	bound := top()
	bound.Services = []*v1.Service{{Name: "smtp-outbound", Requires: in("region", "a")}}
	w = outbound(t, bound)
	w.kill("node-1")
	if got := standInsOf(w.place()); got != "" {
		t.Errorf("mail leaves its region: stand-ins are %q", got)
	}
}

// One pool with the service has no conditions, so any node may stand in.
func TestAStandInHasToMatchOnePoolOnly(t *testing.T) {
	w := outbound(t, topologyOf(egress(count("relay", 1, "smtp-outbound")), where(count("any", 1, "smtp-outbound"), "region", "b"), count("mailbox", 2, "imap")))
	w.floors["smtp-outbound"] = 2
	w.kill("node-1")
	if got := standInsOf(w.place()); got != "node-2: smtp-outbound for relay" {
		t.Errorf("stand-ins are %q", got)
	}
}

// The new topology needs a label that an existing stand-in does not have.
func TestAStandInEndsWhereThePoolNoLongerTakesIt(t *testing.T) {
	w := outbound(t, topologyOf(count("relay", 1, "smtp-outbound"), count("mailbox", 3, "imap")))
	w.kill("node-1")
	if got := standInsOf(w.step()); got != "node-2: smtp-outbound for relay" {
		t.Fatalf("stand-ins are %q", got)
	}
	egress(w.top.Pools[0])
	if got := standInsOf(w.place()); got != "node-3: smtp-outbound for relay" {
		t.Errorf("stand-ins are %q", got)
	}
}
