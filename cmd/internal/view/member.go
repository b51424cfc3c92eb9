package view

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/slice"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// member is the common part of the member messages in status and in `member
// list`.
type member interface {
	GetLeader() bool
	GetVoter() bool
	GetState() v1.MemberState
	GetSilentDuration() *durationpb.Duration
	GetUnreachedBy() []*v1.UnreachedBy
	GetId() string
	GetName() string
}

// memberRole returns the role of a member and its problems. all are the listed
// members.
func memberRole[M member](look Look, m M, all []M) table.Styled {
	role := "follower"
	var style func(string) string
	switch {
	case m.GetLeader():
		role, style = "leader", look.Paint.Note
	case !m.GetVoter():
		role, style = "joining, no vote yet", look.Paint.Warn
	}
	if m.GetState() == v1.MemberState_MEMBER_STATE_SILENT {
		return table.Paint(look.Paint.Warn, role+", "+word.NoAnswer(m.GetSilentDuration()))
	}
	if m.GetState() == v1.MemberState_MEMBER_STATE_BEHIND {
		return table.Paint(look.Paint.Warn, role+", behind")
	}
	if by := m.GetUnreachedBy(); len(by) > 0 {
		names := slice.Map(by, func(u *v1.UnreachedBy) string { return memberName(all, u.GetMember()) })
		return table.Paint(look.Paint.Warn, role+", not reached by "+english.And(names))
	}
	return table.Paint(style, role)
}

// ByName returns members sorted by their names.
func ByName[M member](members []M) []M {
	return slices.SortedStableFunc(slices.Values(members), func(a, b M) int { return strings.Compare(a.GetName(), b.GetName()) })
}

// memberName returns the name of a member, or its id if the name is not known.
func memberName[M member](all []M, id string) string {
	for _, m := range all {
		if m.GetId() == id && m.GetName() != "" {
			return m.GetName()
		}
	}
	return id
}

// Members returns a table with one member per line.
func Members(look Look, members []*v1.Member) string {
	t := look.table("MEMBER", "ID", "ADDRESS", "RAFT ADDRESS", "ROLE", "VERSION")
	for _, member := range ByName(members) {
		t.Row(word.Or(member.GetName()), member.GetId(), member.GetAddress(), member.GetRaftAddress(),
			memberRole(look, member, members), word.Or(member.GetVersion()))
	}
	return orNone(look.narrowed(t, "RAFT ADDRESS"), "No member is known.")
}
