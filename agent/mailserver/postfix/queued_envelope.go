package postfix

import (
	"net/netip"
	"strings"
	"time"
)

// queuedEnvelope is what postcat prints about a message.
type queuedEnvelope struct {
	id      string
	arrival time.Time
	sender  string
	// done has the recipients that are done, and waiting has the others.
	done, waiting []string
	// filter is set if its next hop is a content filter.
	filter string
	// redirected means that it goes to another address than those of its recipients.
	redirected bool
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
		e.done = append(e.done, value)
	case "recipient":
		e.waiting = append(e.waiting, value)
	case "sender":
		e.sender = value
	case "content_filter":
		e.filter = value
	case "redirect_to":
		e.redirected = true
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
