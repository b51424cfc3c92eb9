package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// This file stores what the checklist for production cannot find out again: acceptances and backups.

// Limits for the acceptances, and for the codes of one.
const (
	maxAcceptances   = 64
	maxAcceptedCodes = 64
)

var errNoItems = errors.New("items is empty; name an item of `roster doctor`")

// Acceptance returns the acceptance of an item of the checklist, or nil.
func (s *State) Acceptance(item string) *v1.Acceptance {
	return tableAcceptances.find(s.db.Txn(false), item)
}

// Backup returns the newest file of a kind that a host without a member has stored, or nil.
func (s *State) Backup(kind v1.BackupKind) *storev1.Backup {
	return tableBackups.find(s.db.Txn(false), backupKey(&storev1.Backup{Kind: kind}))
}

// HasRecoveryFile reports whether a host has stored a recovery file since the last restore or recovery.
func (s *State) HasRecoveryFile() bool {
	saved := s.Backup(v1.BackupKind_BACKUP_KIND_RECOVERY_FILE)
	return saved != nil && saved.GetEpoch() == s.Cluster().GetEpoch()
}

func backupKey(b *storev1.Backup) string { return numberKey(uint64(b.GetKind())) }

func (d *draft) acceptItems(c *storev1.AcceptItems) *storev1.Result {
	all := c.GetAcceptances()
	if len(all) == 0 {
		return invalid(errNoItems)
	}
	for _, a := range all {
		if err := checkAcceptance(a); err != nil {
			return invalid(err)
		}
	}
	items := slice.Map(all, (*v1.Acceptance).GetItem)
	stored := slice.Map(d.acceptances.list(), (*v1.Acceptance).GetItem)
	if count := len(sortedOnce(slices.Concat(items, stored))); count > maxAcceptances {
		return invalid(fmt.Errorf("%d items would be accepted; at most %d", count, maxAcceptances))
	}
	for _, a := range all {
		d.acceptances.put(&v1.Acceptance{
			Item: a.GetItem(), Codes: a.GetCodes(), Reason: a.GetReason(), Actor: d.env.GetCaller(), Time: d.env.GetTime(),
		})
	}
	message := reasons.OfEvent(eventItemsAccepted, "items", clip(reasons.List(sortedOnce(items))))
	d.emit(&v1.Event{Kind: eventItemsAccepted, Message: message, Reason: reasons.Quote(all[0].GetReason())})
	return &storev1.Result{Changed: true}
}

func checkAcceptance(a *v1.Acceptance) error {
	if len(a.GetCodes()) > maxAcceptedCodes {
		return fmt.Errorf("an item has %d causes; at most %d", len(a.GetCodes()), maxAcceptedCodes)
	}
	err := cmp.Or(checkIdentifier("item", a.GetItem()), checkReason(a.GetReason()))
	for _, code := range a.GetCodes() {
		err = cmp.Or(err, checkIdentifier("code", code))
	}
	return err
}

func (d *draft) withdrawItems(c *storev1.WithdrawItems) *storev1.Result {
	items := sortedOnce(c.GetItems())
	if len(items) == 0 {
		return invalid(errNoItems)
	}
	for _, item := range items {
		if d.acceptances.get(item) == nil {
			return refused(codeNotFound, reasons.ItemNotAccepted, "item", clip(item))
		}
	}
	for _, item := range items {
		d.acceptances.drop(item)
	}
	d.emit(&v1.Event{Kind: eventItemsWithdrawn, Message: reasons.OfEvent(eventItemsWithdrawn, "items", clip(reasons.List(items)))})
	return &storev1.Result{Changed: true}
}

func sortedOnce(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// noteBackup emits no event, since the download of the file has one.
func (d *draft) noteBackup(c *storev1.NoteBackup) *storev1.Result {
	if kind := c.GetKind(); kind != v1.BackupKind_BACKUP_KIND_SNAPSHOT && kind != v1.BackupKind_BACKUP_KIND_RECOVERY_FILE {
		return invalid(errors.New("kind must be snapshot or recovery_file"))
	}
	if address, err := netip.ParseAddr(c.GetAddress()); err != nil || address.Zone() != "" {
		return invalid(fmt.Errorf("address %q is not an IP address", clip(c.GetAddress())))
	}
	d.backups.put(&storev1.Backup{
		Kind: c.GetKind(), Address: c.GetAddress(), Time: d.env.GetTime(), Epoch: d.cluster.GetEpoch(), Index: d.index,
	})
	return &storev1.Result{Changed: true}
}
