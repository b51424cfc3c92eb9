package leader

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/consent"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/english"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// Only a plan shows some consequences of a command: slots that the present nodes cannot fill,
// services that would stop, floors that cannot be kept during the change, and broken promises
// under `survives`. The leader checks that the operator accepted them before it writes the
// command. The state machine never plans. It receives the versions that the plan was based on,
// and refuses the command if those versions have changed.

// NeedsConsent reports whether a command must be checked before it is written.
func NeedsConsent(c *storev1.Command) bool {
	switch c := c.GetCommand().(type) {
	case *storev1.Command_ApplyTopology, *storev1.Command_ActivateNode:
		return true
	case *storev1.Command_DrainNode:
		return c.DrainNode.GetDrained()
	}
	return false
}

// Check returns a refusal if the operator did not accept all consequences of a command.
// The PlanBasis holds the topology revision and node generation that Check looked at.
// Check does not repeat the state machine's own validation.
func (p *Planner) Check(state *fsm.State, env *storev1.Envelope, now time.Time) (*storev1.PlanBasis, *storev1.Refusal) {
	basis := &storev1.PlanBasis{Revision: state.Topology().GetRevision()}
	if state.StoredResult(env.GetCaller(), env.GetRequestId()) != nil {
		return basis, nil // a retry: the state machine returns the stored result
	}
	switch c := env.GetCommand().GetCommand().(type) {
	case *storev1.Command_ApplyTopology:
		return basis, p.checkTopology(state, c.ApplyTopology, now)
	case *storev1.Command_ActivateNode:
		basis.Generation = node.SetGeneration(state.Node(c.ActivateNode.GetId()))
		return basis, checkActivation(state, c.ActivateNode, now)
	case *storev1.Command_DrainNode:
		n := state.Node(c.DrainNode.GetId())
		basis.Generation = node.SetGeneration(n)
		return basis, checkDrain(n, c.DrainNode)
	}
	return basis, nil
}

func (p *Planner) checkTopology(state *fsm.State, c *storev1.ApplyTopology, now time.Time) *storev1.Refusal {
	wanted, source := c.GetTopology(), c.GetSource()
	if c.GetRollbackTo() != 0 {
		kept := state.Revision(c.GetRollbackTo())
		wanted, source = kept.GetTopology(), kept.GetSource()
	}
	force := state.Topology()
	switch {
	case wanted == nil,
		proto.Equal(force.GetTopology(), wanted) && bytes.Equal(force.GetSource(), source),
		c.ExpectedRevision != nil && c.GetExpectedRevision() != force.GetRevision(),
		c.GetBasis() != 0 && c.GetBasis() != state.PlanningIndex():
		return nil // the state machine will refuse the command or change nothing
	}
	cluster := planner.Cluster(state, state.Effective(), now)
	effective := cluster.Effective(wanted)
	if proto.Equal(effective, cluster.Topology) {
		effective = cluster.Topology
	}
	placed := p.place(state, cluster.Placement(effective))
	if placed.err != nil {
		return Fault(fmt.Errorf("plan: %w", placed.err))
	}
	plan, err := cluster.Review(effective, placed.target, c.GetAllowBelowFloor())
	if err != nil {
		return Fault(err)
	}
	given := consent.Given{Stop: c.GetAllowStop(), End: c.GetAllowEnd(), Shortage: c.GetAllowShortage(), BelowFloor: c.GetAllowBelowFloor()}
	why := given.Refusal(plan)
	switch why.GetCode() {
	case consent.Impossible:
		return refuseFor(why, "%s", reasons.Text(consent.Floorless(plan)))
	case consent.Shortage:
		if plan, err = cluster.Plan(wanted); err != nil { // only the whole plan has the conflicts
			return Fault(err)
		}
		topology.Lines(c.GetFileName(), source).Mark(plan.GetConflicts())
		return refuseFor(why, "%s: %s; %s; to accept the shortage, use --allow-shortage", explain.ShortageCause(plan),
			strings.TrimRight(shortageSentence(c.GetFileName(), plan), "."), shortageFix(plan, cluster.Blockers(effective)))
	case consent.NeedsAllowEnd:
		return refuseFor(why, "with this topology, no node serves %s any more; fix: change the topology, or use --allow-end %s", english.Or(plan.GetEnds()), strings.Join(plan.GetEnds(), ","))
	case consent.NeedsAllowStop:
		unused, serving := cluster.Stopped(effective, placed.target)
		return refuseFor(why, "this topology leaves %d of the %d serving nodes unused, more than %d %%; fix: change the topology, or use --allow-stop", unused, serving, whatif.MostStops)
	case consent.Survives:
		return refuseFor(why, "the cluster would not survive every loss that `survives` lists: %s; change the pools or nodes, or lower `survives`",
			strings.TrimRight(joinFirst(reasons.Texts(plan.GetUnkept())), "."))
	case consent.NeedsAllowBelowFloor:
		return refuseFor(why, "the rollout would take services below their floors: %s; fix: check the steps with `roster topology plan`, then add nodes, lower the floors, or use --allow-below-floor",
			strings.TrimRight(belowFloorSentence(plan), "."))
	}
	p.checked.Store(placed)
	return nil
}

func checkActivation(state *fsm.State, c *storev1.ActivateNode, now time.Time) *storev1.Refusal {
	if c.GetObserve() || c.GetAllowStop() {
		return nil
	}
	if early := health.RunsUnassigned(state.Node(c.GetId())); len(early) > 0 {
		return refuse(rpcerror.NeedsAllowStop, "%s has not finished its first check of %s, so Roster would stop what runs there; "+
			"fix: try again when `roster node get %[1]s` shows the result, or use --allow-stop", c.GetId(), strings.Join(early, ", "))
	}
	stops := planner.Cluster(state, state.Effective(), now).Activate(c.GetId())
	switch {
	case len(stops.Ends) > 0:
		return refuse(rpcerror.NeedsAllowStop, "Roster would stop %s on %s, and no other node would serve its clients; "+
			"fix: in the file that `roster topology get` prints, give the node a pool with that, or use --allow-stop",
			strings.Join(stops.Ends, ", "), c.GetId())
	case len(stops.Unplaced) > 0:
		return refuse(rpcerror.NeedsAllowStop, "no pool of topology %s has room for %s, so Roster would drain and stop %s there; "+
			"fix: add the node to a pool in the file that `roster topology get` prints, or use --allow-stop to make it a spare",
			state.Effective().GetName(), c.GetId(), strings.Join(stops.Unplaced, ", "))
	}
	return nil
}

func checkDrain(n *v1.Node, c *storev1.DrainNode) *storev1.Refusal {
	if c.GetAllowStop() || n.GetSettings().GetDrain() != nil {
		return nil
	}
	if only := whatif.OnlyOn(n); len(only) > 0 {
		return refuse(rpcerror.NeedsAllowStop, "%s; users cannot reach these mailboxes while the node is drained; fix: to accept this, use --allow-stop", joinFirst(reasons.Texts(only)))
	}
	return nil
}

// Fault returns the refusal for a command that cannot be planned.
func Fault(err error) *storev1.Refusal {
	if whatif.Contradicts(err) {
		return refuse(rpcerror.Conflict, "%s", err.Error())
	}
	return &storev1.Refusal{Code: uint32(codes.Internal), Reason: &v1.Reason{Code: string(rpcerror.Internal), Text: err.Error()}}
}

func refuse(reason rpcerror.Reason, format string, args ...any) *storev1.Refusal {
	return refuseFor(&v1.Reason{Code: string(reason)}, format, args...)
}

// refuseFor returns the refusal for a reason, to which it adds a sentence.
func refuseFor(why *v1.Reason, format string, args ...any) *storev1.Refusal {
	why.Text = fmt.Sprintf(format, args...)
	return &storev1.Refusal{Code: uint32(codes.FailedPrecondition), Reason: why}
}
