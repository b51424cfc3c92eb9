package fakestalwart

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"slices"
	"strconv"
	"strings"
	"time"
)

// tarpit is how long a client waits for the answer to a refused login or recipient.
const tarpit = 5 * time.Second

func (s *session) limitsSender() bool {
	c := s.p.config()
	return c.senderLimit && holds(c.senderLimitIf, map[string]string{"remote_ip": s.remote.String()})
}

// smtp receives mail, and puts accepted messages into the shared queue.
func (s *session) smtp() {
	c := s.p.config()
	limited := c.ipLimit && holds(c.ipLimitIf, map[string]string{"remote_ip": s.remote.String()})
	if limited && !s.p.Store.within("connect "+s.remote.String(), 5, time.Second) {
		return
	}
	s.endWith("421 4.3.0 " + c.hostname + " Server shutting down.")
	s.say("220 %s Stalwart ESMTP at your service", c.hostname)
	_, port, _ := net.SplitHostPort(s.conn.LocalAddr().String())
	submission := port != "25"
	var greeted, started bool // EHLO and MAIL were accepted
	var user account
	var m message
	for {
		line, err := s.line()
		if errors.Is(err, errGarbage) {
			for range max(strings.Count(line, "\n"), 1) { // each line of it is an unknown command
				if s.p.offence(s.remote, scanOffence, "") {
					return
				}
				s.say("500 5.5.1 Invalid command.")
			}
			continue
		} else if err != nil {
			return
		}
		verb, arguments, _ := strings.Cut(line, " ")
		switch verb = strings.ToUpper(verb); verb {
		case "EHLO", "HELO":
			if !submission && !strings.Contains(arguments, ".") {
				s.say("550 5.5.0 Invalid EHLO domain.")
				continue
			}
			greeted = true
			if verb == "HELO" {
				s.say("250 %s you had me at HELO", c.hostname)
			} else {
				s.smtpExtensions(c.hostname, submission)
			}
		case "STARTTLS":
			if s.secure {
				s.say("504 5.7.4 Already in TLS mode.")
				continue
			}
			s.say("220 2.0.0 Ready to start TLS.")
			if s.startTLS() != nil {
				return
			}
			greeted = false
		case "AUTH":
			if !submission {
				s.say("503 5.5.1 AUTH not allowed.")
				continue
			}
			found, err := s.smtpLogin(arguments)
			if found.Name == "" && err == nil {
				return
			}
			user = found
		case "MAIL":
			switch {
			case !greeted:
				s.say("503 5.5.1 Polite people say EHLO first.")
			case started:
				s.say("503 5.5.1 Multiple MAIL commands not allowed.")
			case submission && user.Name == "":
				s.say("503 5.5.1 You must authenticate first.")
			case user.Name != "" && !slices.Contains(user.Emails, path(arguments)):
				s.say("501 5.5.4 You are not allowed to send from this address.")
			default:
				m, started = message{From: path(arguments)}, true
				s.say("250 2.1.0 OK")
			}
		case "RCPT":
			if !started {
				s.say("503 5.5.1 MAIL is required first.")
			} else if !s.recipient(&m, path(arguments), user) {
				return
			}
		case "DATA":
			if len(m.To) == 0 {
				s.say("503 5.5.1 RCPT is required first.")
				continue
			}
			if s.receive(&m, user) != nil {
				return
			}
			m, started = message{}, false
		case "RSET":
			m, started = message{}, false
			s.say("250 2.0.0 OK")
		case "NOOP":
			s.say("250 2.0.0 OK")
		case "HELP":
			s.say("250 2.0.0 Help can be found at https://stalw.art")
		case "VRFY", "EXPN":
			s.say("252 2.5.1 %s is disabled.", verb)
		case "LHLO":
			s.say("502 5.5.1 Invalid command: EHLO expected.")
		case "QUIT":
			s.say("221 2.0.0 Bye.")
			return
		default:
			if user.Name == "" && s.p.offence(s.remote, scanOffence, "") {
				return
			}
			s.say("500 5.5.1 Invalid command.")
		}
	}
}

func (s *session) smtpExtensions(hostname string, submission bool) {
	lines := []string{hostname + " you had me at EHLO"}
	if !s.secure {
		lines = append(lines, "STARTTLS")
	}
	lines = append(lines, "SMTPUTF8", "SIZE 104857600", "REQUIRETLS", "PIPELINING", "NO-SOLICITING", "ENHANCEDSTATUSCODES", "CHUNKING", "BINARYMIME")
	switch {
	case submission && s.secure:
		lines = append(lines, "AUTH PLAIN LOGIN XOAUTH2 OAUTHBEARER")
	case submission:
		lines = append(lines, "AUTH XOAUTH2 OAUTHBEARER")
	}
	lines = append(lines, "8BITMIME")
	for i, line := range lines {
		separator := "-"
		if i == len(lines)-1 {
			separator = " "
		}
		s.say("250%s%s", separator, line)
	}
}

// smtpLogin answers AUTH PLAIN. If it returns neither an account nor an error, the
// login was refused.
func (s *session) smtpLogin(arguments string) (account, error) {
	mechanism, answer, _ := strings.Cut(arguments, " ")
	if !strings.EqualFold(mechanism, "PLAIN") || !s.secure {
		s.say("554 5.7.8 Authentication mechanism not supported.")
		return account{}, errLogin
	}
	if answer == "" {
		s.say("334 Go ahead.")
		var err error
		if answer, err = s.line(); err != nil {
			return account{}, nil
		}
	}
	name, secret := plainCredentials(answer)
	user, err := s.p.login(s, name, secret)
	switch {
	case errors.Is(err, errBanned):
		return account{}, nil
	case errors.Is(err, errLogin):
		s.pause(tarpit)
		s.say("535 5.7.8 Authentication credentials invalid.")
	case err != nil:
		s.say("454 4.7.0 Temporary authentication failure")
	default:
		s.say("235 2.7.0 Authentication succeeded.")
	}
	return user, err
}

// path returns the address in MAIL FROM:<…> or RCPT TO:<…>.
func path(arguments string) string {
	_, address, _ := strings.Cut(arguments, "<")
	address, _, _ = strings.Cut(address, ">")
	return address
}

// recipient answers RCPT and reports whether the session continues.
func (s *session) recipient(m *message, to string, user account) bool {
	_, known := s.p.known.Load(to) // also while the store is away
	var account string
	var local bool
	if !known {
		directory, err := s.p.directory()
		if err != nil || s.p.away() {
			s.say("451 4.4.3 Unable to verify address at this time.")
			return true
		}
		account, local = directory.find(to)
	}
	_, domain, _ := strings.Cut(m.From, "@")
	switch {
	case !known && !local && user.Name == "":
		s.pause(tarpit)
		s.say("550 5.1.2 Relay not allowed.")
	case local && account == "":
		banned := s.p.offence(s.remote, recipientOffence, to)
		s.pause(tarpit)
		s.say("550 5.1.2 Mailbox does not exist.")
		return !banned
	case s.limitsSender() && user.Name == "" && !s.p.Store.within(fmt.Sprintf("message %s %s", domain, to), 25, time.Hour):
		s.say("452 4.4.5 Rate limit exceeded, try again later.")
	default:
		if local {
			s.p.known.Store(to, true)
		}
		m.To = append(m.To, to)
		s.say("250 2.1.5 OK")
	}
	return true
}

// receive reads a message and puts it into the queue.
func (s *session) receive(m *message, sender account) error {
	s.say("354 Start mail input; end with <CRLF>.<CRLF>")
	for {
		line, err := s.in.ReadString('\n')
		if err != nil {
			return err
		}
		if strings.TrimRight(line, "\r\n") == "." {
			break
		}
		m.Data = append(m.Data, strings.TrimPrefix(line, ".")...)
	}
	parsed, err := mail.ReadMessage(bytes.NewReader(m.Data))
	hasAuthor := err == nil && parsed.Header.Get("From") != ""
	needsAuthor := !s.p.is016 && sender.Name == ""
	if needsAuthor && !hasAuthor {
		s.say("550 5.7.1 Missing author address in From header.")
		return nil
	}
	if s.p.takesNoWrites() {
		s.say("451 4.3.5 Unable to accept message at this time.")
		return nil
	}
	id, err := s.p.Store.enqueue(*m)
	if err != nil {
		s.say("451 4.3.5 Unable to accept message at this time.")
		return nil
	}
	number, _ := strconv.ParseInt(id, 10, 64)
	s.say("250 2.0.0 Message queued with id %x.", number)
	s.p.queue.look()
	s.p.Store.publish("queue")
	return nil
}
