package session

import (
	"errors"
	"slices"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"roster/internal/slice"
	"roster/internal/verify/mark"
)

// folder is what a session has seen of one folder, so that it fetches each header once.
type folder struct {
	validity uint32
	// headers has the line with the mark, if any, of each message that was fetched.
	headers map[imap.UID][]byte
}

// List implements Mailbox. It does not use SEARCH, because a server may index mail later or never.
func (s *IMAP) List(depth Depth) (items []Item, err error) {
	names := []string{inbox}
	if depth == Everywhere {
		if names, err = s.folderNames(); err != nil {
			return nil, err
		}
	}
	for _, name := range names {
		err := s.step(stepRead, func() error {
			found, err := s.scan(name, depth)
			if isIMAPRefusal(err) { // another session may have deleted a message
				found, err = s.scan(name, depth)
			}
			if isIMAPRefusal(err) && name != inbox {
				return nil
			}
			items = append(items, found...)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return items, nil
}

// folderNames returns the folders that hold mail. A spam folder may have any name.
func (s *IMAP) folderNames() ([]string, error) {
	holdsNoMail := func(a imap.MailboxAttr) bool {
		return a == imap.MailboxAttrNoSelect || a == imap.MailboxAttrNonExistent || a == imap.MailboxAttrAll
	}
	names := []string{inbox}
	err := s.step(stepRead, func() error {
		all, err := s.client.List("", "*", nil).Collect()
		for _, f := range all {
			if f.Mailbox != inbox && !slices.ContainsFunc(f.Attrs, holdsNoMail) {
				names = append(names, f.Mailbox)
			}
		}
		return err
	})
	return names, err
}

func (s *IMAP) examine(name string) (*imap.SelectData, error) {
	return s.client.Select(name, &imap.SelectOptions{ReadOnly: true}).Wait()
}

// scan lists all UIDs each time. If several nodes of Stalwart deliver at once, a lower one may appear later.
func (s *IMAP) scan(name string, depth Depth) (items []Item, _ error) {
	state, err := s.examine(name)
	if err != nil || state.NumMessages == 0 {
		return nil, err
	}
	f := s.folders[name]
	if f == nil || f.validity != state.UIDValidity {
		f = &folder{validity: state.UIDValidity, headers: make(map[imap.UID][]byte)}
		s.folders[name] = f
	}
	newest := imap.SeqSet{{Start: state.NumMessages - min(state.NumMessages, uint32(depth)) + 1}}
	listed, err := s.client.Fetch(newest, &imap.FetchOptions{UID: true}).Collect()
	if err != nil {
		return nil, err
	}
	uids := slice.Map(listed, func(m *imapclient.FetchMessageBuffer) imap.UID { return m.UID })
	if err := s.fetchHeaders(f, uids); err != nil {
		return nil, err
	}
	for _, uid := range uids {
		if m, marked := mark.OfHeader(f.headers[uid]); marked {
			items = append(items, Item{Mark: m, folder: name, number: uint32(uid)})
		}
	}
	return items, nil
}

// fetchHeaders adds the headers that the folder lacks. It asks for one range, which keeps the command short.
func (s *IMAP) fetchHeaders(f *folder, uids []imap.UID) error {
	unseen := slice.Filter(uids, func(uid imap.UID) bool {
		_, seen := f.headers[uid]
		return !seen && uid != 0 // a notice of new flags may have no UID
	})
	if len(unseen) == 0 {
		return nil
	}
	section := imap.FetchItemBodySection{Specifier: imap.PartSpecifierHeader, HeaderFields: []string{mark.Header}}
	messages, err := s.fetch(imap.UIDSet{{Start: slices.Min(unseen), Stop: slices.Max(unseen)}}, section)
	for _, message := range messages {
		f.headers[message.UID] = message.BodySection[0].Bytes
	}
	return err
}

// fetch returns one section of some messages, and leaves them unread.
func (s *IMAP) fetch(set imap.NumSet, section imap.FetchItemBodySection) ([]*imapclient.FetchMessageBuffer, error) {
	section.Peek = true
	messages, err := s.client.Fetch(set, &imap.FetchOptions{UID: true, BodySection: []*imap.FetchItemBodySection{&section}}).Collect()
	return slices.DeleteFunc(messages, func(m *imapclient.FetchMessageBuffer) bool { return len(m.BodySection) == 0 }), err
}

// Read implements Mailbox.
func (s *IMAP) Read(item Item) error {
	return s.step(stepRead, func() error {
		if _, err := s.examine(item.folder); err != nil {
			return err
		}
		messages, err := s.fetch(imap.UIDSetNum(imap.UID(item.number)), imap.FetchItemBodySection{})
		if err != nil {
			return err
		}
		if len(messages) == 0 || !item.Mark.InBody(messages[0].BodySection[0].Bytes) {
			return errContent
		}
		return nil
	})
}

// Delete implements Mailbox.
func (s *IMAP) Delete(items []Item) error {
	byFolder := make(map[string][]imap.UID)
	for _, item := range items {
		byFolder[item.folder] = append(byFolder[item.folder], imap.UID(item.number))
	}
	var failures []error
	for name, uids := range byFolder {
		failures = append(failures, s.step(stepDelete, func() error { return s.expunge(name, imap.UIDSetNum(uids...)) }))
		delete(s.folders, name)
	}
	return errors.Join(failures...)
}

func (s *IMAP) expunge(name string, uids imap.UIDSet) error {
	state, err := s.client.Select(name, nil).Wait()
	if err != nil {
		return err
	}
	if state.UIDValidity != s.folders[name].validity {
		return errors.New("the server has given the messages new numbers")
	}
	deleted := &imap.StoreFlags{Op: imap.StoreFlagsAdd, Silent: true, Flags: []imap.Flag{imap.FlagDeleted}}
	refusal := s.client.Store(uids, deleted, nil).Close()
	if refusal == nil && !s.client.Caps().Has(imap.CapUIDPlus) {
		return &Error{Obstacle: unsupported, Answer: "the server lacks UID EXPUNGE, so the test messages are only marked as deleted"}
	}
	refusal = errors.Join(refusal, s.client.UIDExpunge(uids).Close())

	// Only the result counts. A server may refuse messages that another verifier has just deleted, and
	// may ignore both commands in a folder that it cannot write.
	if _, err := s.examine(name); err != nil {
		return err
	}
	left, err := s.client.Fetch(uids, &imap.FetchOptions{UID: true}).Collect()
	if len(left) > 0 {
		return errors.Join(refusal, errors.New("the test messages are still in "+name))
	}
	return err
}
