package rpc

import (
	"context"
	"errors"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/whatif"
	"roster/internal/mail/taskreload"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/leader/stop"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

// voterStatus is what CheckStop needs to know about the members. It is a Cluster, or a
// fake in tests.
type voterStatus interface {
	// voters returns the ids of the members with a vote.
	voters() []string
	// unavailable returns the members that do not answer now, or lack committed entries.
	unavailable(ctx context.Context, members []string) []string
}

// CheckStop implements NodeService. It compares the floors with the nodes that are
// ready now, and the quorum with the members that answer now.
func (n *Nodes) CheckStop(ctx context.Context, r *v1.CheckStopRequest) (*v1.CheckStopResponse, error) {
	if len(r.GetNodes())+len(r.GetMembers()) == 0 {
		return nil, rpcerror.Invalid("nothing to stop is named: name nodes, or members")
	}
	if r.GetRemove() && (r.GetAllowStop() || r.GetKeepQueue()) {
		return nil, rpcerror.Invalid("a removed host does not return, so remove excludes allow_stop and keep_queue")
	}
	state, err := n.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	if refused := state.RefuseNewerSchema(fsm.Command(&storev1.RemoveNode{Drained: r.GetRemove()})); refused != nil {
		return nil, rpcerror.FromRefusal(refused.GetRefusal())
	}
	named, err := membersNamed(state, r.GetMembers())
	if err != nil {
		return nil, err
	}
	q := stop.Question{
		Nodes: r.GetNodes(), Members: named, Drain: r.GetDrain() || r.GetRemove(), AllowStop: r.GetAllowStop(), KeepQueue: r.GetKeepQueue(), Remove: r.GetRemove(),
	}
	ask := func() (stop.Answer, error) { return n.mayStop(ctx, state, q) }
	var answer stop.Answer
	if q.Drain { // it makes a plan, and every viewer may ask
		answer, err = runQueued(ctx, n.Queries, ask)
	} else {
		answer, err = ask()
	}
	if err != nil {
		return nil, err
	}
	if r.GetStale() && !n.mayHavePresentState() {
		answer.Against = append(answer.Against, reasons.New(reasons.StopWithoutLeader))
	}
	if q.Remove && len(answer.Members) > 0 && !slices.Contains(auth.AllowedCalls(ctx), "ClusterService/RemoveMember") {
		answer.Against = append(answer.Against, reasons.New(reasons.MemberNeedsAdmin, "members", reasons.List(memberNames(state, answer.Members))))
	}
	response := &v1.CheckStopResponse{
		Ok: len(answer.Against) == 0, Reasons: answer.Against, Ready: answer.Ready, Index: state.Index(), Members: memberNames(state, answer.Members), Warnings: answer.Warnings,
	}
	if response.GetOk() {
		response.Reasons = answer.Notes
	}
	if q.Remove {
		for _, id := range q.Nodes {
			response.QueueMoves = append(response.QueueMoves, leader.PossibleQueueMoves(state, state.Node(id), n.Leader.timeOf(state))...)
		}
	}
	return response, nil
}

// mayStop answers a question about a state, with the members that answer now.
func (n *Nodes) mayStop(ctx context.Context, state *fsm.State, q stop.Question) (stop.Answer, error) {
	voters := n.Members.voters()
	answer, err := stop.Site{
		Cluster: planner.Cluster(state, state.Effective(), n.Leader.timeOf(state)), Maintenance: state.Maintenance(), Voters: voters,
		Unavailable: func() []string { return n.Members.unavailable(ctx, voters) },
		On: func(nodes ...*v1.Node) []string {
			return slice.Map(membersOn(ctx, state, nodes...), (*v1.Member).GetId)
		},
		Figures: n.figuresFor(ctx, state.PoolSizes()),
	}.Check(q)
	if errors.Is(err, whatif.ErrUnknownNode) {
		return answer, rpcerror.New(codes.NotFound, rpcerror.NotFound, "%s: `roster node list` shows those that registered", err)
	}
	return answer, toStatus(err)
}

// checkDrain returns the notices and warnings for a drain. It refuses one that needs the operator's
// consent: if users would lose their node, or if the quorum needs the host because other members
// are away. A drain that a floor or sick nodes hold only waits.
func (n *Nodes) checkDrain(ctx context.Context, r *v1.DrainNodeRequest) (*v1.DrainNodeResponse, error) {
	state, err := n.read(ctx, false)
	if err != nil {
		return nil, err
	}
	host := state.Node(r.GetId())
	if host == nil || node.Observes(host) {
		return &v1.DrainNodeResponse{}, nil // Apply refuses these
	}
	answer, err := n.mayStop(ctx, state, stop.Question{Nodes: []string{r.GetId()}, Drain: true, AllowStop: r.GetAllowStop()})
	if err != nil {
		return nil, err
	}
	response, all := &v1.DrainNodeResponse{Warnings: append(stop.Outages(answer.Notes), answer.Warnings...)}, slices.Concat(answer.Against, answer.Notes)
	if len(answer.Members) > 0 {
		here := reasons.New(reasons.MemberOnHost, "node", r.GetId(), "members", reasons.List(memberNames(state, answer.Members)))
		response.Notices = append([]*v1.Reason{here}, stop.Only(all, reasons.StopKeepsQuorum, reasons.StopBreaksQuorum)...)
	}
	quorum, floors := slice.Find(answer.Against, (*v1.Reason).GetCode, reasons.StopBreaksQuorum), stop.Floors(answer.Against)
	// A floor that is broken already holds only a node that counts for it.
	unchanged := func(why *v1.Reason) bool { return why.GetArgs()["before"] == why.GetArgs()["ready"] }
	response.Warnings = append(response.Warnings, slice.Filter(floors, unchanged)...)
	floors = slices.DeleteFunc(floors, unchanged)
	lost := stop.Only(answer.Against, reasons.DataOnNodes)
	if len(floors) == 0 {
		lost = stop.Only(answer.Against, reasons.DataOnNodes, reasons.StoreNotServed)
	}
	switch {
	case r.GetAllowStop(), host.GetSettings().GetDrain() != nil: // the request may be a repeated one
	case len(lost) > 0:
		return nil, rpcerror.New(codes.FailedPrecondition, rpcerror.NeedsAllowStop,
			"%s; users cannot reach these mailboxes while the node is drained; fix: to accept this, use --allow-stop", strings.Join(reasons.Texts(lost), "; "))
	case quorum.GetArgs()["spare"] != "":
		return nil, rpcerror.New(codes.FailedPrecondition, rpcerror.NeedsAllowStop, "%s; fix: wait until the other members are back, or use --allow-stop",
			strings.Join(reasons.Texts(response.GetNotices()), "; "))
	}
	if quorum.GetArgs()["drained"] != "" {
		response.Notices = slices.Insert(response.GetNotices(), 1, reasons.New(reasons.MembersOnDrained))
	}
	sends := stop.Only(answer.Against, reasons.GoesOnSending) // it holds the stop, and not the drain
	response.Warnings = slices.Concat(response.GetWarnings(), sends, stop.Only(answer.Against, reasons.NodeWouldNotStart), taskreload.NoticesOfDrains(host))
	holds := func(why *v1.Reason) bool { return !slices.Contains(sends, why) }
	if waits := append(floors, slice.Filter(stop.Outages(answer.Against), holds)...); len(waits) > 0 {
		response.Warnings = append(response.Warnings, reasons.With(reasons.New(reasons.DrainWaits), waits...))
	}
	return response, nil
}

// membersNamed returns the ids of the members that are named by id or name.
func membersNamed(state *fsm.State, named []string) (ids []string, err error) {
	for _, name := range named {
		i := slices.IndexFunc(state.Members(), func(m *v1.Member) bool { return m.GetId() == name || m.GetName() == name })
		if i < 0 {
			return nil, unknownMember(name)
		}
		ids = append(ids, state.Members()[i].GetId())
	}
	return ids, nil
}

// memberNames returns the sorted names of those ids that are members.
func memberNames(state *fsm.State, ids []string) []string {
	members := slice.Filter(state.Members(), func(m *v1.Member) bool { return slices.Contains(ids, m.GetId()) })
	return slices.SortedFunc(slices.Values(slice.Map(members, memberName)), placement.Compare)
}
