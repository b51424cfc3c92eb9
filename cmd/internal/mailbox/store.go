package mailbox

import (
	"bytes"
	"slices"
	"sync"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"
	"github.com/emersion/go-imap/v2/imapserver/imapmemserver"
)

// A full inbox drops its oldest messages, so that a load test can send for ever.
const (
	maxMessages    = 1000
	maxMessageSize = 1 << 20
	maxInboxSize   = 16 << 20
)

const inbox = "INBOX"

// Message is one message of the inbox. Its text never changes.
type Message struct {
	UID  imap.UID
	Text []byte
}

// Store has the mail and the files of a cluster.
type Store struct {
	account *imapmemserver.User
	files   *folder

	mu sync.Mutex
	// messages repeats the inbox of account, since the library gives texts only to an IMAP connection.
	messages []Message
	// changed is closed and replaced when a message comes or goes.
	changed chan struct{}
}

// NewStore returns an empty store.
func NewStore() *Store {
	s := &Store{account: imapmemserver.NewUser(User, Password), files: newFolder(), changed: make(chan struct{})}
	_ = s.account.Create(inbox, nil) // it fails only if the folder exists
	return s
}

func (s *Store) list() []Message {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.messages)
}

// nextChange returns a channel that is closed when a message comes or goes.
func (s *Store) nextChange() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed
}

func (s *Store) add(text []byte, options *imap.AppendOptions) (*imap.AppendData, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	added, err := s.account.Append(inbox, bytes.NewReader(text), options)
	if err != nil {
		return nil, err
	}
	s.messages = append(s.messages, Message{UID: added.UID, Text: text})
	return added, s.removeLocked(overflow(s.messages))
}

// overflow returns the oldest messages, as far as they exceed the limits.
func overflow(messages []Message) (oldest imap.UIDSet) {
	count, size := 0, 0
	for _, m := range slices.Backward(messages) {
		count, size = count+1, size+len(m.Text)
		if count > maxMessages || size > maxInboxSize {
			oldest.AddNum(m.UID)
		}
	}
	return oldest
}

func (s *Store) remove(uids imap.UIDSet) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.removeLocked(uids)
}

func (s *Store) removeLocked(uids imap.UIDSet) error {
	return s.changeLocked(func(session imapserver.Session) error {
		deleted := &imap.StoreFlags{Op: imap.StoreFlagsAdd, Silent: true, Flags: []imap.Flag{imap.FlagDeleted}}
		if err := session.Store(nil, uids, deleted, nil); err != nil {
			return err
		}
		s.messages = slices.DeleteFunc(s.messages, func(m Message) bool { return uids.Contains(m.UID) })
		return session.Expunge(nil, &uids)
	})
}

// forgetExpunged drops the messages that an IMAP session has expunged.
func (s *Store) forgetExpunged() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changeLocked(func(session imapserver.Session) error {
		found, err := session.Search(imapserver.NumKindUID, &imap.SearchCriteria{}, &imap.SearchOptions{})
		if err != nil {
			return err
		}
		left, _ := found.All.(imap.UIDSet)
		s.messages = slices.DeleteFunc(s.messages, func(m Message) bool { return !left.Contains(m.UID) })
		return nil
	})
}

// changeLocked calls change with a session on the inbox, and wakes the sessions in IDLE.
func (s *Store) changeLocked(change func(imapserver.Session) error) error {
	session := imapmemserver.NewUserSession(s.account)
	defer func() { _ = session.Close() }() // it never fails
	if _, err := session.Select(inbox, nil); err != nil {
		return err
	}
	err := change(session)
	close(s.changed)
	s.changed = make(chan struct{})
	return err
}
