package reasons

import (
	"regexp"
	"strings"

	v1 "roster/proto/roster/v1"
)

// This file knows how agents write their messages.

// QuoteAgent is like Quote, for a text in an agent's report. parts is the field beside that text, and may be nil.
func QuoteAgent(text string, parts *v1.Diagnosis) *v1.Reason {
	cause, fix := parts.GetCause(), parts.GetFix()
	whole := cause
	if fix != "" {
		whole += beforeFix + fix
	}
	if cause == "" || whole != text {
		return Quote(text)
	}
	return New(Quoted, "text", text, "cause", cause, "fix", fix)
}

// checkPrefixes matches what agents write before the message of a failed check.
var checkPrefixes = regexp.MustCompile(`^(check: )?(the daemon does not work: )?(daemon \S+: )?`)

// CheckMessage returns the error of a check without the words that only say that it has failed.
func CheckMessage(text string) string { return checkPrefixes.ReplaceAllString(text, "") }

// cutMessage returns the cause and the fixes of a text that another program has written. Stored and shortened
// reports have no parts, so their sentences are divided here.
func cutMessage(r *v1.Reason) (cause string, fixes []string) {
	if args := r.GetArgs(); r.GetCode() == Quoted && args["cause"] != "" {
		if args["fix"] == "" {
			return args["cause"], nil
		}
		return args["cause"], []string{args["fix"]}
	}
	parts := strings.Split(Text(r), beforeFix)
	return parts[0], parts[1:]
}
