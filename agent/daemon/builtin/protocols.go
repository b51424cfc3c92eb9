package builtin

import "strings"

// run speaks the service's protocol until one side ends it.
func (ses *session) run() {
	defer func() {
		_ = ses.conn.Close()
		s := ses.service
		s.d.mu.Lock()
		delete(s.sessions, ses)
		s.d.mu.Unlock()
	}()
	if ses.hook != nil && ses.hook(Session{Service: ses.service.name, Conn: ses.conn, Open: ses.open}) {
		return
	}
	switch ses.service.name {
	case "imap":
		ses.imap()
	case "jmap":
		ses.http(jmap)
	case "webdav":
		ses.http(webdav)
	case "exchange":
		ses.http(exchange)
	case "smtp-inbound", "smtp-outbound", "submission":
		ses.smtp("EHLO")
	case "lmtp":
		ses.smtp("LHLO")
	case "pop3":
		ses.lines("+OK Roster's builtin server\r\n", "QUIT", "+OK bye\r\n", "-ERR not built\r\n")
	case "managesieve":
		ses.lines("\"IMPLEMENTATION\" \"Roster builtin\"\r\nOK\r\n", "LOGOUT", "OK\r\n", "NO\r\n")
	default:
		ses.lines(ses.service.name+" Roster's builtin server\r\n", "QUIT", "", "")
	}
}

// lines runs a minimal line-based protocol after sending greeting. It answers the
// command `last` with `bye` and returns. It answers all other commands with `other`.
func (ses *session) lines(greeting, last, bye, other string) {
	for line := range ses.commands(greeting) {
		if strings.EqualFold(line, last) {
			ses.reply("%s", bye)
			return
		}
		ses.reply("%s", other)
	}
}

const capabilities = "IMAP4rev1 AUTH=PLAIN"

// imap supports the commands of RFC 9051 that a probe and a login need. It
// accepts any name and password, and has no mailbox.
func (ses *session) imap() {
	for line := range ses.commands("* OK [CAPABILITY " + capabilities + "] Roster's builtin server\r\n") {
		tag, rest, _ := strings.Cut(line, " ")
		if tag == "" {
			ses.reply("* BAD a tag is missing\r\n")
			continue
		}
		word, _, _ := strings.Cut(rest, " ")
		switch strings.ToUpper(word) {
		case "CAPABILITY":
			ses.reply("* CAPABILITY %s\r\n%s OK done\r\n", capabilities, tag)
		case "NOOP":
			ses.reply("%s OK done\r\n", tag)
		case "LOGIN":
			ses.reply("%s OK [CAPABILITY %s] logged in\r\n", tag, capabilities)
		case "LOGOUT":
			ses.reply("* BYE see you\r\n%s OK done\r\n", tag)
			return
		default:
			ses.reply("%s BAD not built\r\n", tag)
		}
	}
}

// smtp accepts mail and discards it (RFC 5321). While the service drains, a
// transaction in progress can finish, but no new one can begin.
func (ses *session) smtp(hello string) {
	mail, rcpt := false, false
	for line := range ses.commands("220 " + hostname + " ESMTP Roster's builtin server\r\n") {
		word, _, _ := strings.Cut(line, " ")
		switch word = strings.ToUpper(word); word {
		case hello:
			mail, rcpt = false, false
			ses.reply("250-%s\r\n250 8BITMIME\r\n", hostname)
		case "HELO":
			mail, rcpt = false, false
			ses.reply("250 %s\r\n", hostname)
		case "MAIL":
			if ses.draining() {
				ses.reply("421 4.3.2 %s is draining, try again\r\n", hostname)
				return
			}
			mail, rcpt = true, false
			ses.reply("250 2.1.0 ok\r\n")
		case "RCPT":
			if !mail {
				ses.reply("503 5.5.1 MAIL first\r\n")
				continue
			}
			rcpt = true
			ses.reply("250 2.1.5 ok\r\n")
		case "DATA":
			if !rcpt {
				ses.reply("503 5.5.1 RCPT first\r\n")
				continue
			}
			mail, rcpt = false, false
			if !ses.data() {
				return
			}
			ses.reply("250 2.0.0 taken and thrown away\r\n")
		case "RSET":
			mail, rcpt = false, false
			ses.reply("250 2.0.0 ok\r\n")
		case "NOOP":
			ses.reply("250 2.0.0 ok\r\n")
		case "QUIT":
			ses.reply("221 2.0.0 bye\r\n")
			return
		default:
			ses.reply("500 5.5.2 not built\r\n")
		}
	}
}

// data reads a message up to the line that has only a dot.
func (ses *session) data() (complete bool) {
	for line := range ses.commands("354 go on\r\n") {
		if line == "." {
			return true
		}
	}
	return false
}
