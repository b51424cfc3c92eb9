package builtin

import (
	"strings"
)

// smtp accepts mail and discards it (RFC 5321). While the service drains, a
// transaction in progress can finish, but no new one can begin.
func (ses *session) smtp(hello string) {
	mail, rcpt := false, false
	for line := range ses.commands("220 " + hostname + " ESMTP Roster's builtin server\r\n") {
		word, _, _ := strings.Cut(line, " ")
		switch word = strings.ToUpper(word); word {
		case hello:
			mail, rcpt = false, false
			ses.say("250-%s\r\n250 8BITMIME\r\n", hostname)
		case "HELO":
			mail, rcpt = false, false
			ses.say("250 %s\r\n", hostname)
		case "MAIL":
			if ses.draining.Load() {
				ses.say("421 4.3.2 %s is draining, try again\r\n", hostname)
				return
			}
			mail, rcpt = true, false
			ses.say("250 2.1.0 ok\r\n")
		case "RCPT":
			if !mail {
				ses.say("503 5.5.1 MAIL first\r\n")
				continue
			}
			rcpt = true
			ses.say("250 2.1.5 ok\r\n")
		case "DATA":
			if !rcpt {
				ses.say("503 5.5.1 RCPT first\r\n")
				continue
			}
			mail, rcpt = false, false
			if !ses.data() {
				return
			}
			ses.say("250 2.0.0 taken and thrown away\r\n")
		case "RSET":
			mail, rcpt = false, false
			ses.say("250 2.0.0 ok\r\n")
		case "NOOP":
			ses.say("250 2.0.0 ok\r\n")
		case "QUIT":
			ses.say("221 2.0.0 bye\r\n")
			return
		default:
			ses.say("500 5.5.2 not built\r\n")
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
