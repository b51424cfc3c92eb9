package mailclient

import (
	"regexp"
	"slices"
	"strings"

	"roster/internal/mail/smtpreply"
)

// Subject says whom a refusal is about.
type Subject uint8

const (
	// Server means that any client would get this refusal.
	Server Subject = iota
	// Limit means that the caller has come too often, or too early. It would succeed later.
	Limit
	// Policy means that a policy refuses the caller.
	Policy
	// Password means that the server has refused a login, and named no other cause. So an unclear refusal
	// counts as a wrong password, because more attempts could lock the account.
	Password
	// Unclear means that the refusal of another command names no cause.
	Unclear
)

// Refusal means that the server has refused a command, or the whole connection.
type Refusal struct {
	// Command is the command's first word. It is empty for the greeting.
	Command string
	// LastLine is that of the answer, without IMAP's tag.
	LastLine string
	// Text is the whole result. In SMTP, that may be more than the last line.
	Text  string
	About Subject
	// OnlyForCaller is true if the server would certainly serve another caller, or this one later.
	OnlyForCaller bool
}

func (r *Refusal) Error() string { return r.Text }

func (c *Conn) refusal(verb string, lines []string) *Refusal {
	r := &Refusal{Command: verb, LastLine: lastOf(lines), Text: lastOf(lines)}
	switch {
	case c.protocol.hasCodes:
		r.Text = wholeReply(lines)
		r.About = aboutReply(verb, r.Text)
		r.OnlyForCaller = r.About != Password && smtpreply.OnlyForCaller(stepOf(verb), r.Text)
	case verb != "":
		r.About = AboutResponse(verb, r.Text)
		r.OnlyForCaller = r.About == Limit
	}
	return r
}

// wholeReply returns an SMTP reply as one line. It leaves out lines with another code than the last one:
// postscreen begins a good greeting before it refuses a client.
func wholeReply(lines []string) string {
	last := lastOf(lines)
	if len(last) < len("250 ") {
		return last
	}
	code := last[:len("250")]
	var texts []string
	for _, line := range lines[:len(lines)-1] {
		if text, same := strings.CutPrefix(line, code+"-"); same {
			texts = append(texts, text)
		}
	}
	if len(texts) == 0 {
		return last
	}
	return code + " " + strings.Join(texts, " ") + last[len(code):]
}

func stepOf(verb string) smtpreply.Step {
	switch verb {
	case "":
		return smtpreply.Greeting
	case "MAIL":
		return smtpreply.Sender
	case "RCPT", "DATA", "RSET":
		return smtpreply.Recipient
	}
	return smtpreply.Hello
}

// aboutReply returns the subject of a refusal in SMTP or LMTP.
func aboutReply(verb, reply string) Subject {
	if verb == "AUTH" && strings.HasPrefix(reply, "5") {
		return Password
	}
	switch smtpreply.Of(stepOf(verb), reply) {
	case smtpreply.ServerFails:
		return Server
	case smtpreply.Limited, smtpreply.Greylisted:
		return Limit
	case smtpreply.CallerRefused:
		return Policy
	}
	return Unclear
}

// The codes are those of RFC 5530, 2449 and 3206. Some servers have only words.
var (
	ofPassword = regexp.MustCompile(`(?i)\[(AUTHENTICATIONFAILED|AUTH)\]`)
	ofLimit    = regexp.MustCompile(`(?i)\[(LIMIT|IN-?USE|LOGIN-DELAY)\]|maximum number of connections|too many (concurrent|connections|requests)`)
	ofServer   = regexp.MustCompile(`(?i)\[(SERVERBUG|CONTACTADMIN|SYS/\w+)\]|unavailable|temporar|internal`)
)

var loginVerbs = []string{"LOGIN", "AUTHENTICATE", "USER", "PASS", "AUTH"}

// AboutResponse returns the subject of the refusal of a command in IMAP or POP3. verb may be empty.
func AboutResponse(verb, response string) Subject {
	isLogin := slices.Contains(loginVerbs, verb)
	switch {
	case isLogin && ofPassword.MatchString(response):
		return Password
	case ofLimit.MatchString(response):
		return Limit
	case ofServer.MatchString(response):
		return Server
	case isLogin:
		return Password
	}
	return Unclear
}
