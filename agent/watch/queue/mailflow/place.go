package mailflow

import (
	"regexp"
	"strings"
)

// place says how far a failed delivery came.
type place int

const (
	// onTheWay may be a fault of this node or of the next server. Each unknown error has this place.
	onTheWay place = iota
	// atServer means that the next server asks for a later attempt, as with greylisting or a rate limit.
	atServer
	// atMailbox means that the way works, and that one mailbox takes no mail.
	atMailbox
	// inDaemon means that the daemon made no attempt.
	inDaemon
	// onPurpose means that its config forbids an attempt, as for mail that a customer fetches with ETRN.
	onPurpose
)

// A listing has the format of `postqueue -j`, which gives no status code beside the text.
var (
	aboutMailbox = regexp.MustCompile(`(?i)\b[45]\d\d[ -][45]\.2\.[1-3]\b|\bquota\b`)
	tryLater     = regexp.MustCompile(`(^|: )(421|45[012])[ -]`)
	noTransport  = regexp.MustCompile(`^[a-z :]*\btransport\b[a-z ]*$`)
)

// placeOf reads the error of a delivery.
func placeOf(text string) place {
	switch {
	case aboutMailbox.MatchString(text):
		return atMailbox
	case strings.HasSuffix(text, "deferred transport"):
		return onPurpose
	case noTransport.MatchString(text):
		return inDaemon
	case tryLater.MatchString(text):
		return atServer
	}
	return onTheWay
}

// showsThatWayWorks reports whether mail that has come so far has reached its receiver. A relay or a filter is only the
// next hop.
func (p place) showsThatWayWorks(w Way) bool {
	return p == atMailbox || p == atServer && w.Kind == Outside
}

// places caches placeOf, since thousands of messages can have the same error.
type places map[string]place

func (p places) of(text string) place {
	if _, known := p[text]; !known {
		p[text] = placeOf(text)
	}
	return p[text]
}
