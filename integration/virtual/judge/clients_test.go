package judge

import (
	"fmt"
	"maps"
	"testing"
	"time"
)

// nodes returns a change of an observation. The nodes n1, n2 … have the states, and a client of
// DNS gets those of targets.
func nodes(states []State, targets ...string) func(*Observation) {
	return func(l *Observation) {
		l.Hosts = map[string]Host{}
		for i, state := range states {
			l.Hosts[fmt.Sprint("n", i+1)] = serving(state)
		}
		l.Attempts = []Attempt{{Service: "imap", Store: "a", Path: DNS, Targets: targets}}
	}
}

func both(first func(*Observation), others ...func(*Observation)) func(*Observation) {
	return func(l *Observation) {
		first(l)
		for _, change := range others {
			change(l)
		}
	}
}

func imap(id string, edit func(*Instance)) func(*Observation) {
	return host(id, func(h *Host) {
		i := h.Services["imap"]
		edit(&i)
		h.Services["imap"] = i
	})
}

func host(id string, edit func(*Host)) func(*Observation) {
	return func(l *Observation) {
		h := l.Hosts[id]
		edit(&h)
		l.Hosts[id] = h
	}
}

func (b *builder) says(second int, s Status) *builder {
	s.Asked = time.Unix(int64(second), 0)
	return b.at(float64(second), Fact{Kind: Said, Status: &s})
}

func TestOnlyAFaultMayRaiseTheShareOfClientsThatFail(t *testing.T) {
	rises := func() *builder {
		return newBuilder().looks(1, 30, 0, nodes([]State{Works, Works}, "n1", "n2")).look(31, 0, nodes([]State{Works, Closed}, "n1", "n2"))
	}
	rises().breaks(t, "clients/closed/dns")
	rises().at(29, Fact{Kind: Disturbed}).breaks(t)
	rises().at(29, Fact{Kind: Disturbed, Node: "n2"}).breaks(t)
	rises().at(29, Fact{Kind: Disturbed, Node: "n1"}).breaks(t, "clients/closed/dns")
	newBuilder().looks(1, 30, 0, nodes([]State{Works, Works}, "n1", "n2")).look(31, 0, nodes([]State{Works, Closed}, "n1")).breaks(t)
	newBuilder().looks(1, 30, 0, nodes([]State{Works}, "n1")).look(31, 0, nodes([]State{Works})).breaks(t, "clients/left-out/dns")
}

func TestWithoutADrainDelayClientsMayFailAsADrainBegins(t *testing.T) {
	// n2 works, but counts for no floor.
	drains := func(delay time.Duration, second float64) *builder {
		b := newBuilder().set(0, "n2", 1, map[string]Want{"imap": Serving}).set(second, "n2", 2, map[string]Want{"imap": Draining})
		b.at(0, applied(1, func(t *Topology) { t.DrainDelay = delay })).serve("n1")
		return b.looks(1, 30, 0, nodes([]State{Works, Works}, "n1", "n2")).look(31, 0, nodes([]State{Works, Closed}, "n1", "n2"))
	}
	drains(0, 30.5).breaks(t)
	drains(0, 20).breaks(t, "clients/closed/dns")
	drains(5*time.Second, 30.5).breaks(t, "clients/closed/dns")
}

func TestOnlyTheDrainOfARemovedServiceMayLeaveNoNode(t *testing.T) {
	with, without := applied(2), applied(0, func(t *Topology) { clear(t.Floors) })
	drains := func() *builder {
		return newBuilder().at(0, with).serve("n1").set(30.5, "n1", 2, map[string]Want{"imap": Draining}).
			looks(1, 30, 0, nodes([]State{Works}, "n1")).look(31, 0, nodes([]State{Works}))
	}
	drains().at(30.5, without).breaks(t)
	drains().at(30.5, without).at(30.5, with).breaks(t)
	drains().at(30.4, without).at(30.4, with).breaks(t, "clients/left-out/dns")
	drains().at(30.5, with).breaks(t, "clients/left-out/dns")
}

func TestAnOutageOfAServiceWithoutAStoreEndsIfAnotherNodeIsTaken(t *testing.T) {
	// The hosts have a store, and the service has none, as with SMTP.
	cutOff := func(state State, targets ...string) func(*Observation) {
		return both(both(nodes([]State{state, Works}, targets...), host("n1", func(h *Host) { h.Heard = false })),
			func(l *Observation) { l.Attempts[0].Store = "" })
	}
	drained := func() *builder {
		drain := Fact{Kind: Set, Node: "n1", Version: Version{1, 2}, Wants: map[string]Want{"imap": Draining}, Outage: true}
		return newBuilder().serve("n1", "n2").at(10, drain).at(10, Fact{Kind: Held, Node: "n1", Version: drain.Version}).
			looks(11, 60, 0, cutOff(Works, "n1")).look(61, 0, cutOff(Closed))
	}
	drained().breaks(t)
	drained().set(20, "n2", 2, nothing).breaks(t, "clients/left-out/dns")
}

func TestOnlyDoubtFailsOpen(t *testing.T) {
	all := []string{"n1", "n2", "n3"}
	for name, c := range map[string]struct {
		look func(*Observation)
		want []string
	}{
		"most are sick":        {nodes([]State{Works, Sick, Sick}, all...), nil},
		"one is sick":          {nodes([]State{Works, Works, Sick}, all...), []string{"clients/sick/dns"}},
		"in safe mode":         {both(nodes([]State{Works, Works, Sick}, all...), func(l *Observation) { l.SafeMode = true }), []string{"clients/sick/dns", "safe-mode/begins/too-few"}},
		"one is dead":          {nodes([]State{Works, Works, Dead}, all...), []string{"clients/dead/dns"}},
		"most are dead":        {nodes([]State{Works, Dead, Dead}, all...), []string{"clients/dead/dns"}},
		"all are dead":         {nodes([]State{Dead, Dead, Dead}, all...), nil},
		"its agent is cut off": {both(nodes([]State{Works, Works, Dead}, all...), host("n3", func(h *Host) { h.Heard = false })), []string{"clients/dead/dns"}},
		"it has no power":      {both(nodes([]State{Works, Works, Silent}, all...), host("n3", func(h *Host) { h.Heard = false })), []string{"clients/silent/dns"}},
		"it never passed":      {both(nodes([]State{Works, Works, Sick}, all...), imap("n3", func(i *Instance) { i.NeverPassed = true })), []string{"clients/never-passed"}},
		"it has another store": {both(nodes([]State{Works, Works, Works}, all...), host("n3", func(h *Host) { h.Store = "b" })), []string{"clients/other-store"}},
	} {
		t.Run(name, func(t *testing.T) { newBuilder().looks(1, 20, 0, c.look).breaks(t, c.want...) })
	}
}

func TestStatusIsNotFineWhileClientsFail(t *testing.T) {
	fine := func(seconds int, look func(*Observation)) *builder {
		b := newBuilder().looks(1, 60, 0, look).says(seconds+1, Status{})
		for second := range seconds {
			b.says(second, Status{Fine: "planned-work"})
		}
		return b
	}
	fine(8, nodes([]State{Closed})).breaks(t)
	fine(15, nodes([]State{Closed})).breaks(t, "status/no-node")
	hangs := both(nodes([]State{Sick}, "n1"), imap("n1", func(i *Instance) { i.StoreHangs = true }))
	fine(30, hangs).breaks(t)
	fine(40, hangs).breaks(t, "status/sick/dns")
	overloaded := both(nodes([]State{Works}, "n1"), func(l *Observation) { l.Pools = []Pool{{Services: []string{"imap"}, Needed: 3}} })
	fine(25, overloaded).breaks(t)
	fine(40, overloaded).breaks(t, "status/overload")
	fine(40, both(overloaded, host("n1", func(h *Host) { h.Heard = false }))).breaks(t)
}

func TestAnExcuseCountsItsSecondsUntilItsLimit(t *testing.T) {
	_, tally := Verdict(newBuilder().looks(1, 60, 0, nodes([]State{Works, Dead, Dead}, "n1", "n2", "n3")).h)
	if want := map[Excuse]int{Notice: 11}; !maps.Equal(tally.Excused, want) {
		t.Errorf("excused %v, want %v", tally.Excused, want)
	}
}

func TestASickNodeWithoutMembersHasTheLowestWeight(t *testing.T) {
	with := func(weight int) *builder {
		return newBuilder().looks(1, 30, 0, both(nodes([]State{Works, Sick}, "n1", "n2"), host("n2", func(h *Host) { h.Heard = false }), func(l *Observation) {
			l.Attempts[0].Path, l.Attempts[0].Weights = Agent, map[string]int{"n1": 100, "n2": weight}
		}))
	}
	with(1).breaks(t)
	with(100).breaks(t, "clients/unheard-and-sick/full-weight")
}

func TestNoMessageIsLostOrDoubled(t *testing.T) {
	mail := func(kinds ...Kind) *builder {
		b := newBuilder().at(1, Fact{Kind: Accepted, Message: 1})
		for i, kind := range kinds {
			b.at(float64(2+i), Fact{Kind: kind, Message: 1, What: "host-granted"})
		}
		return b.ends(nil, Status{Settled: true})
	}
	mail(Delivered).breaks(t)
	mail().breaks(t, "mail/lost")
	mail(Excused).breaks(t, "mail/lost")
	mail().at(2, Fact{Kind: Excused, Excuse: Forced, Message: 1}).breaks(t)
	mail(Delivered, Excused, Delivered, Delivered).breaks(t, "mail/doubled")
	mail(Delivered, Delivered).breaks(t, "mail/doubled")
	mail(Delivered, Excused, Delivered).breaks(t)
	mail(Stranded, Delivered).breaks(t, "mail/left-behind/host-granted")
}

func TestANodeGetsNoClientsWhileACommandRunsThere(t *testing.T) {
	works := host("n1", func(h *Host) { h.Work = true })
	newBuilder().look(1, 0, both(nodes([]State{Closed, Works}, "n2"), works)).breaks(t)
	newBuilder().look(1, 0, both(nodes([]State{Works, Works}, "n2"), works)).breaks(t, "work/clients-during-work")
}

func TestAStartThatWaitsNeedsItsApproval(t *testing.T) {
	serving := map[string]Want{"imap": Serving}
	waits := func() *builder {
		return newBuilder().set(0, "n2", 1, serving).look(1, 3, nil).says(10, Status{RolloutDone: true, Waiting: []Start{{"n1", "imap"}}}).set(20, "n1", 2, serving)
	}
	waits().breaks(t, "consent/start-without-approval")
	waits().at(19, Fact{Kind: Ordered, Order: Change}).breaks(t)
	waits().at(19, Fact{Kind: Ordered, Order: OnNode, Node: "n2"}).breaks(t)
	waits().at(19, Fact{Kind: Ordered, Order: OnNode, Node: "n3"}).breaks(t, "consent/start-without-approval")

	approval := func(node string) Fact { return Fact{Kind: Ordered, Order: Other, Starts: []Start{{node, "imap"}}} }
	waits().at(2, approval("n1")).breaks(t)
	waits().at(2, approval("n3")).breaks(t, "consent/start-without-approval")
	waits().at(2, approval("n1")).at(3, approval("n3")).breaks(t, "consent/start-without-approval")
	waits().at(2, approval("n1")).set(21, "n1", 3, nil).set(22, "n1", 4, serving).breaks(t, "consent/drain-without-approval", "consent/start-without-approval")
}

func TestMovesDoNotRepeatInALoop(t *testing.T) {
	returns := func(times uint64, apart float64) *builder {
		b := newBuilder().look(0, 0, nil)
		for i := range times {
			at := 1 + float64(i)*apart
			b.set(at, "n1", 2*i+1, map[string]Want{"imap": Draining}).set(at+1, "n1", 2*i+2, map[string]Want{"imap": Serving})
		}
		return b
	}
	returns(maxReturns, 2).breaks(t)
	returns(maxReturns, 2).set(20, "n1", 20, nil).at(21, Fact{Kind: Set, Node: "n1", Version: Version{2, 1}, Wants: map[string]Want{"imap": Serving}}).breaks(t)
	returns(maxReturns+1, 2).at(0, applied(1)).at(3, applied(1)).breaks(t)
	returns(maxReturns+1, 20).breaks(t)
	returns(maxReturns+1, 2).breaks(t, "progress/moves-in-a-loop")
}

func TestAMaintenanceFailsOnlyAfterAFault(t *testing.T) {
	failed := func(faults bool) *builder {
		return newBuilder().look(1, 0, func(l *Observation) { l.Maintenance, l.Faults = Maintenance{ID: 1, Active: true}, faults }).
			look(2, 0, func(l *Observation) { l.Maintenance = Maintenance{ID: 1, Active: true, Failure: "BAKE_FAILED"} })
	}
	failed(true).breaks(t)
	failed(false).breaks(t, "progress/maintenance-fails/BAKE_FAILED")
}

func (b *builder) ends(look func(*Observation), s Status) *builder {
	return b.look(99, 0, look).says(99, s).at(99, Fact{Kind: Ended})
}

func TestInTheEndTheClusterIsAsItsTopologySays(t *testing.T) {
	ends := func(floor, size int, states []State, short ...string) *builder {
		pool := func(l *Observation) { l.Pools = []Pool{{Services: []string{"imap"}, Size: size}} }
		return newBuilder().at(0, applied(floor)).ends(both(nodes(states, "n1"), pool), Status{Settled: true, Short: short})
	}
	one, two := []State{Works}, []State{Works, Works}
	newBuilder().ends(nil, Status{}).breaks(t, "progress/never-settles/status")
	ends(1, 1, one).breaks(t)
	ends(2, 1, one).breaks(t, "progress/never-settles/floor")
	ends(1, 2, one).breaks(t, "progress/never-settles/pool")
	ends(1, 2, one, "").breaks(t)
	ends(2, 1, two, "").breaks(t)
	ends(2, 1, two).breaks(t, "progress/never-settles/pool")
	ends(1, 1, two, "").breaks(t, "progress/never-settles/pool")
	ends(1, 1, []State{Closed}, "another-pool").breaks(t, "progress/never-settles/clients-fail")
}

func TestAPoolFollowsItsRealLoad(t *testing.T) {
	sizes := func(needed, before, after int, changes ...func(*Observation)) *builder {
		pool := func(size int) func(*Observation) {
			return func(l *Observation) {
				nodes([]State{Works, Works, Works, Works}, "n1")(l)
				l.Pools = []Pool{{Services: []string{"imap"}, Size: size, Max: 5, Needed: needed}}
				for _, change := range changes {
					change(l)
				}
			}
		}
		return newBuilder().looks(1, 30, 0, pool(before)).look(31, 0, pool(after))
	}
	sizes(5, 2, 5).breaks(t)
	sizes(2, 2, 5).breaks(t, "load/grows-to-max")
	sizes(2, 4, 2).breaks(t)
	sizes(4, 4, 2).breaks(t, "load/busy-pool-shrinks")
	wrong := func(h *Host) { h.Claim = "figure" }
	sizes(2, 2, 5, host("n1", wrong)).breaks(t, "load/grows-to-max")
	sizes(2, 2, 5, host("n1", wrong), host("n2", wrong)).breaks(t)
	removed := host("n4", func(h *Host) { h.Removed = true })
	sizes(4, 4, 3, removed).breaks(t)
	sizes(4, 4, 2, removed).breaks(t, "load/busy-pool-shrinks")
	spare := func(l *Observation) { l.Hosts["spare"] = Host{Joined: true} }
	sizes(4, 4, 3, spare, removed).breaks(t)
	sizes(4, 4, 3, spare).breaks(t, "load/busy-pool-shrinks")
}

func TestARestoredPoolMustCountEachNodeThatHasReported(t *testing.T) {
	look := func(epoch uint64, size int, unconfirmed bool) func(*Observation) {
		return both(both(nodes([]State{Works, Works, Works}, "n1"), host("n3", func(h *Host) { h.Unconfirmed = unconfirmed })), func(l *Observation) {
			l.Epoch, l.Pools = epoch, []Pool{{Services: []string{"imap"}, Size: size, Max: 5, Needed: 3}}
		})
	}
	restored := func() *builder {
		return newBuilder().looks(1, 30, 0, look(1, 3, false)).looks(31, 35, 0, look(2, 2, true))
	}
	restored().look(36, 0, look(2, 3, false)).breaks(t)
	restored().look(36, 0, look(2, 2, false)).breaks(t, "load/busy-pool-shrinks/restore")
}

func TestARestoredPoolGrowsOnlyForNodesThatAreNotDrained(t *testing.T) {
	grows := func(drain Drainer) *builder {
		look := func(size int, unconfirmed bool) func(*Observation) {
			return both(nodes([]State{Works, Works, Works}, "n1"), func(l *Observation) {
				host("n3", func(h *Host) { h.Joined, h.Heard, h.Unconfirmed, h.Drain = true, false, unconfirmed, drain })(l)
				l.Pools = []Pool{{Services: []string{"imap"}, Size: size, Max: 3, Needed: 1}}
			})
		}
		return newBuilder().look(1, 0, look(1, true)).look(2, 0, look(3, false))
	}
	grows("").breaks(t)
	grows(ByOperator).breaks(t, "load/grows-to-max")
}

func TestAllPathsMustNameTheSameNodes(t *testing.T) {
	listed := func(targets ...string) func(*Observation) {
		return both(nodes([]State{Works, Works}, "n1", "n2"), func(l *Observation) {
			l.Attempts = append(l.Attempts, Attempt{Service: "imap", Store: "a", Path: List, Targets: targets})
		})
	}
	newBuilder().looks(1, 60, 0, listed("n1", "n2")).breaks(t)
	newBuilder().looks(1, 60, 0, listed("n1")).breaks(t, "clients/paths-differ/dns")
	newBuilder().looks(1, 50, 0, listed("n1", "n2")).looks(51, 55, 0, listed("n1")).breaks(t)
	newBuilder().looks(1, 60, 0, both(listed("n1"), host("n2", func(h *Host) { h.Heard = false }))).breaks(t)
}

func TestTheLastValidCertificateKeepsItsClientsWhileItsAgentRestarts(t *testing.T) {
	look := func(heard bool, wants Want, target string) func(*Observation) {
		return both(nodes([]State{Works, Works}, target), func(l *Observation) {
			l.Attempts[0].Path = Agent
			l.Hosts["n1"].Services["imap"] = Instance{State: Works, Wants: Serving, Expired: true}
			host("n2", func(h *Host) { h.Heard, h.Services["imap"] = heard, Instance{State: Works, Wants: wants} })(l)
		})
	}
	valid := func() *builder { return newBuilder().looks(1, 30, 0, look(true, Serving, "n2")) }
	const lost = "clients/last-valid-certificate"
	valid().look(31, 0, look(false, Serving, "n2")).breaks(t)
	valid().look(31, 0, look(false, Serving, "n1")).breaks(t, lost)
	valid().look(31, 0, look(false, Draining, "n2")).breaks(t, lost)
	valid().look(31, 0, look(true, Draining, "n2")).breaks(t, lost)
}

func TestAHeaderExcusesAnEmptyPathOnlyIfNoOtherNodeWorks(t *testing.T) {
	beside := func(n2 State) *builder {
		return newBuilder().looks(1, 30, 0, both(nodes([]State{Works, n2}), host("n1", func(h *Host) { h.Claim = "proxy" })))
	}
	beside(Closed).breaks(t)
	beside(Works).breaks(t, "clients/left-out/dns")
}

func TestAnAcceptedOutageMayReachAPathAfterItsAbort(t *testing.T) {
	aborted := func(second float64, accepted bool) *builder {
		drain := Fact{Kind: Set, Node: "n1", Version: Version{1, 2}, Wants: map[string]Want{"imap": Draining}, Outage: accepted}
		return newBuilder().at(0, applied(2)).serve("n1").at(second, drain).set(second+0.4, "n1", 3, map[string]Want{"imap": Serving}).
			looks(1, 30, 0, nodes([]State{Works}, "n1")).look(31, 0, nodes([]State{Works}))
	}
	aborted(30.1, true).breaks(t)
	aborted(30.1, false).breaks(t, "clients/left-out/dns")
	aborted(25, true).breaks(t, "clients/left-out/dns")
}

// A balancer asks once a second, so it can learn of a crash when the daemon already runs again.
func TestAPathMayLoseItsLastNodeOnlyIfThatHasFailed(t *testing.T) {
	fit := imap("n1", func(i *Instance) { i.Fit = true })
	after := func(state State) *builder {
		return newBuilder().looks(1, 30, 0, both(nodes([]State{Works}, "n1"), fit)).at(30.5, Fact{Kind: Disturbed}).
			look(31, 0, both(nodes([]State{state}, "n1"), fit)).look(32, 0, both(nodes([]State{Works}), fit))
	}
	after(Dead).breaks(t)
	after(Works).breaks(t, "clients/whole-service-closed/dns")
	after(Closed).breaks(t, "clients/whole-service-closed/dns")
}
