package postfix

import (
	"net/netip"
	"strings"
	"time"

	"roster/agent/watch/queue"
)

// queuedEnvelope is what postcat prints about a message.
type queuedEnvelope struct {
	id      string
	arrival time.Time
	// done has the domains of the recipients that are done. waits is true if there are others.
	done  []string
	waits bool
	// filtered is true if its next hop is a content filter.
	filtered bool
	// client has handed it over. origin is the client that this one has named with XFORWARD, or the same.
	// Both are zero for the mail of a local program.
	client, origin netip.Addr
	loggedIn       bool
}

// parseEnvelopes reads the output of `postcat -e` for some files, which it has by their paths.
func parseEnvelopes(text string, files map[string]queueFile) (all []queuedEnvelope) {
	var e queuedEnvelope
	for line := range strings.SplitSeq(text, "\n") {
		e.add(line)
		if path, ends := strings.CutPrefix(line, "*** MESSAGE FILE END "); ends {
			f := files[strings.TrimSuffix(path, " ***")]
			e.id, e.arrival = f.id, f.arrival
			all, e = append(all, e), queuedEnvelope{}
		}
	}
	return all
}

func (e *queuedEnvelope) add(line string) {
	name, value, _ := strings.Cut(line, ": ")
	if name == "named_attribute" {
		name, value, _ = strings.Cut(value, "=")
	}
	switch name {
	case "done_recipient":
		e.done = append(e.done, queue.Domain(value))
	case "recipient":
		e.waits = true
	case "content_filter":
		e.filtered = true
	case "client_address":
		e.client = parseClient(value)
	case "log_client_address":
		e.origin = parseClient(value)
	case "sasl_username":
		e.loggedIn = true
	}
}

// parseClient returns zero for a text such as "unknown".
func parseClient(text string) netip.Addr {
	ip, _ := netip.ParseAddr(strings.TrimPrefix(text, "IPv6:"))
	return ip.Unmap()
}
