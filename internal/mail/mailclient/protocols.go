package mailclient

import "strings"

// protocol describes the differences between the line-based mail protocols.
type protocol struct {
	// greeting has the prefixes of a good greeting.
	greeting []string
	// ok is the prefix of a successful answer. more is that of an answer that asks for a further line.
	ok, more string
	// features is the command that lists the server's features. It is empty if the greeting has them.
	features string
	// featuresOptional is true if a server may lack that command.
	featuresOptional  bool
	startTLS, goodbye string
	// tags means that each command starts with a tag.
	tags bool
	// hasCodes means that each line of an answer begins with a number, as in SMTP.
	hasCodes bool
	// answer reads the answer to a command, or the greeting for "". Its last line has the result.
	answer func(c *Conn, command string) ([]string, error)
	// login is nil if the protocol has none here.
	login func(c *Conn, user, password string) error
}

var smtp = protocol{
	greeting: []string{"220"}, ok: "2", more: "3", features: "EHLO", startTLS: "STARTTLS", goodbye: "QUIT",
	hasCodes: true, answer: readSMTP, login: loginSMTP,
}

// protocols has the protocol of each service.
var protocols = map[string]protocol{
	// RFC 9051
	"imap": {
		greeting: []string{"* OK", "* PREAUTH"}, ok: "OK", more: "+", features: "CAPABILITY", startTLS: "STARTTLS", goodbye: "LOGOUT",
		tags: true, answer: readIMAP, login: loginIMAP,
	},
	"smtp-inbound":  smtp,
	"smtp-outbound": smtp,
	"submission":    smtp,
	// RFC 2033
	"lmtp": {
		greeting: []string{"220"}, ok: "2", more: "3", features: "LHLO", startTLS: "STARTTLS", goodbye: "QUIT",
		hasCodes: true, answer: readSMTP,
	},
	// RFC 1939, RFC 2449, RFC 2595, RFC 5034
	"pop3": {
		greeting: []string{"+OK"}, ok: "+OK", more: "+", features: "CAPA", featuresOptional: true, startTLS: "STLS", goodbye: "QUIT",
		answer: readPOP3, login: loginPOP3,
	},
	// RFC 5804
	"managesieve": {greeting: []string{"OK"}, ok: "OK", startTLS: "STARTTLS", goodbye: "LOGOUT", answer: readSieve},
}

// Speaks reports whether this package knows the protocol of a service.
func Speaks(service string) bool { return protocols[service].answer != nil }

// IsSMTP reports whether the protocol of a service is SMTP. LMTP does not count.
func IsSMTP(service string) bool { return protocols[service].features == smtp.features }

// KnowsProtocol is like Speaks, for the service of the connection.
func (c *Conn) KnowsProtocol() bool { return c.protocol.answer != nil }

// readIMAP removes the tag from the last line.
func readIMAP(c *Conn, command string) ([]string, error) {
	lines, err := c.lines(func(line string) bool { return command == "" || beginsWithOneOf(line, c.prefix(), "+") })
	if err == nil && command != "" {
		lines[len(lines)-1] = strings.TrimPrefix(lastOf(lines), c.prefix())
	}
	return lines, err
}

func readSMTP(c *Conn, _ string) ([]string, error) {
	return c.lines(func(line string) bool { return len(line) < 4 || line[3] != '-' })
}

// readPOP3 reads further lines only for CAPA. After other commands that have some, the caller reads them.
func readPOP3(c *Conn, command string) ([]string, error) {
	result, err := c.lines(func(string) bool { return true })
	if err != nil || command != "CAPA" || !strings.HasPrefix(result[0], "+OK") {
		return result, err
	}
	features, err := c.lines(func(line string) bool { return line == "." })
	return append(features, result...), err
}

func readSieve(c *Conn, _ string) ([]string, error) {
	return c.lines(func(line string) bool { return !strings.HasPrefix(line, `"`) })
}
