package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/schema"
	"roster/internal/evidence"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Limits for the report of a verifier.
const (
	maxVerifyResults  = 4096
	maxVerifyAnswer   = 256
	maxVerifyInterval = 24 * time.Hour
)

// Verifiers returns what each verifier has reported, sorted by name.
func (s *State) Verifiers() []*v1.Verifier { return tableVerifiers.all(s.db.Txn(false)) }

// knownEvidence returns the evidence from outside that is older than planned work that begins now.
func (d *draft) knownEvidence() []string {
	return evidence.Reports{Nodes: d.nodes.list(), Renderers: d.renderers.list(), Verifiers: d.verifiers.list()}.Known()
}

// reportVerifier stores a verifier's round. Another user cannot report under the same name, since
// that would hide a failure.
func (d *draft) reportVerifier(c *storev1.ReportVerifier) *storev1.Result {
	if err := checkVerifierReport(c); err != nil {
		return invalid(err)
	}
	before := d.verifiers.get(c.GetName())
	switch {
	case before == nil:
		if r := d.refuseWithoutRoom("verifiers", slice.Map(d.verifiers.list(), (*v1.Verifier).GetActor), d.limits.verifiers); r != nil {
			return r
		}
	case before.GetActor() != d.env.GetCaller():
		return refused(codeAlreadyExists, reasons.VerifierExists, "verifier", c.GetName(), "identity", before.GetActor())
	}
	d.verifiers.put(d.afterRound(before, c))
	return &storev1.Result{Changed: true}
}

func (d *draft) afterRound(before *v1.Verifier, c *storev1.ReportVerifier) *v1.Verifier {
	round := c.GetRound()
	v := &v1.Verifier{
		Name: c.GetName(), Actor: d.env.GetCaller(), ReportTime: d.env.GetTime(), Interval: c.GetInterval(),
		OwnStartTime: round.GetStartTime(), RoundTime: before.GetRoundTime(), Paths: before.GetPaths(),
		DeliveryTime: before.GetDeliveryTime(), DeliveryDuration: before.GetDeliveryDuration(), Mailboxes: before.GetMailboxes(),
	}
	began := d.now().Add(-c.GetAge().AsDuration())
	isRepeated := proto.Equal(before.GetOwnStartTime(), round.GetStartTime()) // that is not a second failure
	wasMoving := func(m *v1.VerifyMailbox) bool {
		return d.since(schema.Sixth) && evidence.MovedDuring(m, d.userTable(m.GetStore()), began, d.now())
	}
	if isRepeated || slices.ContainsFunc(before.GetMailboxes(), wasMoving) {
		v.Failure, v.Failures = before.GetFailure(), before.GetFailures()
		return v
	}
	if round.GetFailure() != "" {
		v.Failure, v.Failures = round.GetFailure(), before.GetFailures()+1
		return v
	}
	canServe := func(id, service string) bool { return node.Claim(d.nodes.get(id), service) != nil }
	v.RoundTime = timestamppb.New(began)
	v.Paths = evidence.AddRound(before.GetPaths(), round.GetResults(), v.GetRoundTime(), canServe)
	v.Mailboxes = d.reportedMailboxes(before, c)
	evidence.NoteOwners(v, v.GetRoundTime().AsTime(), d.nodes.get)
	evidence.NoteVisits(v)
	if round.GetDeliveryDuration() != nil {
		v.DeliveryTime, v.DeliveryDuration = d.env.GetTime(), round.GetDeliveryDuration()
	}
	return v
}

// reportedMailboxes returns the mailboxes of a report with their owners, at most one for each store.
func (d *draft) reportedMailboxes(before *v1.Verifier, c *storev1.ReportVerifier) (all []*v1.VerifyMailbox) {
	for _, t := range d.userTables {
		reported := slice.Find(c.GetMailboxes(), (*v1.VerifyMailbox).GetStore, t.GetStore())
		if groups := usergroup.From(reported.GetGroups()).OfUsers(); !groups.Empty() {
			old := slice.Find(before.GetMailboxes(), (*v1.VerifyMailbox).GetStore, t.GetStore())
			all = append(all, evidence.Locate(old, groups.Bytes(), cleanTests(reported.GetAccounts()), t, d.env.GetTime()))
		}
	}
	return all
}

// followMailboxes notes the moves of verifiers' mailboxes in a new table.
func (d *draft) followMailboxes(t *v1.UserTable) {
	for _, v := range d.verifiers.list() {
		for i, before := range v.GetMailboxes() {
			if before.GetStore() != t.GetStore() {
				continue
			}
			if after := evidence.Locate(before, before.GetGroups(), before.GetAccounts(), t, d.env.GetTime()); after != before {
				changed := proto.CloneOf(v)
				changed.Mailboxes[i] = after
				d.verifiers.put(changed)
			}
		}
	}
}

func checkVerifierReport(c *storev1.ReportVerifier) error {
	round, interval := c.GetRound(), c.GetInterval().AsDuration()
	switch {
	case !round.GetStartTime().IsValid():
		return errors.New("round.start_time is missing or not valid")
	case interval == 0:
		return errors.New("interval is missing")
	case len(round.GetResults()) > maxVerifyResults:
		return fmt.Errorf("the round has %d results; at most %d", len(round.GetResults()), maxVerifyResults)
	}
	for i, r := range round.GetResults() {
		if err := checkVerifyResult(r); err != nil {
			return fmt.Errorf("result %d: %w", i+1, err)
		}
	}
	return cmp.Or(
		checkIdentifier("name", c.GetName()),
		checkText("failure", round.GetFailure(), MaxText),
		checkVerifyDuration("age", c.GetAge()),
		checkVerifyDuration("interval", c.GetInterval()),
		checkVerifyDuration("delivery_duration", round.GetDeliveryDuration()),
	)
}

func checkVerifyResult(r *v1.VerifyResult) error {
	if (r.GetNode() == "") == (r.GetVia() == "") {
		return errors.New("it needs either node or via")
	}
	if r.GetOutcome() < v1.VerifyOutcome_VERIFY_OUTCOME_PASSED || r.GetOutcome() > v1.VerifyOutcome_VERIFY_OUTCOME_NOT_TRIED {
		return errors.New("its outcome is missing or unknown")
	}
	return cmp.Or(
		checkIdentifier("node or via", r.GetNode()+r.GetVia()),
		checkIdentifier("service", r.GetService()),
		checkText("address", r.GetAddress(), MaxText),
		checkText("answer", r.GetAnswer(), maxVerifyAnswer),
		checkVerifyDuration("duration", r.GetDuration()),
	)
}

func checkVerifyDuration(what string, d *durationpb.Duration) error {
	inRange := d.IsValid() && d.AsDuration() >= 0 && d.AsDuration() <= maxVerifyInterval
	if d != nil && !inRange {
		return fmt.Errorf("%s must be between 0 and 24 hours", what)
	}
	return nil
}

func (d *draft) forgetVerifier(c *storev1.ForgetVerifier) *storev1.Result {
	last := d.verifiers.get(c.GetName())
	host := hostLeftBy(last.GetActor(), slice.Map(d.verifiers.list(), (*v1.Verifier).GetActor))
	wasTrusted := d.distrust(v1.TokenKind_TOKEN_KIND_VERIFIER, c.GetName()+VerifierSuffix, host) // it may never have reported
	if last == nil && !wasTrusted {
		return refused(codeNotFound, reasons.NoVerifier, "verifier", clip(c.GetName()))
	}
	d.verifiers.drop(c.GetName())
	d.emit(&v1.Event{Kind: eventVerifierForgotten, Message: reasons.OfEvent(eventVerifierForgotten, "verifier", c.GetName())})
	return &storev1.Result{Changed: true}
}
