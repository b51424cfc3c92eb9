package rollout

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/fsm/topology"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Plan runs Next on a simulated cluster until the rollout is done or stuck. In
// the simulation, started services become ready, drains end, and canary nodes
// stay healthy. Floors in force advance as in the state machine.
//
// If only a floor blocks the rollout, Plan assumes that the operator accepts
// breaking it, and lists it in BelowFloor. The operator sees the plan before
// applying it. If the rollout gets stuck, the shortages say why. The caller sets
// Basis and Needs.
func Plan(v View) *v1.Plan {
	v.Restraints.AllowBelowFloor = true
	plan, _ := Forward(v)
	return plan
}

// Forward does the same as Plan, and also returns the view at the end of the
// simulation. It breaks a floor only if the view's restraints allow that.
func Forward(v View) (*v1.Plan, View) {
	p := &v1.Plan{
		Revision: v.Revision, Summary: &v1.PlanSummary{}, KeepsFloors: true, LowestReady: map[string]uint32{},
	}
	if v.Target == nil {
		return p, v
	}
	sim := newSimulation(v)
	sim.updateLowest(p.LowestReady)
	for {
		sim.retarget()
		step := Next(sim.view)
		var wave *v1.Wave
		if len(step.Moves) > 0 {
			wave = sim.addWave(p, step)
			sim.updateLowest(p.LowestReady)
		}
		settled := sim.settle()
		sim.updateLowest(p.LowestReady)
		if wave != nil {
			sim.addSettledCounts(wave)
			continue
		}
		if settled || sim.endCanary() || sim.retarget() {
			continue
		}
		addTarget(p, sim.view.Target)
		if sim.elapsed > 0 {
			p.MaxDuration, p.ExpectedDuration = durationpb.New(sim.elapsed), durationpb.New(min(sim.expected, sim.elapsed))
		}
		if !step.Done {
			for _, reason := range step.Waiting {
				p.Shortages = append(p.Shortages, &v1.Shortage{Reason: reason})
			}
		}
		return p, sim.view
	}
}

// addTarget adds the slots, stand-ins and shortages that remain when the plan is
// done.
func addTarget(p *v1.Plan, target *placement.Target) {
	p.Slots = slice.Map(target.Slots, proto.CloneOf)
	p.StandIns = slice.Map(target.StandIns, proto.CloneOf)
	p.Shortages = slice.Map(target.Shortages, proto.CloneOf)
}

// addWave carries out a wave in the simulation and adds it to the plan, with the
// resulting ready counts. A plan that waits for approval does not list moves that an
// operator's drain causes, because they need no approval.
func (s *simulation) addWave(p *v1.Plan, step Step) *v1.Wave {
	listed := step.Moves
	if s.view.only != v1.Cause_CAUSE_UNSPECIFIED {
		listed = slices.DeleteFunc(slices.Clone(listed), func(m *v1.Move) bool { return step.drains[m] })
	}
	for _, m := range listed {
		switch m.GetAction() {
		case v1.Action_ACTION_START:
			p.Summary.Starts++
		case v1.Action_ACTION_STOP:
			p.Summary.Stops++
		}
		s.addSteps(m)
	}
	before, floors := s.ready, s.view.Floors
	wave := waveOf(listed)
	wave.Restarts = s.daemonRestarts(wave.GetMoves())
	s.commit(step.Moves)
	for _, key := range s.counted(before) {
		least, n := floors[key].GetFloor(), s.ready[key]
		count := &v1.ReadyCount{Service: key, Committed: n, Floor: least}
		if f := s.view.Floors[key]; f != nil {
			count.Service, count.Part = f.GetService(), floor.PartName(f.GetWhere())
		}
		wave.Ready = append(wave.Ready, count)
		if n < min(least, before[key]) {
			p.KeepsFloors = false
			p.BelowFloor = append(p.BelowFloor, &v1.BelowFloor{
				Wave: uint32(len(p.Waves) + 1), Service: count.Service, Part: count.Part, Ready: n, Floor: least, Reason: step.why,
			})
		}
	}
	if len(listed) > 0 {
		p.Waves = append(p.Waves, wave)
	}
	return wave
}

// addSettledCounts adds the number of ready nodes after the wave has finished.
func (s *simulation) addSettledCounts(w *v1.Wave) {
	for _, count := range w.Ready {
		count.Settled = s.ready[floor.Key(count.Service, count.Part)]
	}
}

// counted lists the keys that a wave reports: all floors, and all services that
// are ready somewhere before or after the wave.
func (s *simulation) counted(before map[string]uint32) []string {
	keys := slices.Collect(maps.Keys(s.view.Floors))
	keys = slices.AppendSeq(keys, maps.Keys(before))
	keys = slices.AppendSeq(keys, maps.Keys(s.ready))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// updateLowest updates the lowest number of ready nodes so far, by service.
func (s *simulation) updateLowest(lowest map[string]uint32) {
	keep := func(service string) {
		n, known := lowest[service]
		if !known {
			n = s.ready[service]
		}
		lowest[service] = min(n, s.ready[service])
	}
	for service := range lowest {
		keep(service)
	}
	for _, service := range topology.Placed(s.view.Topology) {
		keep(service)
	}
	for key := range s.ready {
		if len(s.view.Floors[key].GetWhere()) == 0 {
			keep(key)
		}
	}
}

// waveOf separates moves that affect a service from pool changes, which affect
// only its record.
func waveOf(moves []*v1.Move) *v1.Wave {
	w := &v1.Wave{}
	for _, m := range moves {
		if m.GetAction() == v1.Action_ACTION_CHANGE_POOL {
			w.PoolChanges = append(w.PoolChanges, m)
			continue
		}
		w.Moves = append(w.Moves, m)
	}
	return w
}

// WaveMoves returns all moves of a wave, pool changes first.
func WaveMoves(w *v1.Wave) []*v1.Move { return slices.Concat(w.GetPoolChanges(), w.GetMoves()) }

// PlanMoves returns all moves of a plan, wave by wave.
func PlanMoves(p *v1.Plan) []*v1.Move { return slices.Concat(slice.Map(p.GetWaves(), WaveMoves)...) }
