package nightly

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// member is a Saver with a clock that the test sets.
type member struct {
	*Saver
	now   time.Time
	state io.WriterTo
}

type text string

func (s text) WriteTo(w io.Writer) (int64, error) { return strings.NewReader(string(s)).WriteTo(w) }

func newMember(dir string) *member {
	m := &member{now: time.Date(2030, 1, 10, 12, 0, 0, 0, time.UTC), state: text("first")}
	m.Saver = &Saver{
		Folder: Folder{Dir: filepath.Join(dir, "nightly"), Cluster: "mail"}, Log: slog.New(slog.DiscardHandler),
		Current: func() io.WriterTo { return m.state }, Now: func() time.Time { return m.now },
	}
	return m
}

func (m *member) names() (names []string) {
	entries, _ := os.ReadDir(m.Folder.Dir)
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOneSnapshotIsSavedEachNightAndTheLastFewStay(t *testing.T) {
	m := newMember(t.TempDir())
	m.SaveIfDue()
	others := []string{"mail-2040-01-01.snapshot", "mail-mine.snapshot", "other-2020-01-01.snapshot"}
	for _, name := range others {
		must(t, os.WriteFile(filepath.Join(m.Folder.Dir, name), nil, 0o600))
	}
	for range 10 * 24 {
		m.now = m.now.Add(time.Hour)
		m.state = text(m.now.Format(time.DateTime))
		m.SaveIfDue()
	}
	var want []string
	for _, day := range []string{"14", "15", "16", "17", "18", "19", "20"} {
		want = append(want, "mail-2030-01-"+day+".snapshot")
	}
	if got := m.names(); !slices.Equal(got, append(want, others...)) {
		t.Errorf("the folder has %v", got)
	}
	saved, _ := os.ReadFile(m.Folder.Path(m.now))
	if report := m.Report(); string(saved) != "2030-01-20 03:00:00" || report.Newest.UTC().Format(time.DateTime) != string(saved) {
		t.Errorf("the newest snapshot has the state of %s, and the report is %+v", saved, report)
	}
}

func TestAStateThatMayBeOldIsNotSaved(t *testing.T) {
	m := newMember(t.TempDir())
	m.state = nil
	if m.SaveIfDue() || len(m.names()) > 0 {
		t.Errorf("the folder has %v", m.names())
	}
}

func TestASnapshotLeavesSpaceForTheLogAndIsSavedOnceThereIsEnough(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=80m"); err != nil {
		t.Skipf("a small disk cannot be mounted here: %v", err)
	}
	t.Cleanup(func() { must(t, unix.Unmount(dir, 0)) })
	m := newMember(dir)
	m.SaveIfDue()
	first := m.Report().Newest

	filler := filepath.Join(dir, "filler")
	must(t, os.WriteFile(filler, make([]byte, 20<<20), 0o600))
	m.now = m.now.Add(24 * time.Hour)
	m.SaveIfDue()
	if report := m.Report(); report.Failure == "" || !report.Newest.Equal(first) || len(m.names()) != 1 {
		t.Errorf("on a full disk, the report is %+v, and the folder has %v", report, m.names())
	}

	must(t, os.Remove(filler))
	m.SaveIfDue()
	if report := m.Report(); report.Failure != "" || !report.Newest.Equal(m.now) {
		t.Errorf("with space, the report is %+v", report)
	}
}
