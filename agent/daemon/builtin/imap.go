package builtin

import (
	"strings"
)

const capabilities = "IMAP4rev1 AUTH=PLAIN"

// imap supports the commands of RFC 9051 that a probe and a login need. It
// accepts any name and password, and has no mailbox.
func (ses *session) imap() {
	for line := range ses.commands("* OK [CAPABILITY " + capabilities + "] Roster's builtin server\r\n") {
		tag, rest, _ := strings.Cut(line, " ")
		if tag == "" {
			ses.say("* BAD a tag is missing\r\n")
			continue
		}
		word, _, _ := strings.Cut(rest, " ")
		switch strings.ToUpper(word) {
		case "CAPABILITY":
			ses.say("* CAPABILITY %s\r\n%s OK done\r\n", capabilities, tag)
		case "NOOP":
			ses.say("%s OK done\r\n", tag)
		case "LOGIN":
			ses.say("%s OK [CAPABILITY %s] logged in\r\n", tag, capabilities)
		case "LOGOUT":
			ses.say("* BYE see you\r\n%s OK done\r\n", tag)
			return
		default:
			ses.say("%s BAD not built\r\n", tag)
		}
	}
}
