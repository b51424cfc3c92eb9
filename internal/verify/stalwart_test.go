package verify

import (
	"testing"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"

	"roster/internal/verify/plan"
)

// Fetch hides the first message until the second one's header has been fetched, if the node says so.
func (s imapSession) Fetch(w *imapserver.FetchWriter, set imap.NumSet, options *imap.FetchOptions) error {
	if s.node.hidesFirst.Load() {
		if len(s.node.store.messages(inbox)) < 2 {
			return nil
		}
		set = imap.UIDSetNum(2)
		s.node.hidesFirst.Store(len(options.BodySection) == 0)
	}
	return s.UserSession.Fetch(w, set, options)
}

// Stalwart takes a UID before it stores the message, so a lower one may appear later.
func TestAMessageIsFoundThatAppearsAfterAHigherUID(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{}, plan.MX, plan.Submission, plan.IMAP).hidesFirst.Store(true)
	before := s.connections.Load()
	if round := s.expect(); int(s.connections.Load()-before) != len(round.GetResults())+1 {
		t.Error("only a further session has found it")
	}
	s.expectEmpty(s.store)
}
