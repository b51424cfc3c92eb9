package whatif

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// maxReturnRounds limits the rounds after lost nodes return. Each round waits until the
// returned nodes are stable; see health.StableAfterReturn.
const maxReturnRounds = 16

// Simulate shows, move by move, what follows from a loss. fail names what is
// lost: `node-3`, `node:node-3`, `zone:a1`, `region:b`, `member:m2`. If
// withReturn is true, it also shows what follows when everything comes back. The
// error wraps one of ErrUnknownNode, ErrUnknownZone, ErrUnknownRegion,
// ErrUnknownMember, ErrUnknownKind.
func (c *Cluster) Simulate(fail []string, withReturn bool) (*v1.SimulateResponse, error) {
	s, err := c.resolve(fail)
	if err != nil {
		return nil, fmt.Errorf("simulate: %w", err)
	}
	run := &simulation{begin: c, subject: s, policy: c.Topology.GetPolicy(), keys: c.floorKeys(), reliable: c.reliable(), answer: &v1.SimulateResponse{}}
	left, quorum := votersOf(c.Members).without(s.members)
	run.answer.Loss = &v1.Loss{Kind: s.kind, Lost: s.names(), Alike: 1, Quorum: quorum}
	run.lose()
	if quorum {
		err = run.fail()
	} else {
		run.addStagesWithoutQuorum(votersOf(c.Members).quorumLostReason(left))
	}
	if err == nil {
		run.conclude()
		if withReturn {
			err = run.comeBack()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("simulate: %w", err)
	}
	return run.answer, nil
}

// simulation follows one loss over time.
type simulation struct {
	begin    *Cluster
	hit      *Cluster // begin without the servers that lost nodes share with others
	now      *Cluster
	subject  lossSet
	policy   *v1.Policy
	keys     []string
	reliable reliable
	before   []uint32
	served   map[health.Group]int // before the loss
	ready    []uint32             // right after the loss
	answer   *v1.SimulateResponse
}

// lose adds the first stage: the nodes are silent, but not marked down yet.
func (s *simulation) lose() {
	s.hit = s.begin.withoutServers(lostServers(floor.FindShared(s.begin.Nodes), s.subject.nodes), s.subject.nodes)
	gone := *s.hit
	gone.Nodes = without(gone.Nodes, s.subject.nodes)
	s.before, s.served = s.reliable.counts(s.begin.Nodes), s.reliable.served(s.begin.Nodes)
	s.reliable.lostStores = s.begin.sharedStores().lostWith(s.subject.places...)
	s.ready = s.reliable.counts(gone.Nodes)
	var waiting []*v1.Reason
	if names := slices.SortedFunc(maps.Keys(s.subject.nodes), placement.Compare); len(names) > 0 {
		waiting = append(waiting, reasons.New(reasons.NodesSilent, "nodes", reasons.List(names), "duration", reasons.Duration(s.policy.GetDownAfter().AsDuration())))
	}
	s.now = &gone
	s.stage(reasons.StageAtOnce, s.now, actions{waiting: waiting})
}

// fail adds the stages in which Roster reacts to the loss.
func (s *simulation) fail() error {
	s.now = s.hit.later(s.policy.GetDownAfter().AsDuration()).withNodesDown(s.subject.nodes)
	s.answer.SafeMode = s.now.Restraints.SafeMode.GetReason()
	if err := s.act(reasons.StageAfterDown); err != nil {
		return err
	}
	s.now = s.now.later(s.policy.GetReplaceAfter().AsDuration()).withSafeModeUpdated()
	return s.act(reasons.StageAfterReplace)
}

// addStagesWithoutQuorum adds the stages of a loss without a quorum: no service moves.
func (s *simulation) addStagesWithoutQuorum(why *v1.Reason) {
	nothing := actions{waiting: []*v1.Reason{why}}
	s.now = s.now.later(s.policy.GetDownAfter().AsDuration())
	s.stage(reasons.StageAfterDown, s.now, nothing)
	s.now = s.now.later(s.policy.GetReplaceAfter().AsDuration())
	s.stage(reasons.StageAfterReplace, s.now, nothing)
}

// conclude adds the summary to the answer: the ready counts right after the loss and after
// the failover, and the unavailable mailboxes and messages.
func (s *simulation) conclude() {
	recovered := s.reliable.counts(s.now.Nodes)
	s.answer.Loss.Services = s.begin.serviceLosses(s.keys, s.before, s.ready, recovered)
	lost := slices.DeleteFunc(slices.Clone(s.begin.Nodes), func(n *v1.Node) bool { return !s.subject.nodes[n.GetId()] })
	stranded := s.begin.stranded(lost, slices.Collect(maps.Keys(s.subject.members))...)
	unserved := unreachable(s.reliable.unserved(s.served, s.now.Nodes))
	s.answer.Loss.Unreachable = slices.Concat(s.reliable.lostStores.lossReasons(), unserved, stranded, undelivered(lost))
}

// comeBack adds the stage in which the lost nodes return and become stable.
func (s *simulation) comeBack() error {
	at := *s.now
	s.reliable.lostStores = nil
	if !s.answer.GetLoss().GetQuorum() {
		// Without a quorum, no node was marked down.
		at.Nodes = s.begin.Nodes
	}
	s.now = at.withNodesUp(s.subject.nodes)
	done, when := actions{}, s.now.Now
	for range maxReturnRounds {
		after, did, err := s.now.act()
		if err != nil {
			return err
		}
		done.waves, done.waiting = append(done.waves, did.waves...), did.waiting
		s.now = after
		if len(did.waves) > 0 {
			when = after.Now
		}
		wait := after.timeUntilSettled(s.subject.nodes)
		if wait <= 0 && len(did.waves) == 0 {
			break
		}
		s.now = after.later(max(wait, s.policy.GetReturnAfter().AsDuration(), time.Second))
	}
	settled := *s.now
	settled.Now = when // nothing changed after this time
	s.stage(reasons.StageAfterReturn, &settled, done)
	return nil
}

// timeUntilSettled returns how long it takes until all returned nodes are stable.
func (c *Cluster) timeUntilSettled(back map[string]bool) time.Duration {
	wait := time.Duration(0)
	for _, n := range c.Nodes {
		if back[n.GetId()] && !health.StableAfterReturn(n, c.Topology.GetPolicy(), c.Now) {
			wait = max(wait, health.SettledAt(n, c.Topology.GetPolicy()).Sub(c.Now))
		}
	}
	return wait
}

func (s *simulation) act(title string) error {
	after, done, err := s.now.act()
	if err != nil {
		return err
	}
	s.now = after
	s.stage(title, after, done)
	return nil
}

func (s *simulation) stage(title string, at *Cluster, done actions) {
	stage := &v1.Stage{Title: reasons.New(title), Elapsed: durationpb.New(at.Now.Sub(s.begin.Now)), Waves: done.waves, Waiting: done.waiting}
	if done.longest > 0 {
		stage.MaxDuration = durationpb.New(done.longest)
	}
	ready := s.reliable.counts(at.Nodes)
	stage.Services = s.begin.serviceLosses(s.keys, s.before, ready, ready)
	s.answer.Stages = append(s.answer.Stages, stage)
}
