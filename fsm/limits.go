package fsm

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/readable"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// limits are the maximum numbers of stored records. They are part of the
// schema: they must be the same on every member, or the members' states would
// differ. Only tests use other values. Some are for each caller, see shares.go.
type limits struct {
	events, eventBytes  int
	audit               int
	revisions, requests int
	nodes, members      int
	freezes             int
	tokens              int
	certificates        int
	revocations         int
	renderers           int
	verifiers           int
	// The newest schema that this build reads.
	schema uint32
}

var standardLimits = limits{
	events: 100_000, eventBytes: 64 << 20, audit: 20_000,
	revisions: 100, requests: 128 << 10,
	nodes: 20_000, members: 32,
	freezes: 256, revocations: 1 << 16, tokens: 1024, certificates: 20_000, renderers: 256, verifiers: 32,
	schema: Schema,
}

// These constants bound what one agent may store.
const (
	// MaxText is the maximum size of a text that an agent reports, in bytes.
	MaxText = 512
	// MaxClaims is the maximum size of an agent's claims, and of its reports, in bytes.
	MaxClaims = 64 << 10
	// MaxNotices is the maximum number of notices about one service.
	MaxNotices = 8
)

// Limits for single records.
const (
	maxName        = 63
	maxIdentity    = 253
	maxLabels      = 64
	maxLabelValue  = 128
	maxServices    = 64
	maxEndpoints   = 16
	maxHost        = 253
	maxPath        = 1024
	maxCapacity    = 1_000_000
	maxText        = MaxText
	maxReason      = 8 * maxText // encoded size, with details
	maxSource      = 1 << 20
	maxNodesInWave = 20_000
	maxMovesInPlan = 50_000
	maxSilent      = 100
	// The number of recent events in which noteAgent looks for an earlier event
	// about the same agent.
	maxNotesSeen = 1000
	// The highest epoch and generation that agents and operators may name. It
	// is far above real values and far below the limit of uint64.
	maxVersion = 1 << 60
)

// Limits for the duration of freezes, drains and overrides.
const (
	minRestraint    = time.Second
	maxFreeze       = 30 * 24 * time.Hour
	maxDrain        = 30 * 24 * time.Hour
	maxOverride     = 24 * time.Hour
	defaultOverride = time.Hour
	// clockSlack is the accepted difference between an operator's clock and the
	// leader's.
	clockSlack = 5 * time.Minute
)

// checkIdentifier accepts only visible ASCII characters, so that no two names
// look the same.
func checkIdentifier(what, name string) error {
	if name == "" || len(name) > maxIdentity {
		return fmt.Errorf("%s has %d characters; give it 1 to %d", what, len(name), maxIdentity)
	}
	for _, c := range []byte(name) {
		if c <= ' ' || c > '~' {
			return fmt.Errorf("%s %q: use visible ASCII characters only", what, name)
		}
	}
	return nil
}

// checkText returns an error if a text is too long or has unprintable
// characters.
func checkText(what, text string, most int) error {
	if len(text) > most {
		return fmt.Errorf("%s has %d bytes; at most %d", what, len(text), most)
	}
	for _, r := range text {
		if !readable.Printable(r) {
			return fmt.Errorf("%s %q has an unprintable character; fix: remove it", what, text)
		}
	}
	return nil
}

// boundReason limits the size of a reason. If r is larger than maxReason, a quoted text is
// shortened, and any other reason keeps only its code.
func boundReason(r *v1.Reason) *v1.Reason {
	if proto.Size(r) <= maxReason {
		return r
	}
	if r.GetCode() != reasons.Quoted {
		return reasons.New(r.GetCode())
	}
	return reasons.Quote(clip(quotedText(r)))
}

// quotedText returns the text that a person wrote as a reason.
func quotedText(r *v1.Reason) string { return r.GetArgs()["text"] }

// clip shortens and cleans text from other hosts, so that it can be stored and printed.
func clip(text string) string { return readable.Line(text, maxText) }

// clipParts is like clip, for the parts of some texts. Each may be nil.
func clipParts(all ...*v1.Diagnosis) {
	for _, parts := range all {
		if parts != nil {
			parts.Cause, parts.Fix = clip(parts.GetCause()), clip(parts.GetFix())
		}
	}
}

// checkReason is like checkText, but also refuses an empty reason. Other operators need the
// reason to understand the status.
func checkReason(reason string) error {
	if strings.TrimSpace(reason) == "" {
		return errors.New("the reason is missing; other operators need it in the status")
	}
	return checkText("reason", reason, maxText)
}

var errNoEnd = errors.New("needs an end time or a duration")

// endTime returns when a freeze, drain, override or token expires. The result is at, or the
// command's time plus within if at is nil. The duration must be between least and most. If
// at and within are both nil, the error wraps errNoEnd.
func (d *draft) endTime(what string, at *timestamppb.Timestamp, within *durationpb.Duration, least, most time.Duration) (*timestamppb.Timestamp, error) {
	if at == nil && within == nil {
		return nil, fmt.Errorf("%s %w", what, errNoEnd)
	}
	now := d.now()
	var lasts time.Duration
	switch {
	case at != nil && at.CheckValid() != nil, at == nil && within.CheckValid() != nil:
		return nil, fmt.Errorf("the end of %s is not a valid time or duration", what)
	case at != nil:
		// The caller's clock may differ from the leader's.
		lasts = at.AsTime().Sub(now)
		if lasts <= 0 {
			return nil, fmt.Errorf("%s cannot end at %s, which is in the past; fix: give a future time", what, at.AsTime().Format(time.RFC3339))
		}
		lasts = max(lasts, least)
		if lasts > most && lasts <= most+clockSlack {
			lasts = most
		}
	default:
		lasts = within.AsDuration()
		at = timestamppb.New(now.Add(min(lasts, most)))
	}
	if lasts < least || lasts > most {
		return nil, fmt.Errorf("%s must last %s to %s, not %s", what, least, most, lasts)
	}
	return at, nil
}
