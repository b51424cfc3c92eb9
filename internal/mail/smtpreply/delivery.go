package smtpreply

import (
	"regexp"
	"strings"
)

var (
	noRelay      = regexp.MustCompile(`relay|authentication required`)
	ofReputation = regexp.MustCompile(`blocked using|listed|\bspf\b|dmarc|reverse|hostname|\b(helo|ehlo)\b|(null|empty) sender`)
)

// OnlyForCaller reports whether a server that refuses a message for one of its own users would take
// it from another caller, or later. It is stricter than Of: this server must accept the address, and a
// permanent refusal must name something about the caller.
func OnlyForCaller(step Step, line string) bool {
	words := wordsOf(line)
	switch meaning := Of(step, line); {
	case meaning == Limited, meaning == Greylisted:
		return true
	case meaning != CallerRefused, noRelay.MatchString(words):
		return false
	}
	return strings.HasPrefix(line, "4") || ofReputation.MatchString(words)
}

// wordsOf returns a reply in lower case, without addresses and names of hosts.
func wordsOf(line string) string { return names.ReplaceAllString(strings.ToLower(line), "") }
