package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"roster/client"
	"roster/cmd/internal/exit"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

type checklistItem struct {
	Name, State string
	Causes      []struct{ Code string }
	Acceptance  struct{ Reason, Actor string }
}

// item returns one item of the checklist. Some other item is always open.
func (c *ownCluster) item(name string) checklistItem {
	c.t.Helper()
	out, err := c.as(c.adminDir(), "doctor", "-o", "json")
	if exit.Code(err) != exit.Changes {
		c.t.Fatalf("doctor ends with %v", err)
	}
	items := decode[struct{ Items []checklistItem }](c.t, out).Items
	return items[slices.IndexFunc(items, func(item checklistItem) bool { return item.Name == name })]
}

func (c *ownCluster) openItems() int {
	c.t.Helper()
	return decode[struct {
		OpenItems int `json:"open_items"`
	}](c.t, c.admin("status", "-o", "json")).OpenItems
}

func TestAnOperatorAcceptsAnItemAndWithdrawsThat(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	c.until("the first snapshot", func() bool { return c.item("snapshots").State == "closed" })
	before := c.openItems()
	anna, viewer := c.user("anna", "operator"), c.user("ben", "viewer")
	for _, refused := range []struct{ user, items, reason string }{
		{viewer, "on-call", "WRONG_ROLE"}, {anna, "on-call,safety", reasons.ItemUnsafe}, {anna, "on-call,oncall", reasons.NoSuchItem},
	} {
		if _, err := c.as(refused.user, "doctor", "--accept", refused.items, "--reason", "we know"); client.Reason(err) != refused.reason {
			t.Errorf("accepting %s ends with %v", refused.items, err)
		}
	}
	if state := c.item("on-call").State; state != "open" {
		t.Errorf("after the refusals, the item is %s", state)
	}

	if _, err := c.as(anna, "doctor", "--accept", "on-call,members", "--reason", "a test site"); exit.Code(err) != exit.Changes {
		t.Fatalf("accepting ends with %v", err)
	}
	item := c.item("on-call")
	if item.State != "accepted" || item.Acceptance.Reason != "a test site" || item.Acceptance.Actor != "roster://c/operator/anna" || c.openItems() != before-2 {
		t.Errorf("the item is %+v, and %d of %d are still open", item, c.openItems(), before)
	}
	if _, err := c.as(anna, "doctor", "--withdraw", "on-call"); exit.Code(err) != exit.Changes || c.item("on-call").State != "open" {
		t.Errorf("withdrawing ends with %v, and the item is %+v", err, c.item("on-call"))
	}
}

// The members are on loopback, so only they can tell that the caller shares their host.
func TestASnapshotOnAMembersHostIsNoBackup(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	c.backup()
	item := c.item("backup")
	if item.State != "open" || len(item.Causes) != 2 || item.Causes[0].Code != reasons.BackupMissing || item.Causes[1].Code != reasons.RecoveryFileMissing {
		t.Errorf("the item is %+v", item)
	}
}

func TestAFailedNightlySnapshotIsShownAndTheNextOneRestoresTheCluster(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	second := c.addVoter("m2")
	c.until("the first snapshots", func() bool { return c.item("snapshots").State == "closed" })
	folder := filepath.Join(second.dir, "nightly")
	must(os.RemoveAll(folder))
	writeFile(t, folder, "no folder")
	c.admin("member", "snapshot", "m2")
	c.until("the failure is shown", func() bool {
		causes := c.item("snapshots").Causes
		return len(causes) == 1 && causes[0].Code == reasons.NightlyFails
	})
	c.admin("freeze", "--for", "1h", "--reason", "m2 still votes")

	must(os.Remove(folder))
	c.until("m2 has the freeze", func() bool { return len(second.member.State().Freezes()) == 1 })
	c.admin("member", "snapshot", "m2")
	c.until("the item is closed", func() bool { return c.item("snapshots").State == "closed" })
	c.first.stop()
	second.stop()
	files, _ := filepath.Glob(filepath.Join(folder, "*.snapshot"))
	if len(files) == 0 {
		t.Fatal("m2 has no snapshot")
	}
	restored := c.newMember("m1")
	c.ok(restored.with("member", "restore", "--from", files[0])...)
	c.start(restored)
	c.until("the restored member has the freeze", func() bool { return len(restored.member.State().Freezes()) == 1 })
}

func TestKeepDeletesOnlyTheOldestSnapshotsOfTheCluster(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c, dir := startOwnCluster(t), t.TempDir()
	var old []string
	for _, name := range []string{"c-2020-01-01.snapshot", "c-2020-01-02.snapshot", "notes"} {
		old = append(old, writeFile(t, filepath.Join(dir, name), "old"))
	}
	c.admin("member", "snapshot", "save", "--keep", "2", dir)
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	if len(files) != 3 || files[0] != old[1] || files[2] != old[2] {
		t.Fatalf("the folder has %v", files)
	}
	c.ok("member", "snapshot", "inspect", files[1])
}
