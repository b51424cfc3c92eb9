package reasons

import (
	"regexp"
	"strings"
)

// This file knows how agents write their messages.

// checkPrefixes matches what agents write before the message of a failed check.
var checkPrefixes = regexp.MustCompile(`^(check: )?(the daemon does not work: )?(daemon \S+: )?`)

// CheckMessage returns the error of a check without the words that only say that it has failed.
func CheckMessage(text string) string { return checkPrefixes.ReplaceAllString(text, "") }

// cutMessage returns the cause in a message, and its fixes.
func cutMessage(message string) (cause string, fixes []string) {
	parts := strings.Split(message, beforeFix)
	return parts[0], parts[1:]
}
