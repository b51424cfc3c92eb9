// Package usergroup has the terms that members and agents share to keep each user on one node: the
// group of a user, sets of groups, and what a mail server must do. It must not know Dovecot's files,
// or how owners are chosen. It holds no state. Begin reading at [Of] and [Server]. The package is pure.
package usergroup

import (
	"crypto/md5"
	"strings"
	"time"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Count is the number of groups, without the test group.
const Count = 256

// The causes of a move, as in UserMove and in its event.
const (
	CauseNoOwner = "no_owner"
	CauseOff     = "off"
	CauseFault   = "fault"
	CauseDrain   = "drain"
	CauseTrial   = "trial"
	CauseShares  = "shares"
)

// The default and the range of the time limit for the command that powers a host off.
const (
	FenceWithin   = time.Minute
	ShortestFence = 10 * time.Second
	LongestFence  = 15 * time.Minute
)

// FenceLimit returns that time limit for the agent of a report.
func FenceLimit(r *v1.UserReport) time.Duration {
	if r.GetFenceTimeout() == nil {
		return FenceWithin
	}
	return min(max(r.GetFenceTimeout().AsDuration(), ShortestFence), LongestFence)
}

// On reports whether a grouping keeps each user on one node.
func On(by v1.Grouping) bool { return by > v1.Grouping_GROUPING_OFF }

// Of returns the group of a user outside the test group. The name is as Dovecot has it after the login.
func Of(by v1.Grouping, user string) int { return int(md5.Sum([]byte(hashed(by, user)))[0]) }

// hashed returns the part of a name that decides its group.
func hashed(by v1.Grouping, user string) string {
	if by == v1.Grouping_GROUPING_BY_DOMAIN {
		_, user, _ = strings.Cut(user, "@")
	}
	return user
}

// Percent returns the share of some groups. It is 0 or 100 only for none or all.
func Percent(groups int) int {
	if groups == 0 || groups >= Count {
		return groups * 100 / Count
	}
	return min(max(1, (groups*100+Count/2)/Count), 99)
}

// Fault returns why a guard is not enough for a grouping, or nothing.
func Fault(guard *v1.UserGuard, by v1.Grouping) diagnosis.Text {
	switch {
	case !On(by):
		return diagnosis.Text{}
	case guard.GetFault() == "" && guard.GetSharesMailboxes() && by == v1.Grouping_GROUPING_BY_NAME:
		return diagnosis.Sprintf("Dovecot has a shared namespace, so a user can open mailboxes of other groups; fix: use `users: by-domain`")
	}
	return ownFault(guard)
}

func ownFault(guard *v1.UserGuard) diagnosis.Text {
	return diagnosis.Read(guard.GetFault(), guard.GetFaultDiagnosis())
}

// Peer returns the name of a host in UserReport.peers.
func Peer(h *v1.UserHost) string { return h.GetNode() + "/" + h.GetInstance() }

// Local returns the groups that a host routes to itself.
func Local(h *v1.UserHost) Set { return From(h.GetRouted()).Or(From(h.GetIncoming())) }

// Names reports whether a table has the host of a report.
func Names(t *v1.UserTable, r *v1.UserReport) bool {
	return slice.Find(t.GetHosts(), (*v1.UserHost).GetTicket, r.GetTicket()) != nil
}

// HostOf returns the host that has both the name of a node and the ticket of its report, or nil.
func HostOf(t *v1.UserTable, node string, r *v1.UserReport) *v1.UserHost {
	h := slice.Find(t.GetHosts(), (*v1.UserHost).GetTicket, r.GetTicket())
	if h.GetNode() != node {
		return nil
	}
	return h
}
