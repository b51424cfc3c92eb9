package users

import (
	"errors"
	"strings"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/testmail"
)

// patience is how long a client waits for an answer.
const patience = time.Minute

// login returns a session that may last for limit.
func login(address, user string, limit time.Duration) (*testmail.IMAP, error) {
	return testmail.Dialer{Limit: limit}.Login(address+":143", user, accounts.Password)
}

// logout accepts any goodbye, since the user may be moved at the same moment.
func logout(s *testmail.IMAP) error {
	if err := s.Logout(); !errors.Is(err, testmail.ErrGoodbye) {
		return err
	}
	return nil
}

// work changes a mailbox and its index, and removes no delivered message.
func work(s *testmail.IMAP) error {
	if err := s.Select(); err != nil {
		return err
	}
	if err := s.Append("Subject: draft\r\n\r\ntext\r\n", `\Deleted`); err != nil {
		return err
	}
	if err := s.Do(`UID STORE 1:* +FLAGS.SILENT (\Seen)`, "EXPUNGE"); err != nil {
		return err
	}
	return logout(s)
}

// use logs in, runs commands in the INBOX, and returns the lines of their answers.
func use(address, user string, limit time.Duration, commands ...string) (all []string, _ error) {
	s, err := testmail.Dialer{Limit: limit}.Inbox(address+":143", user, accounts.Password)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	for _, command := range commands {
		lines, err := s.Ask(command)
		if err != nil {
			return nil, err
		}
		all = append(all, lines...)
	}
	return all, logout(s)
}

// idPrefix begins the last line of a message, so a message that is cut short counts as lost.
const idPrefix = "message "

// deliver makes one attempt of LMTP. sent reports whether the server may have got the whole message.
func deliver(address, user, id string) (sent bool, err error) {
	s, err := testmail.Dialer{Limit: patience, Name: "mx.example.org"}.LMTP(address + ":24")
	if err != nil {
		return false, err
	}
	defer s.Close()
	if err := s.Begin("sender@example.net", user); err != nil {
		return false, err
	}
	err = s.Finish("Subject: test\r\n\r\n" + strings.Repeat("Some text.\r\n", 100) + idPrefix + id + "\r\n")
	_ = s.WriteLine("QUIT") // a sender does not wait for this answer
	return true, err
}

func isBounce(err error) bool { return testmail.Code(err) >= 500 }
