package probe

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/internal/mail/smtpreply"
	v1 "roster/proto/roster/v1"
)

// protocol describes the differences between the line-based mail protocols.
type protocol struct {
	// greeting has the prefixes of a good greeting.
	greeting []string
	// ok is the prefix of a successful answer.
	ok string
	// features is the command that lists the server's features. It is empty if
	// the greeting has them.
	features string
	starttls string
	goodbye  string
	// tags means that each command starts with a tag.
	tags bool
	// answer reads one answer. Its last line has the result.
	answer func(s *Session, command string) ([]string, error)
}

var (
	smtp      = protocol{greeting: []string{"220"}, ok: "2", features: "EHLO probe.roster.invalid", starttls: "STARTTLS", goodbye: "QUIT", answer: readSMTP}
	protocols = map[string]protocol{
		// RFC 9051 §7.1
		"imap":          {greeting: []string{"* OK", "* PREAUTH"}, ok: "OK", features: "CAPABILITY", starttls: "STARTTLS", goodbye: "LOGOUT", tags: true, answer: readIMAP},
		"smtp-inbound":  smtp,
		"smtp-outbound": smtp,
		"submission":    smtp,
		// RFC 2033
		"lmtp": {greeting: []string{"220"}, ok: "2", features: "LHLO probe.roster.invalid", starttls: "STARTTLS", goodbye: "QUIT", answer: readSMTP},
		// RFC 1939, RFC 2449, RFC 2595
		"pop3": {greeting: []string{"+OK"}, ok: "+OK", features: "CAPA", starttls: "STLS", goodbye: "QUIT", answer: readPOP3},
		// RFC 5804
		"managesieve": {greeting: []string{"OK"}, ok: "OK", starttls: "STARTTLS", goodbye: "LOGOUT", answer: readSieve},
	}
)

func (s *Session) readGreeting() error {
	var err error
	if s.greeting, err = s.protocol.answer(s, ""); err != nil {
		return err
	}
	last := s.greeting[len(s.greeting)-1]
	if !slices.ContainsFunc(s.protocol.greeting, func(prefix string) bool { return strings.HasPrefix(last, prefix) }) {
		return s.aimedAtCaller(smtpreply.Greeting, last, unexpected(last))
	}
	return nil
}

// aimedAtCaller adds errLimited or errPolicy to the error for an SMTP reply that has such a meaning.
func (s *Session) aimedAtCaller(step smtpreply.Step, reply string, err error) error {
	if s.protocol.ok != smtp.ok {
		return err
	}
	switch smtpreply.Of(step, reply) {
	case smtpreply.Limited, smtpreply.Greylisted:
		return fmt.Errorf("%w: %w", errLimited, err)
	case smtpreply.CallerRefused:
		return fmt.Errorf("%w: %w", errPolicy, err)
	}
	return err
}

// greet reads the greeting, and compares the port's use of TLS with the
// setting.
func (s *Session) greet() error {
	if err := s.readGreeting(); err != nil {
		return err
	}
	configured := s.endpoint.GetTls()
	switch {
	case s.Encrypted():
		if configured != v1.Tls_TLS_IMPLICIT {
			return wrongTLS(configured, v1.Tls_TLS_IMPLICIT)
		}
		return nil
	case configured == v1.Tls_TLS_STARTTLS:
		offered, err := s.StartTLS()
		if err == nil && !offered {
			err = wrongTLS(configured, v1.Tls_TLS_NONE)
		}
		return err
	case configured == v1.Tls_TLS_IMPLICIT:
		right := v1.Tls_TLS_NONE
		if offered, err := s.Offers(s.protocol.starttls); err == nil && offered {
			right = v1.Tls_TLS_STARTTLS
		}
		return wrongTLS(configured, right)
	}
	return nil
}

// StartTLS starts TLS if the server offers it. It never sends a command that
// the server does not know.
func (s *Session) StartTLS() (offered bool, err error) {
	if s.Encrypted() {
		return true, nil
	}
	if offered, err = s.Offers(s.protocol.starttls); err != nil || !offered {
		return offered, err
	}
	if _, err := s.Ask(s.protocol.starttls); err != nil {
		return true, err
	}
	return true, s.handshake()
}

// Offers reports whether the server currently offers a feature. For SMTP, this
// also sends the EHLO that other commands need.
func (s *Session) Offers(feature string) (bool, error) {
	features := s.greeting
	if s.protocol.features != "" {
		var err error
		if features, err = s.Ask(s.protocol.features); err != nil {
			return false, err
		}
	}
	return strings.Contains(strings.ToUpper(strings.Join(features, "\n")), feature), nil
}

// AnswerError means that the server refused a command.
type AnswerError struct {
	// Command is the command's first word.
	Command string
	// Answer is the last line of the answer, without IMAP's tag.
	Answer string
}

func (e *AnswerError) Error() string { return fmt.Sprintf("%s: %v", e.Command, unexpected(e.Answer)) }

// Is makes errors.Is(err, ErrAnswer) true.
func (e *AnswerError) Is(target error) bool { return target == ErrAnswer }

// Ask sends a command and returns the lines of the answer. It returns an
// AnswerError if the server refuses the command.
func (s *Session) Ask(command string) ([]string, error) {
	line := command
	if s.protocol.tags {
		s.tag++
		line = s.prefix() + command
	}
	verb := strings.Fields(command)[0] // the arguments may be secret
	if err := s.writeLine(line); err != nil {
		return nil, fmt.Errorf("%s: %w", verb, classify(err))
	}
	lines, err := s.protocol.answer(s, command)
	if isClosed(err) {
		err = fmt.Errorf("%w: it closed the connection", ErrAnswer)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", verb, classify(err))
	}
	if last := lines[len(lines)-1]; !strings.HasPrefix(strings.ToUpper(last), s.protocol.ok) {
		return lines, &AnswerError{Command: verb, Answer: last}
	}
	return lines, nil
}

func (s *Session) prefix() string { return fmt.Sprintf("p%d ", s.tag) }

// lines reads lines until last returns true.
func (s *Session) lines(last func(line string) bool) ([]string, error) {
	var lines []string
	for range maxLines {
		line, err := s.line()
		if err != nil {
			if len(lines) > 0 && !isTimeout(err) {
				return nil, unexpected(lines[len(lines)-1])
			}
			return nil, err
		}
		lines = append(lines, line)
		if last(line) {
			return lines, nil
		}
	}
	return nil, fmt.Errorf("%w: an answer without end", ErrAnswer)
}

// readIMAP reads an answer in IMAP, and removes the tag from its last line.
func readIMAP(s *Session, command string) ([]string, error) {
	lines, err := s.lines(func(line string) bool { return command == "" || strings.HasPrefix(line, s.prefix()) })
	if err == nil && command != "" {
		lines[len(lines)-1] = strings.TrimPrefix(lines[len(lines)-1], s.prefix())
	}
	return lines, err
}

// readSMTP reads an answer in SMTP.
func readSMTP(s *Session, _ string) ([]string, error) {
	return s.lines(func(line string) bool { return len(line) < 4 || line[3] != '-' })
}

// readPOP3 reads an answer in POP3. Of the commands used here, only CAPA has a
// multi-line answer.
func readPOP3(s *Session, command string) ([]string, error) {
	verdict, err := s.lines(func(string) bool { return true })
	if err != nil || command != "CAPA" || !strings.HasPrefix(verdict[0], "+OK") {
		return verdict, err
	}
	features, err := s.lines(func(line string) bool { return line == "." })
	return append(features, verdict...), err
}

// readSieve reads an answer in ManageSieve.
func readSieve(s *Session, _ string) ([]string, error) {
	return s.lines(func(line string) bool { return !strings.HasPrefix(line, `"`) })
}

// Close sends QUIT or LOGOUT, waits a short time for the answer, and closes the
// connection. The result of the probe is already known, so errors are ignored.
func (s *Session) Close() {
	defer s.disconnect()
	if s.protocol.goodbye == "" {
		return
	}
	s.stop()
	_ = s.raw.SetDeadline(time.Now().Add(goodbye))
	_, _ = s.Ask(s.protocol.goodbye)
}
