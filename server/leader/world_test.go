package leader

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/proto/enum"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/topology"
	"roster/integration/rig/fixture"
)

// world is a cluster in virtual time. It has the loop, the real state machine, and
// hosts that store sets, start and drain services, report, and fail. Its checks use
// what the hosts really serve, and not the records.
type world struct {
	*fixture.Log
	t     *testing.T
	view  *Liveness
	hosts map[string]*host
	// faulted means that a host failed in this step, so fewer hosts may answer.
	faulted bool
	seen    int // the number of commands that are already checked
	// For these nodes, the leader learns one step late that a report is recorded.
	lagging []string
	// For this node, it never learns that.
	unconfirmed string
	// ahead is how far the log's time is ahead of this process's clock.
	ahead   atomic.Int64
	history []timedMove
	planner Planner
	// checkTarget ran last for this state, at this time.
	checkedState *fsm.State
	checkedAt    time.Time
}

type timedMove struct {
	at   time.Time
	move *v1.Move
}

const (
	step     = 100 * time.Millisecond
	longStep = time.Second // used while nothing happens except that time passes
	startsIn = 500 * time.Millisecond
	drainsIn = time.Second
)

// inWorld runs a test in virtual time, on the ten nodes of the examples.
func inWorld(t *testing.T, file string, f func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{Log: fixture.New(t), t: t, view: NewLiveness(2*time.Second, time.Now()), hosts: map[string]*host{}}
		nodes, err := topology.ParseNodes("nodes.yaml", topology.ExampleNodes())
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range nodes {
			claims := fixture.Claims("imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound")
			claims.Region, claims.Zone, claims.Labels = n.GetClaims().GetRegion(), n.GetClaims().GetZone(), n.GetClaims().GetLabels()
			w.RegisterAs(n.GetId(), fixture.Instance(n.GetId()), claims)
			w.hosts[n.GetId()] = &host{id: n.GetId(), services: map[string]*service{}, broken: map[string]bool{}}
		}
		w.Apply(file)
		w.run(30 * time.Second)
		w.quiet("the first placement is done", 10*time.Second)
		f(w)
	})
}

// inEachLead runs a test twice: with one leader, and with a new leader at each call of
// change.
func inEachLead(t *testing.T, file string, f func(w *world, change func())) {
	t.Helper()
	t.Run("one leader", func(t *testing.T) { inWorld(t, file, func(w *world) { f(w, func() {}) }) })
	t.Run("the leader changes in the middle", func(t *testing.T) {
		inWorld(t, file, func(w *world) { f(w, w.newLeader) })
	})
}

func example(t *testing.T, name string) string {
	t.Helper()
	src, ok := topology.Example(name)
	if !ok {
		t.Fatalf("there is no example %s", name)
	}
	return string(src)
}

// newLeader makes another member lead in the next run. That member has heard no agents
// yet.
func (w *world) newLeader() { w.view = NewLiveness(2*time.Second, time.Now()) }

// run lets a leader work for d.
func (w *world) run(d time.Duration) { w.runUntil(d, func() bool { return false }) }

// runUntil lets a leader work until done returns true, but at most for d. It returns
// how long that took, and whether done returned true.
func (w *world) runUntil(d time.Duration, done func() bool) (time.Duration, bool) {
	w.t.Helper()
	ctx, cancel := context.WithCancel(w.t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = New(Config{Machine: w.Machine, Proposer: w, Caller: "roster://test/member/m1", Now: w.now, Planner: &w.planner, afterPlacing: w.checkTarget}).Run(ctx, w.view)
	}()
	defer func() { cancel(); <-ended; w.record() }()
	began := time.Now()
	for end, pause := began.Add(d), step; time.Now().Before(end); time.Sleep(pause) {
		if time.Since(began) > time.Minute {
			pause = longStep
		}
		synctest.Wait()
		before := w.answering()
		w.live()
		w.checkFloors(before)
		synctest.Wait() // the leader reacts to the reports
		w.record()
		if done() {
			return time.Since(began), true
		}
	}
	return d, false
}

// checkTarget checks that a target which the loop has kept equals a new one.
func (w *world) checkTarget(l *Loop, now time.Time) {
	p := l.placed
	if p.state == w.checkedState && now.Sub(w.checkedAt) < 7*time.Second {
		return // a placement in each pass would take too long
	}
	w.checkedState, w.checkedAt = p.state, now
	fresh, err := placement.Place(planner.Cluster(p.state, p.view.Topology, now).Placement(p.view.Topology))
	text := func(t *placement.Target) string {
		return fmt.Sprint(t.Wanted(p.view.Topology), t.StandInServices(), t.Sizes, len(t.Shortages))
	}
	if err != nil || text(fresh) != text(p.target) {
		w.t.Errorf("the loop has kept the target\n%s\nA new one is\n%s, %v", text(p.target), text(fresh), err)
	}
}

func (w *world) now() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }

// jump sets the log's time ahead of this process's clock.
func (w *world) jump(d time.Duration) {
	w.ahead.Store(int64(d))
	w.Ahead(d)
}

// must does the same as runUntil, and fails the test if done never returns true.
func (w *world) must(what string, d time.Duration, done func() bool) {
	w.t.Helper()
	took, ok := w.runUntil(d, done)
	if !ok {
		w.t.Fatalf("not within %s: %s\n%s", d, what, w.story())
	}
	w.t.Logf("%s after %s", what, took)
}

// quiet lets a leader work, and fails the test if it moves anything.
func (w *world) quiet(why string, d time.Duration) {
	w.t.Helper()
	before := len(w.history)
	w.run(d)
	if moved := w.history[before:]; len(moved) > 0 {
		w.t.Fatalf("%s, and yet:\n%s\nstory:\n%s", why, formatMoves(moved), w.story())
	}
}

// live simulates one step of every host.
func (w *world) live() {
	for _, id := range slices.Sorted(maps.Keys(w.hosts)) {
		h := w.hosts[id]
		if h.dead {
			continue
		}
		n := w.Machine.State().Node(id)
		if !h.cut {
			w.view.Heard("m1", Seen{Node: id, Instance: n.GetInstance(), Heard: time.Now(), Unrecorded: id == w.unconfirmed})
			if h.generation < n.GetGeneration() {
				h.generation, h.held, h.stopsDaemons = n.GetGeneration(), n.GetAssignments(), n.GetSettings().GetDrain().GetStopDaemons()
			}
		}
		h.act()
		if reports := h.reports(); !h.cut && !fsm.Reported(n, h.generation, reports) {
			if slices.Contains(w.lagging, id) {
				w.view.Heard("m1", Seen{Node: id, Instance: n.GetInstance(), Heard: time.Now(), Unrecorded: true})
			}
			w.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
				Id: id, Instance: n.GetInstance(), ReportedGeneration: h.generation, Reports: reports, HostMembers: h.members, Daemons: h.daemons,
			}}})
		}
	}
}

// record adds the leader's new moves to the history.
func (w *world) record() {
	for _, c := range w.Commands()[w.seen:] {
		w.seen++
		for _, part := range c.GetMoveAssignments().GetNodes() {
			for _, m := range part.GetMoves() {
				w.history = append(w.history, timedMove{time.Now(), m})
			}
		}
	}
}

// kill turns hosts off, with everything on them.
func (w *world) kill(ids ...string) {
	for _, id := range ids {
		w.hosts[id].dead, w.hosts[id].services, w.faulted = true, map[string]*service{}, true
	}
}

// cut disconnects hosts from all members. The hosts still serve.
func (w *world) cut(ids ...string) {
	for _, id := range ids {
		w.hosts[id].cut = true
	}
}

// restore brings hosts back. Dead hosts start the services of their stored set.
func (w *world) restore(ids ...string) {
	for _, id := range ids {
		w.hosts[id].dead, w.hosts[id].cut = false, false
	}
}

func (w *world) all() []string { return slices.Sorted(maps.Keys(w.hosts)) }

// answering returns on how many hosts a client would find each service.
func (w *world) answering() map[string]int {
	found := map[string]int{}
	for _, h := range w.hosts {
		for name, s := range h.services {
			if s.state == v1.ServiceState_SERVICE_STATE_SERVING {
				found[name]++
			}
		}
	}
	return found
}

// checkFloors checks that no command lowers the number of answering hosts below a floor.
func (w *world) checkFloors(before map[string]int) {
	w.t.Helper()
	faulted := w.faulted
	w.faulted = false
	if faulted {
		return
	}
	after, floors := w.answering(), w.Machine.State().Floors()
	for name, n := range before {
		if left := after[name]; left < n && left < int(floors[name].GetFloor()) {
			w.t.Fatalf("a command took %s from %d answering to %d, its floor is %d\n%s", name, n, left, floors[name].GetFloor(), w.story())
		}
	}
}

// floorsMet reports whether the hosts that really answer are enough for every floor.
func (w *world) floorsMet() bool {
	found := w.answering()
	for name, f := range w.Machine.State().Floors() {
		if found[name] < int(f.GetFloor()) {
			return false
		}
	}
	return true
}

// standIns returns the stand-ins as node:service.
func (w *world) standIns() (standIns []string) {
	for _, n := range w.Machine.State().Nodes() {
		for _, a := range n.GetAssignments() {
			if a.GetStandIn() {
				standIns = append(standIns, n.GetId()+":"+a.GetService())
			}
		}
	}
	return standIns
}

// serving returns the nodes that should serve a service, sorted.
func (w *world) serving(name string) (ids []string) {
	for _, n := range w.Machine.State().Nodes() {
		for _, a := range n.GetAssignments() {
			if a.GetService() == name && a.GetWanted() == v1.Wanted_WANTED_SERVING {
				ids = append(ids, n.GetId())
			}
		}
	}
	return ids
}

// sets returns what each node should serve, as text that can be compared.
func (w *world) sets() string {
	var b strings.Builder
	for _, n := range w.Machine.State().Nodes() {
		for _, a := range n.GetAssignments() {
			fmt.Fprintf(&b, "%s %s %s %s stand-in=%t\n", n.GetId(), a.GetService(), a.GetPool(), a.GetWanted(), a.GetStandIn())
		}
	}
	return b.String()
}

// count returns how many moves of a kind there were since a point in the history.
func (w *world) count(since int, action v1.Action, match func(*v1.Move) bool) (n int) {
	for _, h := range w.history[since:] {
		if h.move.GetAction() == action && (match == nil || match(h.move)) {
			n++
		}
	}
	return n
}

func (w *world) state(id string) v1.NodeState { return w.Machine.State().Node(id).GetState() }

func formatMoves(moves []timedMove) string {
	var b strings.Builder
	for _, h := range moves {
		fmt.Fprintf(&b, "%s %s %s on %s for %q stand-in=%t %s: %s\n", h.at.Format(time.TimeOnly), enum.Word(h.move.GetAction()), h.move.GetService(),
			h.move.GetNode(), h.move.GetPool(), h.move.GetStandIn(), h.move.GetCause(), reasons.Text(h.move.GetReason()))
	}
	return b.String()
}

func (w *world) story() string {
	var b strings.Builder
	b.WriteString(formatMoves(w.history))
	for _, n := range w.Machine.State().Nodes() {
		fmt.Fprintf(&b, "%s %s\n", n.GetId(), n.GetState())
	}
	fmt.Fprintf(&b, "answering %v, floors %v, safe mode %v\n%s", w.answering(), w.Machine.State().Floors(), w.Machine.State().SafeMode(), w.sets())
	return b.String()
}
