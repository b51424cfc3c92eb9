// Package mailbox is the mail server of `roster dev`: one inbox and one folder of files, in memory. All
// nodes share them. It opens no port and no connection, so it cannot relay mail.
//
// Scripts may use any name with `roster dev`. So mail for every address goes to the one inbox, and every
// login opens it. Only User needs the right password.
//
// The package must not know agents or members. Begin reading at Server.Serve.
package mailbox

import (
	"errors"
	"io"
	"log"
	"sync/atomic"

	"roster/agent/daemon/builtin"
)

// The account for `roster verify`. Its password is not a secret.
const (
	User     = "probe@roster.invalid"
	Password = "dev"
)

// hostname is the name in the greetings.
const hostname = "builtin.roster.invalid"

// ErrStoreLost means that a server cannot reach the store.
var ErrStoreLost = errors.New("the mail store cannot be reached")

// noLog keeps the libraries from writing into the picture on the terminal.
var noLog = log.New(io.Discard, "", 0)

// Server is the mail server of one node. Its methods are safe for concurrent use.
type Server struct {
	shared *Store
	// reached is nil while the server is cut off. Sessions get it from open, for each command.
	reached atomic.Pointer[Store]
}

// NewServer returns a server that reaches the store.
func NewServer(store *Store) *Server {
	s := &Server{shared: store}
	s.Attach()
	return s
}

// Detach cuts the server off from the store, and reports whether it had it. The server still greets.
func (s *Server) Detach() bool { return s.reached.Swap(nil) != nil }

// Attach gives the server its store, and reports whether it lacked it.
func (s *Server) Attach() bool { return s.reached.Swap(s.shared) == nil }

func (s *Server) open() (*Store, error) {
	store := s.reached.Load()
	if store == nil {
		return nil, ErrStoreLost
	}
	return store, nil
}

// Inbox reads the messages, as a session does. The oldest comes first.
func (s *Server) Inbox() ([]Message, error) {
	store, err := s.open()
	if err != nil {
		return nil, err
	}
	return store.list(), nil
}

// Serve is for builtin.Driver.ServeWith.
func (s *Server) Serve(session builtin.Session) bool {
	switch session.Service {
	case "smtp-inbound", "smtp-outbound", "submission", "lmtp":
		s.serveSMTP(session)
	case "imap":
		s.serveIMAP(session.Conn)
	case "pop3":
		s.servePOP3(session.Conn)
	case "jmap":
		serveHTTP(session, s.jmap())
	case "webdav":
		serveHTTP(session, s.webdav())
	default:
		return false
	}
	return true
}

func acceptsLogin(user, password string) bool { return user != User || password == Password }
