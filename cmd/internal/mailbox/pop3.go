package mailbox

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/emersion/go-imap/v2"
)

// pop3Session is the state of one connection (RFC 1939).
type pop3Session struct {
	server   *Server
	user     string
	loggedIn bool
	messages []Message // the inbox at the login
	deleted  imap.UIDSet
}

func (s *Server) servePOP3(conn net.Conn) {
	session := &pop3Session{server: s}
	lines := bufio.NewScanner(conn)
	lines.Buffer(nil, maxLine)
	verb, reply := "", "+OK Roster's builtin server"
	for {
		_ = conn.SetDeadline(time.Now().Add(maxSilence)) // the write shows a closed connection
		if _, err := fmt.Fprint(conn, reply, "\r\n"); err != nil || verb == "QUIT" || !lines.Scan() {
			return
		}
		word, argument, _ := strings.Cut(lines.Text(), " ")
		verb = strings.ToUpper(word)
		if text, err := session.answer(verb, argument); err != nil {
			reply = "-ERR " + err.Error()
		} else {
			reply = "+OK " + text
		}
	}
}

// answer returns what follows +OK, without the last line end.
func (p *pop3Session) answer(verb, argument string) (string, error) {
	switch {
	case verb == "CAPA":
		return multiline([]byte("USER\nTOP\nUIDL\nRESP-CODES\nAUTH-RESP-CODE\n")), nil
	case verb == "QUIT" && len(p.deleted) == 0:
		return "bye", nil
	case verb == "USER" && !p.loggedIn:
		p.user = argument
		return "send PASS", nil
	}
	store, err := p.server.open()
	switch {
	case err != nil:
		return "", fmt.Errorf("[SYS/TEMP] %w", err)
	case p.loggedIn:
		return p.transact(store, verb, argument)
	case verb != "PASS" || p.user == "":
		return "", errors.New("send USER and PASS first")
	case !acceptsLogin(p.user, argument):
		return "", errors.New("[AUTH] wrong password")
	}
	p.loggedIn, p.messages = true, store.list()
	return "logged in", nil
}

// transact answers a command after the login.
func (p *pop3Session) transact(store *Store, verb, argument string) (string, error) {
	switch verb {
	case "STAT":
		return p.stat(), nil
	case "LIST":
		return p.list(argument, func(m Message) int { return len(m.Text) })
	case "UIDL":
		return p.list(argument, func(m Message) int { return int(m.UID) })
	case "RETR":
		m, err := p.message(argument)
		return multiline(m.Text), err
	case "TOP":
		return p.top(argument)
	case "DELE":
		m, err := p.message(argument)
		if err == nil {
			p.deleted.AddNum(m.UID)
		}
		return "deleted", err
	case "RSET":
		p.deleted = nil
		return "done", nil
	case "NOOP":
		return "done", nil
	case "QUIT":
		return "bye", store.remove(p.deleted)
	}
	return "", errors.New("unknown command")
}

func (p *pop3Session) message(number string) (Message, error) {
	n, err := strconv.Atoi(number)
	if err != nil || n < 1 || n > len(p.messages) || p.deleted.Contains(p.messages[n-1].UID) {
		return Message{}, errors.New("no such message")
	}
	return p.messages[n-1], nil
}

func (p *pop3Session) stat() string {
	count, size := 0, 0
	for _, m := range p.messages {
		if !p.deleted.Contains(m.UID) {
			count, size = count+1, size+len(m.Text)
		}
	}
	return fmt.Sprint(count, size)
}

// list returns a value of one message, or of all if number is empty.
func (p *pop3Session) list(number string, value func(Message) int) (string, error) {
	if number != "" {
		m, err := p.message(number)
		return fmt.Sprintf("%s %d", number, value(m)), err
	}
	var lines []byte
	for i, m := range p.messages {
		if !p.deleted.Contains(m.UID) {
			lines = fmt.Appendln(lines, i+1, value(m))
		}
	}
	return multiline(lines), nil
}

func (p *pop3Session) top(arguments string) (string, error) {
	number, count, _ := strings.Cut(arguments, " ")
	most, err := strconv.Atoi(count)
	if err != nil || most < 0 {
		return "", errors.New("TOP needs a message and a number of lines")
	}
	m, err := p.message(number)
	emptyLine := []byte("\r\n\r\n")
	header, body, _ := bytes.Cut(m.Text, emptyLine)
	lines := slices.Collect(bytes.Lines(body))
	first := slices.Concat(lines[:min(most, len(lines))]...)
	return multiline(slices.Concat(header, emptyLine, first)), err
}

// multiline returns an answer whose text ends at a line with only a dot.
func multiline(text []byte) string {
	const status = "lines follow\r\n"
	if len(text) == 0 {
		return status + "." // DotWriter would add an empty line
	}
	var encoded strings.Builder
	dots := textproto.NewWriter(bufio.NewWriter(&encoded)).DotWriter()
	_, _ = dots.Write(text) // a Builder never fails
	_ = dots.Close()
	return status + strings.TrimSuffix(encoded.String(), "\r\n")
}
