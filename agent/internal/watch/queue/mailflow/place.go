package mailflow

import (
	"regexp"
	"strings"
)

// place says how far a failed delivery came.
type place int

const (
	// onTheWay may be a fault of this node or of the destination. Each unknown error has this place.
	onTheWay place = iota
	// atReceiver means that the receiver asks for a later attempt, as with greylisting, a rate limit or a quota.
	atReceiver
	// onHost means that a server on this host did not take the message.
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
	// localServer matches the path of a socket, and the port of LMTP on the loopback address.
	localServer = regexp.MustCompile(`^[^\[]*(\[[^\]]*/[^\]]*\]|\[(127\.0\.0\.1|::1)\]:24\b)`)
	noTransport = regexp.MustCompile(`^[a-z :]*\btransport\b[a-z ]*$`)
)

// placeOf reads the error of a delivery.
func placeOf(text string) place {
	switch {
	case aboutMailbox.MatchString(text):
		return atReceiver
	case localServer.MatchString(text):
		return onHost
	case tryLater.MatchString(text):
		return atReceiver
	case strings.HasSuffix(text, "deferred transport"):
		return onPurpose
	case noTransport.MatchString(text):
		return inDaemon
	}
	return onTheWay
}

// places caches placeOf, since thousands of messages can have the same error.
type places map[string]place

func (p places) of(text string) place {
	if _, known := p[text]; !known {
		p[text] = placeOf(text)
	}
	return p[text]
}
