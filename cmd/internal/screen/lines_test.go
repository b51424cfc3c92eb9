package screen

import (
	"strings"
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAnUnchangedNoteIsNotRepeated(t *testing.T) {
	var log changeLog
	log.lines(Frame{Notes: []string{"imap drains: 2 sessions", "smtp drains"}})
	if got := log.lines(Frame{Notes: []string{"imap drains: 1 session", "smtp drains"}}); got != "imap drains: 1 session\n" {
		t.Errorf("it wrote %q", got)
	}
}

func TestACommandThatWaitsNamesAFailingStartOnce(t *testing.T) {
	var log changeLog
	for _, step := range []struct {
		message string
		isNew   bool
	}{
		{"process 71 ended: wrong password", true},
		{"process 72 ended: wrong password", false},
		{"process 73 ended: no such database", true},
	} {
		cause := reasons.With(reasons.New(reasons.DaemonFails, "daemons", "stalwart", "nodes", "mail-2"), reasons.Quote(step.message))
		got := log.lines(Frame{Status: &v1.Status{Findings: []*v1.Finding{{Cause: cause}}}, Waits: true})
		if strings.Contains(got, step.message) != step.isNew {
			t.Errorf("for %q it wrote %q", step.message, got)
		}
	}
}
