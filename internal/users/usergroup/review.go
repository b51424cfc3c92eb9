package usergroup

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// The codes of the notices about a server's config.
const (
	// WarnGap: some clients fail, unless they reach the node of their user.
	WarnGap = "USERS_NOT_PASSED_ON"
	// WarnDoubt: WarnGap applies if an account or a client uses some part of the config. Status stays OK.
	WarnDoubt = "USERS_MAY_NOT_BE_PASSED_ON"
	// WarnUnsafeWrites: a lost host can lose mail that the server has accepted.
	WarnUnsafeWrites = "NOT_FOR_SHARED_FILES"
	// WarnPortsOpen: other hosts than the nodes may reach the peer ports.
	WarnPortsOpen = "PEER_PORTS_OPEN"
	// WarnPasswordReadable: every account of the host can open all mailboxes at the peer ports.
	WarnPasswordReadable = "DOVEADM_PASSWORD_READABLE"
	// WarnReloadRisksWrites: a reload would cause WarnUnsafeWrites.
	WarnReloadRisksWrites = "RELOAD_BREAKS_WRITES"
	// WarnReloadStops: after a reload, two hosts could open one mailbox, so the agent would stop the server.
	WarnReloadStops = "RELOAD_BREAKS_GUARD"
	// WarnReloadAddsGap: a reload would cause WarnGap or WarnDoubt.
	WarnReloadAddsGap = "RELOAD_BREAKS_ROUTES"
	// WarnReloadFails: the server cannot read its files.
	WarnReloadFails = "RELOAD_FAILS"
)

// maxGaps leaves room for other notices in the report of a service.
const maxGaps = 3

// Review has the faults of a server's config that let no two hosts open one mailbox. None of them stops it.
type Review struct {
	// Gaps are the ways into the server that do not reach the user's node, each with its fix.
	Gaps []diagnosis.Text
	// Doubts are like gaps, but nothing shows that a client uses them.
	Doubts []diagnosis.Text
	// Disk, DiskGaps and DiskDoubts are what a reload would bring. Disk is nil if that is unknown, or the server is stopped.
	Disk                 *v1.UserGuard
	DiskGaps, DiskDoubts []diagnosis.Text
	// Writes says why the server's writes are not safe on shared files. DiskWrites is that after a reload.
	Writes, DiskWrites diagnosis.Text
	// HasPeerPorts is true if the server listens for other nodes, or would after a reload or a start.
	HasPeerPorts bool
	// PortsOpen says why other hosts may reach those ports too. The agent adds it.
	PortsOpen diagnosis.Text
	// Password says where every account of the host can read the password for those ports.
	Password diagnosis.Text
	// Invalid says why the server would refuse its files.
	Invalid diagnosis.Text
}

// Notices returns the warnings for a server whose groups are on.
func (r Review) Notices(guard *v1.UserGuard, by v1.Grouping) (all []*v1.Notice) {
	if !On(by) || Fault(guard, by).Cause != "" {
		return nil
	}
	if r.Writes.Cause != "" {
		all = append(all, r.Writes.Warning(WarnUnsafeWrites))
	}
	if r.Password.Cause != "" {
		all = append(all, r.Password.Warning(WarnPasswordReadable))
	}
	if len(r.Gaps) > 0 && r.ReloadRepairs(guard) {
		text := diagnosis.Sprintf("some clients fail, because Dovecot has not read its corrected config; fix: run `doveadm reload`")
		return append(all, text.Warning(WarnGap))
	}
	for _, gap := range r.Gaps[:min(len(r.Gaps), maxGaps)] {
		all = append(all, diagnosis.Sprintf("some clients fail, because %s", gap).Warning(WarnGap))
	}
	for _, doubt := range r.Doubts[:min(len(r.Doubts), max(maxGaps-len(all), 0))] {
		all = append(all, diagnosis.Sprintf("some clients may fail, because %s", doubt).Advice(WarnDoubt))
	}
	if code, effect := r.reload(by); code != "" {
		all = append(all, diagnosis.Sprintf("do not reload or restart Dovecot: %s", effect).Advice(code))
	}
	return all
}

// reload returns the harm that a reload would do, or "".
func (r Review) reload(by v1.Grouping) (code string, effect diagnosis.Text) {
	if r.Invalid.Cause != "" {
		return WarnReloadFails, diagnosis.Sprintf("it would fail, because %s", r.Invalid)
	}
	if fault := Fault(r.Disk, by); fault.Cause != "" {
		return WarnReloadStops, diagnosis.Sprintf("the agent would stop it, because %s", fault)
	}
	if r.DiskWrites.Cause != "" && r.Writes.Cause == "" {
		return WarnReloadRisksWrites, diagnosis.Sprintf("afterwards, %s", r.DiskWrites)
	}
	for _, gap := range r.DiskGaps {
		if !slices.Contains(r.Gaps, gap) {
			return WarnReloadAddsGap, diagnosis.Sprintf("some clients would fail, because %s", gap)
		}
	}
	for _, doubt := range r.DiskDoubts {
		if !slices.Contains(r.Doubts, doubt) {
			return WarnReloadAddsGap, diagnosis.Sprintf("some clients could fail, because %s", doubt)
		}
	}
	return "", diagnosis.Text{}
}

// ReloadRepairs reports whether the running server has a fault of any kind, and its files have none.
func (r Review) ReloadRepairs(guard *v1.UserGuard) bool {
	harmed := guard.GetFault() != "" || len(r.Gaps)+len(r.Doubts) > 0 || r.Writes.Cause != ""
	return harmed && r.Disk.GetProven() && len(r.DiskGaps)+len(r.DiskDoubts) == 0 && r.DiskWrites.Cause == ""
}

// Reported returns the guard for members and operators. While the groups are off, a fault stops nothing,
// and only keeps them off. So everything in the review then counts as one.
func (r Review) Reported(guard *v1.UserGuard, by v1.Grouping) *v1.UserGuard {
	if On(by) || guard == nil {
		return guard
	}
	guard = proto.CloneOf(guard)
	fault := cmp.Or(ownFault(guard), cmp.Or(r.Gaps...), r.Invalid, ownFault(r.Disk), cmp.Or(r.DiskGaps...),
		r.Writes, r.DiskWrites, r.PortsOpen, r.Password, cmp.Or(r.Doubts...), cmp.Or(r.DiskDoubts...))
	guard.Fault, guard.FaultDiagnosis = fault.Fields()
	guard.SharesMailboxes = guard.GetSharesMailboxes() || r.Disk.GetSharesMailboxes()
	return guard
}

// WarnsOfReload reports whether a notice says that a reload or a restart would do harm.
func WarnsOfReload(n *v1.Notice) bool {
	return slices.Contains([]string{WarnReloadStops, WarnReloadAddsGap, WarnReloadRisksWrites, WarnReloadFails}, n.GetCode())
}

// Warns reports whether a notice is from a review.
func Warns(n *v1.Notice) bool {
	return slices.Contains([]string{WarnGap, WarnDoubt, WarnUnsafeWrites, WarnPortsOpen, WarnPasswordReadable}, n.GetCode()) || WarnsOfReload(n)
}
