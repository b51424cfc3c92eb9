package envelope

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"roster/agent/host/jsonfile"
	"roster/internal/mail/smtpreply"
	v1 "roster/proto/roster/v1"
)

// A blocklist that has listed this host gives it the same answer as one that refuses everybody. So no code
// tells whom a new refusal is meant for. The next message from another host does.

const (
	// mailFlowsFor is how long after a message the next one is awaited. A busy host thus raises no alarm.
	mailFlowsFor = 30 * time.Second
	// slowMailFlowsFor is how long a message shows that a server is only slow.
	slowMailFlowsFor = 10 * time.Minute
	// cachesLast is how long a server may let a client pass that it has judged earlier, as postscreen does. During
	// that time, a refusal becomes unsettled again if mostInVain attempts see new clients and no new message.
	cachesLast = time.Hour
	mostInVain = 5
)

// realMail has the values of Witness.LastStranger, and of checkpart.Attempt.LastClient.
type realMail struct {
	last       time.Time
	seen       bool
	lastClient time.Time
}

// verdict says what follows from the answer to the host's own address.
type verdict uint8

const (
	// stands: the result of the session needs no correction.
	stands verdict = iota
	// awaitsMail: the refusal is new, and the next message should come soon.
	awaitsMail
	// unsettled: the refusal is new, and no message has come since, or messages have stopped.
	unsettled
	// contradicted: the server says that it fails, but has accepted a message since.
	contradicted
	// slow: the server has not answered in time, but has accepted a message since. Other servers wait for minutes.
	slow
)

// answer is what a port has told the host's own address. It is stored as JSON.
type answer struct {
	Recipient string
	// Refusal has the codes and words of the reply. It is empty if the port has accepted all.
	Refusal string
	// IsLocal means that the port takes mail for the recipient's domain.
	IsLocal bool
}

// isNewRefusal reports whether a refuses something that an earlier answer has not refused in that way.
func (a answer) isNewRefusal(earlier *answer) bool {
	return a.Refusal != "" && earlier.isComparable(a) && a.Refusal != earlier.Refusal
}

// isComparable reports whether the session of a has asked what a later one was refused. If not, that refusal
// may be older than Roster, and clients worked then. a may be nil.
func (a *answer) isComparable(later answer) bool {
	switch {
	case a == nil:
		return false
	case later.IsLocal: // the refusal is about one address
		return a.Recipient == later.Recipient
	}
	return a.Recipient != "" || later.Recipient == ""
}

// saysLess reports whether a session has passed only because it has named no recipient this time.
func (a answer) saysLess(earlier *answer) bool {
	return a.Recipient == "" && a.Refusal == "" && earlier != nil && earlier.Recipient != ""
}

// refusals remembers the answers of one port.
type refusals struct {
	// harmless is the last answer beside which clients worked, or nil. record is its file, or empty.
	harmless *answer
	record   string
	saved    bool
	// latest is the last answer, and since is when it was first given.
	latest  answer
	wasLate bool
	since   time.Time
	// onTrial is true if it was a new refusal of the caller.
	onTrial bool
	// before is the mail at the last attempt. inVain counts the attempts since the last message that had new clients.
	before realMail
	inVain int
}

func recordOf(dir string, e *v1.Endpoint) string {
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, fmt.Sprintf("check-answer-%s-%d.json", e.GetHost(), e.GetPort()))
}

// judge takes the last result of the own address.
func (h *refusals) judge(own result, mail realMail, now time.Time) verdict {
	isLocal := own.meaning == smtpreply.Accepted || own.meaning == smtpreply.AddressRefused
	got := answer{Recipient: own.recipient, Refusal: smtpreply.Kind(own.reply), IsLocal: isLocal}
	h.recall()
	isNew := got.isNewRefusal(h.harmless)
	if got != h.latest || own.isLate != h.wasLate || h.since.IsZero() {
		h.latest, h.wasLate, h.since = got, own.isLate, now
		h.onTrial = own.meaning == smtpreply.CallerRefused && isNew
	}
	h.countClients(mail)
	mailCameSince := mail.last.After(h.since)
	mailHasStopped := h.onTrial && now.Sub(h.since) < cachesLast && h.inVain >= mostInVain
	switch {
	case own.isLate && mailCameSince && now.Sub(mail.last) < slowMailFlowsFor:
		return slow
	case own.meaning == smtpreply.ServerFails && own.reply != "" && mailCameSince:
		return contradicted
	case !own.acceptsOrRefuses(), got.saysLess(h.harmless):
		return stands
	case mailCameSince && mailHasStopped:
		return unsettled
	case mailCameSince, !isNew:
		h.remember(got)
		return stands
	case !mail.seen && !own.defersCaller():
		return stands // nothing could settle it, and a permanent refusal is usually on purpose
	case now.Sub(mail.last) < mailFlowsFor:
		return awaitsMail
	}
	return unsettled
}

func (h *refusals) countClients(mail realMail) {
	if mail.last.After(h.before.last) {
		h.inVain = 0
	} else if mail.lastClient.After(h.before.lastClient) {
		h.inVain++
	}
	h.before = mail
}

// acceptsOrRefuses is false for a failure, and for a reply that only asks the caller to come back.
func (r result) acceptsOrRefuses() bool {
	accepts := r.greeted && r.meaning == smtpreply.Accepted
	return accepts || r.meaning == smtpreply.CallerRefused || r.meaning == smtpreply.AddressRefused
}

func (r result) defersCaller() bool {
	return r.meaning == smtpreply.CallerRefused && strings.HasPrefix(r.reply, "4")
}

// localRecipient returns the recipient of the harmless answer if the port took mail for its domain, or "".
func (h *refusals) localRecipient() string {
	if h.recall(); h.harmless == nil || !h.harmless.IsLocal {
		return ""
	}
	return h.harmless.Recipient
}

// recall follows the record, which the operator may remove.
func (h *refusals) recall() {
	if _, err := os.Stat(h.record); h.saved && os.IsNotExist(err) {
		h.harmless, h.saved, h.onTrial = nil, false, false
	} else if h.harmless == nil && err == nil {
		h.saved = jsonfile.Read(h.record, &h.harmless) == nil
	}
}

func (h *refusals) remember(got answer) {
	if h.saved && h.harmless != nil && *h.harmless == got {
		return
	}
	h.harmless = &got
	h.saved = h.record != "" && jsonfile.Write(h.record, got) == nil
}
