package mailbox

import (
	"io"
	"net"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"
	"github.com/emersion/go-imap/v2/imapserver/imapmemserver"
)

var errOnlyInbox = &imap.Error{Type: imap.StatusResponseTypeNo, Code: imap.ResponseCodeCannot, Text: "this server has only INBOX"}

func (s *Server) serveIMAP(conn net.Conn) {
	session := imapSession{Session: imapmemserver.NewUserSession(s.shared.account), server: s}
	server := imapserver.New(&imapserver.Options{
		NewSession:   func(*imapserver.Conn) (imapserver.Session, *imapserver.GreetingData, error) { return session, nil, nil },
		Caps:         imap.CapSet{imap.CapIMAP4rev1: {}, imap.CapUIDPlus: {}},
		InsecureAuth: true,
		Logger:       noLog,
	})
	serveOne(patientConn{conn}, server.Serve)
}

// patientConn lets a user try a drain with a connection that never logs in. The library would end that
// after 30 seconds.
type patientConn struct{ net.Conn }

func (c patientConn) SetReadDeadline(time.Time) error {
	return c.Conn.SetReadDeadline(time.Now().Add(maxSilence))
}

// imapSession adds the limits and the loss of the store to the library's session.
type imapSession struct {
	imapserver.Session
	server *Server
}

// reach returns the response for a lost store, or nil.
func (s imapSession) reach() error {
	if _, err := s.server.open(); err != nil {
		return &imap.Error{Type: imap.StatusResponseTypeNo, Code: imap.ResponseCodeUnavailable, Text: err.Error()}
	}
	return nil
}

func (s imapSession) Login(user, password string) error {
	if !acceptsLogin(user, password) {
		return imapserver.ErrAuthFailed
	}
	return s.reach()
}

func (imapSession) Create(string, *imap.CreateOptions) error         { return errOnlyInbox }
func (imapSession) Delete(string) error                              { return errOnlyInbox }
func (imapSession) Rename(string, string, *imap.RenameOptions) error { return errOnlyInbox }
func (imapSession) AppendLimit() uint32                              { return maxMessageSize }

func (s imapSession) Append(folder string, r imap.LiteralReader, options *imap.AppendOptions) (*imap.AppendData, error) {
	if folder != inbox {
		return nil, errOnlyInbox
	}
	text := make([]byte, r.Size())
	if _, err := io.ReadFull(r, text); err != nil {
		return nil, err
	}
	if err := s.reach(); err != nil {
		return nil, err
	}
	return s.server.shared.add(text, options)
}

func (s imapSession) Expunge(w *imapserver.ExpungeWriter, uids *imap.UIDSet) error {
	if err := s.reach(); err != nil {
		return err
	}
	if err := s.Session.Expunge(w, uids); err != nil {
		return err
	}
	return s.server.shared.forgetExpunged()
}

// Idle replaces that of the library, which misses a message that arrives while IDLE begins.
func (s imapSession) Idle(w *imapserver.UpdateWriter, stop <-chan struct{}) error {
	for {
		changed := s.server.shared.nextChange()
		if err := s.reach(); err != nil {
			return err
		}
		if err := s.Poll(w, true); err != nil {
			return err
		}
		select {
		case <-changed:
		case <-stop:
			return nil
		}
	}
}

func (s imapSession) Select(folder string, options *imap.SelectOptions) (*imap.SelectData, error) {
	if err := s.reach(); err != nil {
		return nil, err
	}
	return s.Session.Select(folder, options)
}

func (s imapSession) Status(folder string, options *imap.StatusOptions) (*imap.StatusData, error) {
	if err := s.reach(); err != nil {
		return nil, err
	}
	return s.Session.Status(folder, options)
}

func (s imapSession) Search(kind imapserver.NumKind, criteria *imap.SearchCriteria, options *imap.SearchOptions) (*imap.SearchData, error) {
	if err := s.reach(); err != nil {
		return nil, err
	}
	return s.Session.Search(kind, criteria, options)
}

func (s imapSession) Fetch(w *imapserver.FetchWriter, messages imap.NumSet, options *imap.FetchOptions) error {
	if err := s.reach(); err != nil {
		return err
	}
	return s.Session.Fetch(w, messages, options)
}

func (s imapSession) Store(w *imapserver.FetchWriter, messages imap.NumSet, flags *imap.StoreFlags, options *imap.StoreOptions) error {
	if err := s.reach(); err != nil {
		return err
	}
	return s.Session.Store(w, messages, flags, options)
}
