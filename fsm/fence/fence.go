// Package fence has the rules on lost hosts that Apply and the leader share. The package is frozen: a
// change of its results needs a schema. It is pure, and must not know how groups are spread. Begin reading
// at [Confirm].
package fence

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/freeze"
	"roster/fsm/schema"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Confirm returns the tables that change if an operator states that the host of a node is off. It
// refuses a statement that is known to be wrong.
func Confirm(tables []*v1.UserTable, nodes []*v1.Node, id string) (changed []*v1.UserTable, refusal *v1.Reason) {
	refuse := func(cause string) *v1.Reason { return reasons.New(reasons.HostNotOff, "node", id, "cause", cause) }
	n := slice.Find(nodes, (*v1.Node).GetId, id)
	refusal = refuse("unknown_host")
	for _, stored := range tables {
		t := proto.CloneOf(stored)
		for _, h := range named(t, id, node.Users(n).GetTicket()) {
			switch answers, _ := Answers(h, nodes); {
			case h.GetOff():
				refusal = nil
			case Heard(n) && h.GetTicket() == node.Users(n).GetTicket():
				return nil, refuse("heard")
			case answers:
				return nil, refuse("answers")
			default:
				PowerOff(h)
				t.Version = stored.GetVersion() + 1
			}
		}
		if t.GetVersion() != stored.GetVersion() {
			changed, refusal = append(changed, t), nil
		}
	}
	return changed, refusal
}

// named returns the hosts that an operator means by a node. If a new machine has its id, that is the old one.
func named(t *v1.UserTable, id, ticket string) []*v1.UserHost {
	all := slice.Filter(t.GetHosts(), func(h *v1.UserHost) bool { return h.GetNode() == id })
	if old := slice.Filter(all, func(h *v1.UserHost) bool { return h.GetTicket() != ticket && !h.GetOff() }); len(old) > 0 {
		return old
	}
	return all
}

// PowerOff notes that a host is off, and so has no groups.
func PowerOff(h *v1.UserHost) {
	h.Off, h.Silent, h.NotFenced, h.Incoming, h.Routed, h.Owned, h.Open = true, true, nil, nil, nil, nil, nil
}

// Heard reports whether the last report of a node is current.
func Heard(n *v1.Node) bool { return n.GetState() == v1.NodeState_NODE_STATE_UP && !n.GetUnconfirmed() }

// Answers reports whether the Dovecot of a silent host greets one of some nodes, and whether any has tested that.
func Answers(h *v1.UserHost, nodes []*v1.Node) (answers, tested bool) {
	for _, r := range slice.Map(slice.Filter(nodes, Heard), node.Users) {
		if r.GetTicket() != "" && r.GetAddress() == h.GetAddress() {
			return false, true // a new machine answers there
		}
		if does, has := r.GetAnswers()[h.GetTicket()]; has {
			answers, tested = answers || does, true
		}
	}
	return answers, tested
}

// Bar returns why the host of a node must not be fenced now, or nil. Safe mode bars that only if silent
// hosts have caused it, since the fault may then be in the network. That ends after safe_mode_max.
func Bar(rules schema.Number, mode *v1.SafeMode, freezes []*v1.Freeze, n *v1.Node, now time.Time) *v1.Reason {
	if mode.GetCausedByChecks() || mode.GetSlow() && rules.Since(schema.Sixth) {
		mode = nil
	}
	return Restraint(mode, freezes, n, now)
}

// Restraint returns the safe mode, or a freeze that covers the Dovecot of a node, or nil.
func Restraint(mode *v1.SafeMode, freezes []*v1.Freeze, n *v1.Node, now time.Time) *v1.Reason {
	if mode != nil {
		return reasons.New(reasons.SafeModeHolds)
	}
	for _, f := range freezes {
		if freeze.InForce(f, now) && slices.ContainsFunc(freeze.Services(f, n), func(s string) bool { return node.HasUsers(n, s) }) {
			return freeze.Reason(f)
		}
	}
	return nil
}
