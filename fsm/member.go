package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// putMember adds or changes a member's record. The record does not say which
// member leads or votes, because Raft knows that.
func (d *draft) putMember(c *storev1.PutMember) *storev1.Result {
	if refusal := refuseMember(c.GetMember(), d.members.list(), d.cluster, d.limits); refusal != nil {
		return refusal
	}
	member := proto.CloneOf(c.GetMember())
	member.Leader, member.Voter, member.Diverged = false, false, false
	member.State, member.SilentDuration, member.UnreachedBy = v1.MemberState_MEMBER_STATE_UNSPECIFIED, nil, nil
	event := &v1.Event{Kind: EventMemberAdded, Member: member.GetId(), Message: reasons.OfEvent(EventMemberAdded, "name", member.GetName(), "address", member.GetAddress())}
	if before := d.members.get(member.GetId()); before != nil {
		member.Index, member.Diverged = before.GetIndex(), before.GetDiverged()
		if proto.Equal(before, member) {
			return &storev1.Result{}
		}
		event.Kind, event.Message.Code = EventMemberChanged, reasons.EventCode(EventMemberChanged)
	}
	member.Index = d.index
	d.members.put(member)
	d.emit(event)
	d.raiseSchema()
	return &storev1.Result{Changed: true}
}

// RefuseMember returns the refusal that PutMember would get for a record, or nil. Callers
// use it before work that they cannot undo.
func (s *State) RefuseMember(member *v1.Member) *storev1.Refusal {
	return refuseMember(member, s.Members(), s.cluster, standardLimits).GetRefusal()
}

func refuseMember(member *v1.Member, members []*v1.Member, cluster *v1.Cluster, l limits) *storev1.Result {
	if err := checkMember(member); err != nil {
		return invalid(err)
	}
	if member.GetMaxSchema() < cluster.GetSchema() {
		return refused(codeFailedPrecondition, reasons.SchemaNotRead, "members", member.GetName(), "schema", reasons.Number(cluster.GetSchema()))
	}
	others := 0
	for _, other := range members {
		if other.GetId() == member.GetId() {
			continue
		}
		others++
		if what := sameIdentity(member, other); what != "" {
			return refused(codeAlreadyExists, reasons.MemberExists, "member", other.GetName(), "field", what)
		}
	}
	if others >= l.members {
		return refused(codeResourceExhausted, reasons.Full, "count", reasons.Number(others), "kind", "members")
	}
	return nil
}

func checkMember(m *v1.Member) error {
	if err := cmp.Or(checkIdentifier("member id", m.GetId()), checkIdentifier("member name", m.GetName())); err != nil {
		return err
	}
	for _, part := range []struct{ what, text string }{
		{"raft address", m.GetRaftAddress()}, {"address", m.GetAddress()},
	} {
		if part.text == "" {
			return fmt.Errorf("member %s has no %s; give it as host:port", m.GetId(), part.what)
		}
		if err := checkText(part.what, part.text, maxHost+6); err != nil {
			return err
		}
	}
	if size := proto.Size(m.GetPorts()); size > maxMemberPorts {
		return fmt.Errorf("the flags for the ports of member %s have %d bytes, and the limit is %d", m.GetId(), size, maxMemberPorts)
	}
	return checkText("version", m.GetVersion(), maxName)
}

// maxMemberPorts is the size limit of a member's ports, in bytes. Records have ports from schema 6 on.
const maxMemberPorts = 64 << 10

// sameIdentity returns the name of a field that must be unique but is equal in a and b. It
// returns "" if there is no such field.
func sameIdentity(a, b *v1.Member) string {
	switch {
	case a.GetName() == b.GetName():
		return "name"
	case a.GetRaftAddress() == b.GetRaftAddress():
		return "raft address"
	case a.GetAddress() == b.GetAddress():
		return "address"
	}
	return ""
}

func (d *draft) removeMember(c *storev1.RemoveMember) *storev1.Result {
	before := d.members.get(c.GetId())
	if before == nil {
		return refused(codeNotFound, reasons.NoMember, "member", clip(c.GetId()))
	}
	if len(d.members.list()) == 1 {
		return refused(codeFailedPrecondition, reasons.LastMember, "member", before.GetName())
	}
	d.members.drop(c.GetId())
	// A command without a caller comes from a recovery or a restore. Those revoke
	// certificates with separate commands, and only if the cluster has its own authority.
	if d.env.GetCaller() != "" {
		d.revoke(partyMember + before.GetName())
	}
	d.emit(&v1.Event{Kind: EventMemberRemoved, Member: c.GetId(), Message: reasons.OfEvent(EventMemberRemoved, "name", before.GetName())})
	d.raiseSchema()
	return &storev1.Result{Changed: true}
}

// compareStates makes members compare their states as they are after this
// entry. It also records which members had a different state at the last
// comparison.
func (d *draft) compareStates(c *storev1.CompareStates) *storev1.Result {
	d.compares = true
	result := &storev1.Result{}
	for _, before := range d.members.list() {
		diverged := slices.Contains(c.GetDiverged(), before.GetId())
		if before.GetDiverged() == diverged {
			continue
		}
		after := proto.CloneOf(before)
		after.Diverged, after.Index = diverged, d.index
		d.members.put(after)
		result.Changed = true
		event := &v1.Event{Kind: EventMemberAgrees, Member: after.GetId(), Message: reasons.OfEvent(EventMemberAgrees, "name", after.GetName())}
		if diverged {
			event.Kind, event.Message.Code = EventMemberDiverged, reasons.EventCode(EventMemberDiverged)
		}
		d.emit(event)
	}
	return result
}
