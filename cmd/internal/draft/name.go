package draft

import (
	"slices"
	"strings"

	"roster/internal/slice"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// longestName is the longest name of a pool that lists its services.
const longestName = 16

// purposes has a word for the services that have one purpose.
var purposes = map[string]string{
	"imap": "mailbox", "pop3": "mailbox", "jmap": "mailbox", "managesieve": "mailbox", "lmtp": "mailbox", "webdav": "mailbox",
	"exchange":     "mailbox",
	"smtp-inbound": "smtp", "smtp-outbound": "smtp", "submission": "smtp",
}

// shortName returns a name for a pool that none of the others has.
func shortName(services []string, others []*v1.Pool) string {
	base := strings.Join(services, "-")
	if len(base) > longestName {
		words := slices.Compact(slices.Sorted(slices.Values(slice.Map(services, func(s string) string { return purposes[s] }))))
		if words = slices.DeleteFunc(words, func(w string) bool { return w == "" }); len(words) == 1 {
			base = words[0]
		} else {
			base = "mail"
		}
	}
	return naming.Unused(base, slice.Map(others, (*v1.Pool).GetName))
}
