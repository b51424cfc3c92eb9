package judge

import "testing"

// moving returns an observation in which the queue of n1 moves to n2. change may modify both hosts.
func moving(m Move, change func(source, target *Instance)) func(*Observation) {
	m.Service, m.To = "smtp", "n2"
	source, target := Instance{Wants: Draining}, Instance{Wants: Serving, State: Works}
	if change != nil {
		change(&source, &target)
	}
	return func(l *Observation) {
		l.Hosts = map[string]Host{"n1": {Move: m, Services: map[string]Instance{"smtp": source}}, "n2": {Services: map[string]Instance{"smtp": target}}}
	}
}

func TestAMoveFailsOnlyIfSomethingGetsInItsWay(t *testing.T) {
	runs, failed := Move{ID: 1, Running: true}, Move{ID: 1, Failure: "no answer"}
	began := func() *builder { return newBuilder().looks(20, 22, 0, moving(runs, nil)) }
	began().look(23, 0, moving(Move{ID: 1}, nil)).breaks(t)
	began().look(23, 0, moving(failed, nil)).breaks(t, "progress/move-fails")
	// A move may fail long after the cause has gone.
	fault := func() *builder { return began().at(23, Fact{Kind: Disturbed}).looks(23, 60, 0, moving(runs, nil)) }
	fault().look(61, 0, moving(failed, nil)).breaks(t)
	for what, obstacle := range map[string]func(source, target *Instance){
		"the source serves again": func(source, _ *Instance) { source.Wants = Serving },
		"the target drains":       func(_, target *Instance) { target.Wants = Draining },
		"the target is closed":    func(_, target *Instance) { target.State = Closed },
	} {
		t.Run(what, func(t *testing.T) {
			began().look(23, 0, moving(runs, obstacle)).looks(24, 30, 0, moving(runs, nil)).look(31, 0, moving(failed, nil)).breaks(t)
		})
	}
	// The next move has no such excuse.
	runs.ID, failed.ID = 2, 2
	newBuilder().at(10, Fact{Kind: Disturbed}).looks(11, 40, 0, moving(Move{ID: 1, Running: true}, nil)).
		look(41, 0, moving(runs, nil)).look(42, 0, moving(failed, nil)).breaks(t, "progress/move-fails")
}

func TestAMoveEnds(t *testing.T) {
	ends := func(m Move) *builder {
		return newBuilder().ends(moving(m, nil), Status{Settled: true})
	}
	ends(Move{ID: 1}).breaks(t)
	ends(Move{ID: 1, Running: true}).breaks(t, "progress/never-settles/queue-move")
}

func TestAMoveLeavesOneCopyOfEachMessage(t *testing.T) {
	accepted := func() *builder { return newBuilder().at(1, Fact{Kind: Accepted, Node: "n1", Message: 1}) }
	delivered := Fact{Kind: Delivered, Message: 1}
	accepted().at(2, delivered).breaks(t)
	accepted().at(2, delivered).at(3, delivered).breaks(t, "mail/doubled")
	accepted().at(2, Fact{Kind: Excused, Message: 1}).at(3, delivered).at(4, delivered).breaks(t)
	for _, how := range []string{"move-called-done", "on-hold"} {
		accepted().at(2, Fact{Kind: Stranded, Message: 1, What: how}).at(3, delivered).breaks(t, "mail/left-behind/"+how)
	}
}

func TestMailIsKeptOnlyWhileTheOrderCoversItsHost(t *testing.T) {
	keeps := func(l *Observation) {
		h := l.Hosts["n1"]
		h.KeepsMail = true
		l.Hosts["n1"] = h
	}
	ordered := func() *builder {
		return newBuilder().at(1, Fact{Kind: Accepted, Node: "n1", Message: 1}).look(20, 0, keeps)
	}
	left := func(node, how string) Fact { return Fact{Kind: Stranded, Node: node, Message: 1, What: how} }
	ordered().at(21, left("n1", "host-granted")).breaks(t)
	ordered().at(21, left("n2", "host-granted")).breaks(t, "mail/left-behind/host-granted")
	ordered().at(21, left("n1", "host-called-empty")).breaks(t, "mail/left-behind/host-called-empty")
	ordered().look(22, 0, func(*Observation) {}).at(30, left("n1", "daemon-stopped")).breaks(t, "mail/left-behind/daemon-stopped")
}

func TestAMaintenanceTakesOneHostWithLocalDisksAtATime(t *testing.T) {
	away := func(local bool, nodes ...string) *builder {
		b := newBuilder().look(20, 0, func(l *Observation) { l.Maintenance.Away = nodes })
		b.h.LocalDisks = local
		return b
	}
	away(true, "n1").breaks(t)
	away(true, "n1", "n2").breaks(t, "work/two-outages")
	away(false, "n1", "n2").breaks(t)
}
