// Package smtpreply says whom a reply of an SMTP or LMTP server is about: the server, the caller or an
// address. Only the first says something about health. The package is pure, and must not know a mail server.
package smtpreply

import (
	"cmp"
	"regexp"
	"strings"
)

// Meaning is what a reply says.
type Meaning uint8

const (
	// Accepted means that the command succeeded.
	Accepted Meaning = iota
	// ServerFails means that any client would get this refusal.
	ServerFails
	// Limited means that the caller has connected or sent too often.
	Limited
	// Greylisted means that the caller would succeed later.
	Greylisted
	// CallerRefused means that a policy refuses the caller, or asks for a login.
	CallerRefused
	// AddressRefused means that the server has looked the address up, and does not take mail for it.
	AddressRefused
)

// Step is what a reply answers.
type Step uint8

// The steps of a session, up to its first recipient.
const (
	Greeting Step = iota
	Hello
	Sender
	Recipient
)

// The subjects of an enhanced status code (RFC 3463).
const (
	ofAddress = "1"
	ofMailbox = "2"
	ofSystem  = "3"
	ofNetwork = "4"
	ofPolicy  = "7"
)

// Servers use the code 4.7.1 for limits, greylisting and lost filters alike, so the words must decide.
var (
	enhanced   = regexp.MustCompile(`^\d{3}[ -][245]\.(\d{1,3})\.\d{1,3}`)
	names      = regexp.MustCompile(`<[^>]*>|\S+\.\S+`)
	letters    = regexp.MustCompile(`\b[a-z]+\b`)
	limit      = regexp.MustCompile(`too (many|much|fast)|rate.?limit|throttl`)
	greylist   = regexp.MustCompile(`gr[ae]y.?list`)
	ownFault   = regexp.MustCompile(`internal|unavailable|configuration|lookup|local (problem|error)`)
	ownFailure = regexp.MustCompile(`^4\.3\.[015]$|^5\.3\.5$`)
	ofCaller   = regexp.MustCompile(`blocked|listed|authentication required`)
)

// Of returns the meaning of the last line of a reply.
func Of(step Step, line string) Meaning {
	subject := ""
	if m := enhanced.FindStringSubmatch(line); m != nil {
		subject = m[1]
	}
	words := wordsOf(line)
	switch {
	case strings.HasPrefix(line, "2"):
		return Accepted
	case greylist.MatchString(words):
		return Greylisted
	case subject == ofSystem:
		return ServerFails
	case isLimitOfCaller(step, subject, words):
		return Limited
	case strings.HasPrefix(line, "4"):
		return ofTemporary(step, line, subject, words)
	case step == Greeting && subject != ofPolicy:
		return ServerFails
	case step == Recipient && (subject == ofAddress || subject == ofMailbox):
		return AddressRefused
	}
	return CallerRefused
}

// IsOwnFailure reports whether an enhanced code alone, such as 4.3.5, says that the server has failed. A restriction
// may answer x.3.2 on purpose, and x.3.3 and x.3.4 are about the client's message.
func IsOwnFailure(code string) bool { return ownFailure.MatchString(code) }

// Kind returns a text that is the same for two replies that differ only in names and numbers.
func Kind(line string) string {
	codes := cmp.Or(enhanced.FindString(line), line[:min(len(line), len("250"))])
	words := letters.FindAllString(wordsOf(line[len(codes):]), -1)
	return strings.TrimSpace(codes + " " + strings.Join(words, " "))
}

// isLimitOfCaller tells a limit for one address from a server that has too many clients altogether.
func isLimitOfCaller(step Step, subject, words string) bool {
	namesCaller := step != Greeting || subject == ofPolicy || strings.Contains(words, " from ")
	return namesCaller && limit.MatchString(words)
}

// ofTemporary returns the meaning of a temporary refusal. It is a failure unless it names another cause.
func ofTemporary(step Step, line, subject, words string) Meaning {
	// 450 is the usual code of a policy. Before the recipient, 451 4.7.1 is that of a lost filter.
	byPolicy := strings.HasPrefix(line, "450")
	if step == Recipient && subject == ofPolicy {
		byPolicy = true
	}
	switch {
	case ofCaller.MatchString(words):
		return CallerRefused
	case subject == ofNetwork, ownFault.MatchString(words):
		return ServerFails
	case subject == ofAddress, subject == ofMailbox:
		return AddressRefused
	case byPolicy:
		return CallerRefused
	}
	return ServerFails
}
