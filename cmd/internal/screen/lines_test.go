package screen

import "testing"

func TestAnUnchangedNoteIsNotRepeated(t *testing.T) {
	var log changeLog
	log.lines(Frame{Notes: []string{"imap drains: 2 sessions", "smtp drains"}})
	if got := log.lines(Frame{Notes: []string{"imap drains: 1 session", "smtp drains"}}); got != "imap drains: 1 session\n" {
		t.Errorf("it wrote %q", got)
	}
}
