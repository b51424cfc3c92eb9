package mailflow

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// place says how far a failed delivery came.
type place int

const (
	// onTheWay may be a fault of this node or of the destination. Each unknown error has this place.
	onTheWay place = iota
	// atReceiver means that the receiver asks for a later attempt, as with greylisting, a rate limit or a quota.
	atReceiver
	// onHost means that a server on this host, or its content filter, did not take the message.
	onHost
	// inDaemon means that the daemon made no attempt.
	inDaemon
	// onPurpose means that its config forbids an attempt, as for mail that a customer fetches with ETRN.
	onPurpose
)

// A listing has the format of `postqueue -j`, which gives no status code beside the text.
var (
	aboutMailbox = regexp.MustCompile(`(?i)\b[45]\d\d[ -][45]\.2\.[1-3]\b|\bquota\b`)
	tryLater     = regexp.MustCompile(`(^|: )(421|45[012])[ -]`)
	// nextHop matches the address or the socket of the server that an error names, and its port if it has one.
	nextHop     = regexp.MustCompile(`^[^\[]*\[([^\]]*)\](:\d+)?`)
	noTransport = regexp.MustCompile(`^[a-z :]*\btransport\b[a-z ]*$`)
)

// placeOf reads the error of a delivery. filtered means that the message waits for a content filter. own has
// the addresses of this host, and of its filters.
func placeOf(text string, filtered bool, own []netip.Addr) place {
	switch {
	case aboutMailbox.MatchString(text):
		return atReceiver
	case strings.HasSuffix(text, "deferred transport"):
		return onPurpose
	case noTransport.MatchString(text):
		return inDaemon
	case filtered, namesThisHost(text, own):
		return onHost
	case tryLater.MatchString(text):
		return atReceiver
	}
	return onTheWay
}

// namesThisHost reports whether the next hop in an error is a socket or an address of this host.
func namesThisHost(text string, own []netip.Addr) bool {
	hop := nextHop.FindStringSubmatch(text)
	if hop == nil {
		return false
	}
	address, port := hop[1], hop[2]
	if isURL := strings.Contains(address, "://"); strings.Contains(address, "/") && !isURL {
		return true
	}
	if port == ":25" { // the MX record of a parked domain often leads to a loopback address
		return false
	}
	ip, found := addressIn(text)
	return found && (ip.IsLoopback() || slices.Contains(own, ip))
}

// addressIn returns that of the next hop in an error.
func addressIn(text string) (_ netip.Addr, found bool) {
	hop := nextHop.FindStringSubmatch(text)
	if hop == nil {
		return netip.Addr{}, false
	}
	ip, err := netip.ParseAddr(hop[1])
	return ip, err == nil
}

// places caches placeOf, since thousands of messages can have the same error.
type places struct {
	own   []netip.Addr
	known map[attempt]place
}

type attempt struct {
	text     string
	filtered bool
}

func (p places) of(a attempt) place {
	if _, known := p.known[a]; !known {
		p.known[a] = placeOf(a.text, a.filtered, p.own)
	}
	return p.known[a]
}
