package fakestalwart

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// imap speaks IMAP4: logging in, one mailbox named INBOX, and waiting for mail.
func (s *session) imap() {
	s.endWith("* BYE Server shutting down.")
	s.say("* OK [CAPABILITY %s] Stalwart IMAP4rev2 at your service.", s.imapCapabilities())
	var user account
	for {
		line, err := s.line()
		if errors.Is(err, errGarbage) {
			if s.p.offence(s.remote, scanOffence, "") {
				return
			}
			s.say("* BAD [PARSE] Invalid tag.")
			continue
		} else if err != nil {
			return
		}
		tag, rest, _ := strings.Cut(line, " ")
		verb, arguments, _ := strings.Cut(rest, " ")
		verb = strings.ToUpper(verb)
		loggedIn := user.Name != ""
		if verb == "" {
			if !loggedIn && s.p.offence(s.remote, scanOffence, "") {
				return
			}
			s.say(`* BAD [PARSE] Missing command after tag "%s", found CRLF instead.`, tag)
			continue
		}
		switch verb {
		case "CAPABILITY":
			s.say("* CAPABILITY %s\r\n%s OK CAPABILITY completed", s.imapCapabilities(), tag)
		case "ID": // the version is always the same
			s.say(`* ID ("name" "Stalwart" "version" "1.0.0")`+"\r\n%s OK ID completed", tag)
		case "NOOP":
			s.say("%s OK NOOP completed", tag)
		case "LOGOUT":
			s.say("* BYE Stalwart IMAP4rev2 bids you farewell.\r\n%s OK LOGOUT completed", tag)
			return
		case "STARTTLS":
			if s.secure {
				s.say("%s NO Already in TLS mode.", tag)
				continue
			}
			s.say("%s OK Begin TLS negotiation now", tag)
			if s.startTLS() != nil {
				return
			}
		case "LOGIN", "AUTHENTICATE":
			if loggedIn {
				s.say("%s NO Already authenticated.", tag)
				continue
			}
			if !s.secure && !s.p.config().clearLogin {
				s.say("%s NO %s is disabled on the clear-text port.", tag, verb)
				continue
			}
			name, secret, err := s.imapCredentials(verb, arguments)
			if err != nil {
				return
			}
			s.p.waitOut(RedisLost)
			user, err = s.p.login(s, name, secret)
			switch {
			case errors.Is(err, errBanned), errors.Is(err, errNoRights):
				return
			case errors.Is(err, errLogin):
				s.say("%s NO [AUTHENTICATIONFAILED] %v", tag, err)
			case err != nil:
				s.say("%s NO [CONTACTADMIN] %v", tag, err)
			case !s.admit(user):
				s.say("%s NO [LIMIT] Too many concurrent requests", tag)
				return
			default:
				s.say("%s OK [CAPABILITY IMAP4rev2 IMAP4rev1 ENABLE ID IDLE NAMESPACE] Authentication successful", tag)
			}
		case "SELECT", "EXAMINE", "STATUS", "LIST", "FETCH", "SEARCH", "IDLE", "CLOSE":
			if !loggedIn {
				s.say("%s NO Not authenticated.", tag)
			} else if s.p.away() {
				s.say("%s NO [CONTACTADMIN] %v", tag, errAway)
			} else if s.mailbox(user, tag, verb, arguments) != nil {
				return
			}
		default:
			if !loggedIn && s.p.offence(s.remote, scanOffence, "") {
				return
			}
			s.say("%s BAD [PARSE] Unrecognized command '%s'.", tag, verb)
		}
	}
}

// admit gives the session to a user, unless the user has too many in this process.
func (s *session) admit(user account) bool {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	open := 0
	for other := range s.p.sessions {
		if other.imapUser == user.Name {
			open++
		}
	}
	if most := s.p.config().imapSessions; most > 0 && open >= most {
		return false
	}
	s.imapUser = user.Name
	return true
}

func (s *session) imapCapabilities() string {
	capabilities := "IMAP4rev2 IMAP4rev1 ENABLE SASL-IR LITERAL+ ID UTF8=ACCEPT AUTH=PLAIN AUTH=OAUTHBEARER AUTH=XOAUTH2"
	if !s.p.is016 && !s.secure && !s.p.config().clearLogin {
		capabilities = strings.Replace(capabilities, "AUTH=PLAIN AUTH=OAUTHBEARER AUTH=XOAUTH2", "LOGINDISABLED", 1)
	}
	if !s.secure {
		capabilities += " STARTTLS"
	}
	return capabilities
}

func (s *session) imapCredentials(verb, arguments string) (name, secret string, err error) {
	if verb == "LOGIN" {
		name, secret, _ = strings.Cut(arguments, " ")
		return unquote(name), unquote(secret), nil
	}
	_, initial, _ := strings.Cut(arguments, " ")
	if initial == "" {
		s.say("+ ")
		if initial, err = s.line(); err != nil {
			return "", "", err
		}
	}
	name, secret = plainCredentials(initial)
	return name, secret, nil
}

// plainCredentials reads the answer of SASL's PLAIN.
func plainCredentials(answer string) (name, secret string) {
	text, _ := base64.StdEncoding.DecodeString(answer)
	if parts := strings.Split(string(text), "\x00"); len(parts) == 3 {
		return parts[1], parts[2]
	}
	return "", ""
}

// mailbox answers commands about the messages of an account.
func (s *session) mailbox(user account, tag, verb, arguments string) error {
	uids, err := s.p.Store.uids(user.ID)
	if err != nil {
		s.say("%s NO [CONTACTADMIN] %v", tag, err)
		return nil
	}
	switch verb {
	case "SELECT", "EXAMINE":
		if !strings.EqualFold(unquote(arguments), "INBOX") {
			s.say("%s NO [NONEXISTENT] Mailbox does not exist.", tag)
			return nil
		}
		mode := map[string]string{"SELECT": "READ-WRITE", "EXAMINE": "READ-ONLY"}[verb]
		s.say("* %d EXISTS\r\n* 0 RECENT\r\n* FLAGS ()\r\n* OK [UIDVALIDITY 1] UIDs valid\r\n* OK [UIDNEXT %d] Next predicted UID\r\n%s OK [%s] %s completed",
			len(uids), len(uids)+1, tag, mode, verb)
		return nil
	case "STATUS":
		s.say(`* STATUS "INBOX" (MESSAGES %d)`, len(uids))
	case "LIST":
		s.say(`* LIST () "/" "INBOX"`)
	case "SEARCH":
		numbers := ""
		for i := range uids {
			numbers += fmt.Sprint(" ", i+1)
		}
		s.say("* SEARCH%s", numbers)
	case "FETCH": // one message or a range, always with the whole text
		var first, last int
		if n, _ := fmt.Sscanf(arguments, "%d:%d", &first, &last); n < 2 {
			last = first
		}
		for i := max(first, 1); i <= min(last, len(uids)); i++ {
			text, err := os.ReadFile(s.p.Store.path("mail", user.ID, uids[i-1]))
			if err != nil {
				return err
			}
			s.say("* %d FETCH (UID %d BODY[] {%d}\r\n%s)", i, i, len(text), text)
		}
	case "IDLE":
		return s.idle(user, tag, len(uids))
	}
	s.say("%s OK %s completed", tag, verb)
	return nil
}

// idle tells the client about new messages until it sends a line.
func (s *session) idle(user account, tag string, known int) error {
	s.say("+ Idling, send 'DONE' to stop.")
	done, told := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(told)
		for {
			published := s.p.mail.wait()
			if uids, err := s.p.Store.uids(user.ID); err == nil && len(uids) != known {
				known = len(uids)
				s.say(`* STATUS "INBOX" (MESSAGES %d UNSEEN %[1]d UIDNEXT %d UIDVALIDITY 1)`, known, known+1)
			}
			select {
			case <-published:
			case <-done:
				return
			}
		}
	}()
	if s.idleTimeout > 0 {
		_ = s.conn.SetReadDeadline(time.Now().Add(s.idleTimeout))
		defer func() { _ = s.conn.SetReadDeadline(time.Time{}) }()
	}
	_, err := s.line()
	close(done)
	<-told
	if errors.Is(err, os.ErrDeadlineExceeded) {
		s.say("* BYE IDLE timed out.")
	}
	if err == nil {
		s.say("%s OK IDLE completed", tag)
	}
	return err
}
