package rpc

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc/codes"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/fsm/whatif"
	"roster/server/internal/scale"
	"roster/server/problem"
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
		return nil, problem.Invalid("nothing to stop is named: name nodes, or members")
	}
	state, err := n.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	check, err := whatif.CheckStop(state.Nodes(), state.Floors(), r.GetNodes(), r.GetAllowStop())
	switch {
	case errors.Is(err, whatif.ErrUnknownNode):
		return nil, problem.New(codes.NotFound, problem.NotFound, "%s: `roster node list` shows those that registered", err)
	case err != nil:
		return nil, toStatus(err)
	}
	stopping, err := membersStopping(ctx, state, r.GetNodes(), r.GetMembers())
	if err != nil {
		return nil, err
	}
	answer := &v1.CheckStopResponse{Ready: check.Ready, Index: state.Index(), Members: slice.Map(stopping, memberName)}
	answer.Warnings = scale.StopWarnings(state.Effective(), state.Nodes(), n.figuresFor(ctx, state.PoolSizes()), r.GetNodes())
	// against are objections to the stop. known are notes, shown only without objections.
	var against, known []*v1.Reason
	add := func(ok bool, why ...*v1.Reason) {
		if ok {
			known = append(known, why...)
		} else {
			against = append(against, why...)
		}
	}
	add(check.OK, check.Reasons...)
	switch why, ok := n.quorumWithout(ctx, state, stopping); {
	case r.GetStale() && !n.Leader.HasLeader():
		add(false, reasons.New(reasons.StopWithoutLeader))
	case why != nil:
		add(ok, why)
	}
	cut, left := remainingSessions(state, r.GetNodes())
	answer.Reasons = append(against, left...)
	if answer.Ok = len(answer.GetReasons()) == 0; answer.Ok {
		answer.Reasons = append(known, cut...)
	}
	return answer, nil
}

// remainingSessions describes the work that is still on the nodes. left blocks a stop:
// messages that are queued only on the node's disk, and sessions of draining services.
// cut does not block a stop: the other sessions, which would be disconnected.
func remainingSessions(state *fsm.State, nodes []string) (cut, left []*v1.Reason) {
	for _, id := range slices.Compact(slices.SortedFunc(slices.Values(nodes), placement.Compare)) {
		n := state.Node(id)
		used, ending := record.InUse(n), record.Ending(n)
		switch {
		case used.Queued > 0 || used.Uncounted || !ending.None():
			left = append(left, used.Reason(id))
		case !used.None():
			cut = append(cut, used.Reason(id))
		}
	}
	return cut, left
}

// quorumWithout reports whether a majority of all voters is still available after the
// given members stop. why explains the result, and is nil if no voter stops. Its
// argument `spare` is set if the quorum is lost only because other members do not answer.
func (n *Nodes) quorumWithout(ctx context.Context, state *fsm.State, stopping []*v1.Member) (why *v1.Reason, ok bool) {
	voters := n.Members.voters()
	left := slices.Clone(voters)
	var stopped []string
	for _, m := range stopping {
		if i := slices.Index(left, m.GetId()); i >= 0 {
			left = slices.Delete(left, i, i+1)
			stopped = append(stopped, memberName(m))
		}
	}
	if len(stopped) == 0 {
		return nil, true
	}
	silent := slice.Map(n.Members.unavailable(ctx, left), func(id string) string { return cmp.Or(state.Member(id).GetName(), id) })
	answering := len(left) - len(silent)
	code, needed, ok := reasons.StopKeepsQuorum, len(voters)/2+1, answering > len(voters)/2
	if !ok {
		code = reasons.StopBreaksQuorum
	}
	return reasons.New(code, "members", reasons.List(stopped), "answering", reasons.Number(answering), "voters", reasons.Number(len(voters)),
		"needed", reasons.Number(needed), "missing", reasons.List(silent), "spare", reasons.Flag(!ok && len(left) >= needed)), ok
}

// membersStopping returns the members that are named by id or name, and those that
// run on the hosts of the nodes.
func membersStopping(ctx context.Context, state *fsm.State, nodes, named []string) ([]*v1.Member, error) {
	var stopping []*v1.Member
	for _, name := range named {
		i := slices.IndexFunc(state.Members(), func(m *v1.Member) bool { return m.GetId() == name || m.GetName() == name })
		if i < 0 {
			return nil, unknownMember(name)
		}
		stopping = append(stopping, state.Members()[i])
	}
	stopping = append(stopping, membersOn(ctx, state, slice.Map(nodes, state.Node)...)...)
	slices.SortFunc(stopping, func(a, b *v1.Member) int { return placement.Compare(memberName(a), memberName(b)) })
	return slices.CompactFunc(stopping, func(a, b *v1.Member) bool { return a.GetId() == b.GetId() }), nil
}
