package envelope

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"roster/agent/health/check"
	"roster/internal/health/checkpart"
	"roster/internal/mail/smtpreply"
	v1 "roster/proto/roster/v1"
)

// site is a server whose replies, mail and clients a test changes between attempts.
type site struct {
	*server
	t       *testing.T
	check   *Check
	dir     string
	service string
	// blind means that it is no Witness.
	blind     bool
	forbidden error
	// reports means that it tells its postmaster of each refusal.
	reports bool
	// stamp is set for a server with SQL. away means that another part fails.
	stamp            string
	away             bool
	recipient        string
	stranger, client time.Time
}

func newSite(t *testing.T, change func(*site)) *site {
	s := &site{t: t, dir: t.TempDir(), service: inbound, recipient: "postmaster@example.org"}
	change(s)
	s.restartAgent()
	return s
}

func (s *site) restartAgent() {
	s.check, s.server = newCheck(s.t, s.service, func(c *Config) {
		if c.Adviser, c.Dir = s, s.dir; !s.blind {
			c.Witness = s
		}
	}, replies{})
	s.check.ports[0].refusals.record = recordOf(s.dir, &v1.Endpoint{}) // the port changes with the replies
}

func (s *site) LastStranger() (time.Time, bool) { return s.stranger, true }

func (s *site) LastServed(context.Context) time.Time { return s.stranger }

func (s *site) Envelope(context.Context, *v1.Endpoint) Advice {
	return Advice{Recipient: s.recipient, AsksSQL: s.stamp != "", Stamp: s.stamp, Forbidden: s.forbidden, ReportsRefusals: s.reports}
}

// expect runs one attempt against some replies.
func (s *site) expect(when string, all replies, want error) {
	s.t.Helper()
	s.check.ports[0].endpoint = s.listen(s.t, s.service, all)
	got := s.check.try(s.t.Context(), checkpart.Attempt{
		LastClient:  func(string) time.Time { return s.client },
		FailsBeside: func(_, _ string) bool { return s.away },
	})
	if !errors.Is(got, want) {
		s.t.Errorf("%s: %v, want %v", when, got, want)
	}
}

// sends is like expect. want says whether the attempt must send an envelope.
func (s *site) sends(when string, all replies, result error, want bool) {
	s.t.Helper()
	before := s.count("MAIL")
	if s.expect(when, all, result); (s.count("MAIL") > before) != want {
		s.t.Errorf("%s: it sends an envelope: %t", when, !want)
	}
}

// endPause lets the next attempt use the host's own address again.
func (s *site) endPause() { s.check.ports[0].until = time.Time{} }

func asUsual(*site) {}

var (
	blocked  = replies{ownAddress + " RCPT": "554 5.7.1 Service unavailable; Client host [192.0.2.7] blocked using list.test"}
	deferred = replies{ownAddress + " RCPT": "450 4.7.1 Helo command rejected: Host not found"}
)

func TestRealMailSettlesANewRefusalWhateverItsCode(t *testing.T) {
	for name, refusal := range map[string]replies{
		"a blocklist":        blocked,
		"a lost resolver":    deferred,
		"an empty table":     {"RCPT": unknownUser},
		"a refused sender":   {ownAddress + " MAIL": denied},
		"a refused greeting": {ownAddress + " greeting": denied},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, asUsual)
			s.expect("before", replies{}, nil)
			s.stranger = time.Now().Add(-mailFlowsFor)
			s.expect("without mail", refusal, errInDoubt)
			s.expect("after a repair", replies{}, nil)
			s.expect("at the next refusal", refusal, errInDoubt)
			s.restartAgent()
			s.expect("after a restart of the agent", refusal, errInDoubt)
			s.stranger = time.Now()
			s.expect("after a message", refusal, checkpart.ErrPartly)
			s.stranger = time.Time{}
			s.restartAgent()
			s.expect("in the next quiet night", refusal, checkpart.ErrPartly)
		})
	}
}

func TestOnABusyHostANewRefusalWaitsForTheNextMessage(t *testing.T) {
	s := newSite(t, asUsual)
	s.expect("before", replies{}, nil)
	s.stranger = time.Now()
	s.expect("soon after a message", blocked, checkpart.ErrPartly)
	s.stranger = s.stranger.Add(-mailFlowsFor)
	s.expect("when no other has come", blocked, errInDoubt)
}

func TestOneMessageFromACacheDoesNotSettleARefusalForGood(t *testing.T) {
	s := newSite(t, asUsual)
	s.expect("before", replies{}, nil)
	s.expect("without mail", blocked, errInDoubt)
	s.stranger = time.Now()
	for range 2 * mostInVain {
		s.expect("after one message, without clients", blocked, checkpart.ErrPartly)
	}
	for range mostInVain - 1 {
		s.client = time.Now()
		s.expect("after a few clients without a message", blocked, checkpart.ErrPartly)
	}
	s.client = time.Now()
	s.expect("after more of them", blocked, errInDoubt)
	s.check.ports[0].refusals.since = time.Now().Add(-cachesLast)
	s.stranger = time.Now()
	for range 2 * mostInVain {
		s.client = time.Now()
		s.expect("when no cache is left", blocked, checkpart.ErrPartly)
	}
}

func TestOnlyAnotherRefusalIsNew(t *testing.T) {
	s := newSite(t, asUsual)
	s.expect("the first answer", replies{"RCPT": "550 5.1.1 <a@example.org>: User unknown, case 17"}, checkpart.ErrPartly)
	s.expect("other names and numbers", replies{"RCPT": "550 5.1.1 <b@example.org>: User unknown, case 4711"}, checkpart.ErrPartly)
	s.expect("greylisting", replies{"RCPT": "450 4.2.0 Greylisted"}, nil)
	s.expect("another refusal", blocked, errInDoubt)
	s.expect("no refusal", replies{}, nil)
	s.recipient = "roster-check-7@example.org"
	s.expect("another recipient, who is unknown", replies{"RCPT": unknownUser}, checkpart.ErrPartly)
}

func TestTheRecipientLeavesItsDomainOnlyAfterRealMail(t *testing.T) {
	const noRelay = "454 4.7.1 Relay access denied"
	s := newSite(t, asUsual)
	s.expect("before", replies{}, nil)
	s.recipient = "postmaster@typo.example.org"
	s.restartAgent()
	s.expect("after a typo in the config", replies{"RCPT": noRelay}, errInDoubt)
	if s.count("typo") > 0 {
		t.Error("it has followed the config")
	}
	s.stranger = time.Now()
	s.expect("after a message", replies{"RCPT": noRelay}, checkpart.ErrPartly)
	s.endPause()
	if s.expect("with the new domain", replies{}, nil); s.count("typo") == 0 {
		t.Error("it has stayed with the old domain")
	}
}

func TestASessionWithoutARecipientChangesNoVerdict(t *testing.T) {
	s := newSite(t, asUsual)
	withoutRecipient := func() {
		s.endPause()
		s.forbidden = errors.New("it owns no user")
		s.expect("without a recipient", replies{}, checkpart.ErrPartly)
		s.forbidden = nil
	}
	withoutRecipient()
	s.expect("the first refusal", blocked, checkpart.ErrPartly)
	withoutRecipient()
	s.expect("the same refusal", blocked, checkpart.ErrPartly)
	withoutRecipient()
	s.expect("another refusal", deferred, errInDoubt)
}

func TestTheOperatorCanAcceptARefusal(t *testing.T) {
	s := newSite(t, asUsual)
	s.expect("before", replies{}, nil)
	s.expect("without mail", blocked, errInDoubt)
	if err := os.Remove(s.check.ports[0].refusals.record); err != nil {
		t.Fatal(err)
	}
	s.expect("without the record", blocked, checkpart.ErrPartly)
}

func TestAFailureBesideRealMailLeavesNoResult(t *testing.T) {
	s := newSite(t, asUsual)
	s.stranger = time.Now()
	s.expect("after an earlier message", replies{"RCPT": lookupFails}, check.ErrUnhealthy)
	s.stranger = time.Now()
	s.expect("after a later message", replies{"RCPT": lookupFails}, errInDoubt)
	s.expect("another failure", replies{"MAIL": "452 4.3.1 Insufficient system storage"}, check.ErrUnhealthy)
}

func TestWithoutAWitnessOnlyANewDeferralLeavesNoResult(t *testing.T) {
	s := newSite(t, func(s *site) { s.blind = true })
	s.expect("before", replies{}, nil)
	s.expect("a permanent refusal", blocked, checkpart.ErrPartly)
	s.endPause()
	s.expect("a temporary one", deferred, errInDoubt)
	s.expect("after a repair", replies{}, nil)
}

func TestWithADatabaseAnEnvelopeOnlyFollowsAClientOrAChange(t *testing.T) {
	s := newSite(t, func(s *site) { s.stamp = "first" })
	fails := replies{"RCPT": lookupFails}
	s.sends("at first", replies{}, nil, true)
	s.sends("on a quiet night", fails, nil, false)
	s.stamp = "second"
	s.sends("after a change", replies{}, nil, true)
	s.client, s.away = time.Now(), true
	s.sends("after a client", fails, check.ErrUnhealthy, true)
	s.sends("while the database is away", fails, check.ErrUnhealthy, false)
	s.away = false
	s.sends("when it is back", replies{}, nil, true)
	s.sends("with a lost auth server", replies{"EHLO": "close"}, check.ErrUnhealthy, false)
	s.sends("with that server", replies{}, nil, true)
	s.sends("in the next quiet night", replies{}, nil, false)
}

func TestARefusalThatTheServerReportsIsRepeatedOnlyAfterAClientInVain(t *testing.T) {
	s := newSite(t, func(s *site) { s.service, s.reports = submission, true })
	needsLogin := replies{"RCPT": denied}
	s.sends("at first", needsLogin, checkpart.ErrPartly, true)
	s.sends("without clients", needsLogin, checkpart.ErrPartly, false)
	s.client, s.stranger = time.Now(), time.Now()
	for range 2 {
		s.sends("while mail arrives", needsLogin, checkpart.ErrPartly, false)
	}
	s.stranger = time.Time{}
	s.sends("after a client without a message", replies{"RCPT": lookupFails}, check.ErrUnhealthy, true)
	s.sends("after the repair", needsLogin, checkpart.ErrPartly, true)
	s.sends("in the next quiet night", needsLogin, checkpart.ErrPartly, false)
}

func TestALongFailureIsRepeatedRarely(t *testing.T) {
	s, fails := newSite(t, asUsual), replies{"RCPT": lookupFails}
	for range 3 {
		s.sends("at first", fails, check.ErrUnhealthy, true)
	}
	p := s.check.ports[0]
	p.failsSince = time.Now().Add(-time.Hour)
	s.sends("after an hour", fails, check.ErrUnhealthy, false)
	p.began = p.began.Add(-longestPause)
	s.sends("after the pause", replies{}, nil, true)
	s.sends("after the repair", replies{}, nil, true)
}

func TestAServerThatAnswersLateIsOnlySlowWhileMailArrives(t *testing.T) {
	var h refusals
	began, late := time.Now(), result{greeted: true, meaning: smtpreply.ServerFails, isLate: true}
	for _, step := range []struct {
		now, message time.Duration
		want         verdict
	}{
		{0, -time.Second, stands},
		{time.Minute, time.Second, slow},
		{time.Hour, time.Second, stands},
	} {
		if got := h.judge(late, realMail{last: began.Add(step.message), seen: true}, began.Add(step.now)); got != step.want {
			t.Errorf("%+v: %v", step, got)
		}
	}
}
