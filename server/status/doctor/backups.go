package doctor

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/hostport"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// oldestSnapshot lets one night fail.
const oldestSnapshot = 50 * time.Hour

func (in Input) isRecent(at *timestamppb.Timestamp) bool {
	return at != nil && in.Status.GetTime().AsTime().Sub(at.AsTime()) <= oldestSnapshot
}

// snapshots is open unless each member has a recent snapshot in its own folder.
func snapshots(in Input) *v1.ChecklistItem {
	var causes []*v1.Reason
	var failing, lacking []string
	var newest time.Time
	for _, m := range in.Status.GetMembers() {
		switch setup := in.Setups[m.GetId()]; {
		case setup.GetSnapshotFailure() != "":
			failing = append(failing, m.GetName())
			causes = append(causes, reasons.With(reasons.New(reasons.NightlyFails, "member", m.GetName()), reasons.Quote(setup.GetSnapshotFailure())))
		case !in.isRecent(setup.GetSnapshotTime()):
			lacking = append(lacking, m.GetName())
		case setup.GetSnapshotTime().AsTime().After(newest):
			newest = setup.GetSnapshotTime().AsTime()
		}
	}
	if len(lacking) > 0 {
		causes = append(causes, reasons.New(reasons.NightlyMissing, "members", reasons.List(lacking)))
	}
	if len(causes) > 0 {
		return openIf(run("nightly", "roster member snapshot "+slices.Concat(failing, lacking)[0]), causes...)
	}
	if newest.IsZero() { // the member does not know the cluster yet
		return doesNotApply()
	}
	return isClosed(reasons.New(reasons.NightlySaved, "since", reasons.Time(newest)))
}

// backup is open unless the cluster can be restored after the loss of all members.
func backup(in Input) *v1.ChecklistItem {
	var causes []*v1.Reason
	epoch, authorities := in.State.Cluster().GetEpoch(), in.State.Authorities()
	snapshot := in.outsideMembers(v1.BackupKind_BACKUP_KIND_SNAPSHOT)
	where := []string{"since", reasons.Time(snapshot.GetTime().AsTime()), "address", snapshot.GetAddress()}
	switch {
	case snapshot == nil:
		causes = append(causes, reasons.New(reasons.BackupMissing))
	case snapshot.GetEpoch() != epoch || snapshot.GetIndex() < authorities.GetIndex():
		causes = append(causes, reasons.New(reasons.BackupMissing, "outdated", reasons.Flag(true)))
	case !in.isRecent(snapshot.GetTime()):
		causes = append(causes, reasons.New(reasons.BackupOld, where...))
	}
	// A restore may have created another authority. An external authority has no recovery file.
	recovery := in.outsideMembers(v1.BackupKind_BACKUP_KIND_RECOVERY_FILE)
	if authorities != nil && (recovery == nil || recovery.GetEpoch() != epoch) {
		causes = append(causes, reasons.New(reasons.RecoveryFileMissing, "outdated", reasons.Flag(recovery != nil)))
	}
	if len(causes) > 0 {
		return openIf(run("backup", "roster member snapshot save --nightly /var/backups/roster -"), causes...)
	}
	return isClosed(reasons.New(reasons.BackupSaved, where...))
}

// outsideMembers returns the record of a file, or nil. Its host may have got a member since.
func (in Input) outsideMembers(kind v1.BackupKind) *storev1.Backup {
	saved := in.State.Backup(kind)
	for _, m := range in.Status.GetMembers() {
		if machineOf(m) == saved.GetAddress() {
			return nil
		}
	}
	for _, n := range nodesOfMembers(in) {
		if hostport.Machine(n.GetAddress()) == saved.GetAddress() {
			return nil
		}
	}
	return saved
}
