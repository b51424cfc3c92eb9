package diagnosis

import (
	"regexp"
	"slices"
	"strings"

	"roster/proto/reasons"
)

// NamesCommand reports whether the fix in a message has a command of Roster.
func NamesCommand(message Text) bool { return strings.Contains(message.Fix, "`roster ") }

var (
	// word matches a name, a number, or an address with its port.
	word = regexp.MustCompile(`\[[0-9a-fA-F:.]+\](:\d+)?|[\pL\d_]+([.:-][\pL\d_]+)*`)
	// figure matches a count, a duration or a time.
	figure = regexp.MustCompile(`^(\d+(\.\d+)?|(\d+(\.\d+)?(h|m|s|ms|µs))+|\d{4}-\d\d-\d\d\S*|\d\d:\d\d\S*)$`)
	// sourceAddress matches the local end of a connection in Go's errors.
	sourceAddress = regexp.MustCompile(`\S+->`)
	port          = regexp.MustCompile(`:\d+$`)
)

// SharedFault returns the part of a message that is equal on all nodes with the same fault. It leaves out figures,
// and the node's own names and addresses. Other names stay, so nfs1 and nfs2 are two faults.
func SharedFault(message Text, own []string) string {
	cause := reasons.CheckMessage(message.Cause)
	return word.ReplaceAllStringFunc(sourceAddress.ReplaceAllString(cause, ""), func(w string) string {
		if figure.MatchString(w) || isOwn(w, own) {
			return "*"
		}
		return w
	})
}

func isOwn(w string, own []string) bool {
	host := strings.Trim(port.ReplaceAllString(w, ""), "[]")
	if host == "::1" || host == "127.0.0.1" || host == "localhost" {
		return true
	}
	firstLabel, _, _ := strings.Cut(host, ".")
	return slices.Contains(own, host) || slices.Contains(own, firstLabel)
}
