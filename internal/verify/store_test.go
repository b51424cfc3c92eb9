package verify

import (
	"bytes"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
	"github.com/emersion/go-imap/v2/imapserver/imapmemserver"
)

const inbox, spam = "INBOX", "Unwanted"

// store is one mailbox. Tests, POP3 and JMAP reach it through an IMAP session of its own.
type store struct {
	user   *imapmemserver.User
	mu     sync.Mutex
	client *imapclient.Client
}

type stored struct {
	folder string
	uid    imap.UID
	flags  []imap.Flag
	text   []byte
}

func (m stored) id() string { return fmt.Sprint(m.folder, m.uid) }

func newStore(t *testing.T) *store {
	s, l := &store{user: imapmemserver.NewUser(address, password)}, listen(t)
	must(0, s.user.Create(inbox, nil))
	must(0, s.user.Create(spam, nil))
	go (&node{store: s}).serveIMAP(l, nil)
	s.client = must(imapclient.DialInsecure(l.Addr().String(), nil))
	t.Cleanup(func() { s.client.Close() })
	must(0, s.client.Login(address, password).Wait())
	return s
}

func (s *store) put(folder string, text []byte, flags ...imap.Flag) {
	must(s.user.Append(folder, bytes.NewReader(text), &imap.AppendOptions{Flags: flags}))
}

func (s *store) messages(folders ...string) (all []stored) {
	s.mu.Lock()
	defer s.mu.Unlock()
	options := &imap.FetchOptions{UID: true, Flags: true, BodySection: []*imap.FetchItemBodySection{{Peek: true}}}
	for _, folder := range folders {
		must(s.client.Select(folder, nil).Wait())
		for _, m := range must(s.client.Fetch(imap.UIDSet{{Start: 1}}, options).Collect()) {
			if len(m.BodySection) > 0 {
				all = append(all, stored{folder, m.UID, m.Flags, m.BodySection[0].Bytes})
			}
		}
	}
	return all
}

func (s *store) remove(ids ...string) {
	all := s.messages(inbox, spam)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range all {
		if uid := imap.UIDSetNum(m.uid); slices.Contains(ids, m.id()) {
			must(s.client.Select(m.folder, nil).Wait())
			must(s.client.Store(uid, &imap.StoreFlags{Flags: []imap.Flag{imap.FlagDeleted}}, nil).Collect())
			must(s.client.UIDExpunge(uid).Collect())
		}
	}
}

func (s *store) contents() (all []string) {
	for _, m := range s.messages(inbox, spam) {
		all = append(all, fmt.Sprintf("%s %v %s", m.id(), m.flags, m.text))
	}
	return all
}
