package mailflow

import (
	"fmt"
	"slices"
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

const (
	refused    = "connect to mx.far.test[192.0.2.1]:25: Connection refused"
	greylisted = "host mx.far.test[192.0.2.1] said: 450 4.2.0 Greylisted, see [https://far.test/help]"
	noSocket   = "connect to mail-1[private/dovecot-lmtp]: No such file or directory"
)

// world is a queue at one second.
type world struct {
	*History
	second int
	queue  []Message
	rate   time.Duration
	blind  bool
	peer   string
}

func (w *world) now() time.Time { return time.Unix(int64(1e6+w.second), 0) }

// event happens every five seconds.
type event func(*world)

func waits(stage Stage, text string, domains ...string) event {
	return func(w *world) {
		for _, domain := range domains {
			id := fmt.Sprint(w.second, "-", len(w.queue))
			w.queue = append(w.queue, Message{ID: id, Stage: stage, Arrival: w.now(), Errors: map[string]string{domain: text}})
		}
	}
}

var (
	internet  = Way{Outside, "smtp"}
	relay     = Way{Relay, "relay"}
	mailboxes = Way{Mailboxes, "lmtp"}
	filter    = Way{Filter, "amavis"}
)

// waitsOn is like waits, for messages that a sample has.
func waitsOn(way Way, stage Stage, text string, domains ...string) event {
	return func(w *world) {
		for _, domain := range domains {
			waits(stage, text, domain)(w)
			w.Sampled(w.now(), Deliveries{Waiting: map[string][]Route{w.queue[len(w.queue)-1].ID: {{domain, way}}}})
		}
	}
}

func leavesOn(way Way, domain string) event {
	return func(w *world) { w.Sampled(w.now(), Deliveries{Newest: map[Route]time.Time{{domain, way}: w.now()}}) }
}

func leaves(domain string) event { return leavesOn(internet, domain) }

// newDomains gives each message another domain.
func newDomains(way Way, text string) event {
	return func(w *world) { waitsOn(way, Deferred, text, fmt.Sprint("domain-", w.second))(w) }
}

func during(from, until int, e event) event {
	return func(w *world) {
		if from <= w.second && w.second < until {
			e(w)
		}
	}
}

func oldestLeavesEvery(seconds int) event {
	return func(w *world) {
		if w.second%seconds == 0 {
			w.queue = w.queue[1:]
		}
	}
}

func peerDelivers(w *world) { w.peer = "mail-2" }

const end = 900

// play returns the report of each fifth second.
func play(events ...event) map[int]*v1.MailFlow {
	w, reports := &world{}, map[int]*v1.MailFlow{}
	w.History = New(w.now())
	w.Sampled(w.now(), Deliveries{})
	for w.second = 5; w.second < end; w.second += 5 {
		w.peer = ""
		for _, e := range events {
			e(w)
		}
		w.Sampled(w.now(), Deliveries{Pause: w.rate})
		if w.blind {
			w.NotSampled()
		}
		w.Heard(w.now(), []*v1.FailingDomain{{Domain: "a", DeliveredBy: w.peer}})
		if w.second%15 == 0 {
			w.Listed(w.now(), w.queue)
		}
		reports[w.second] = w.Judge(w.now())
	}
	return reports
}

var (
	oneFails  = waits(Deferred, refused, "a")
	manyFail  = waits(Deferred, refused, "a", "b", "c")
	oneIsSlow = waits(Active, "", "a")
)

func TestAFaultOfTheNodeIsReportedUntilItsRepair(t *testing.T) {
	const alone, untried = v1.MailStallKind_MAIL_STALL_KIND_PEER_DELIVERS, v1.MailStallKind_MAIL_STALL_KIND_UNTRIED
	const onHost, allFail = v1.MailStallKind_MAIL_STALL_KIND_ON_HOST, v1.MailStallKind_MAIL_STALL_KIND_ALL_FAIL
	inbound := leavesOn(mailboxes, "a")
	for name, c := range map[string]struct {
		events      []event
		kind        v1.MailStallKind
		from, until int
	}{
		"hung queue manager":     {[]event{waits(Incoming, "", "a")}, untried, 60, end},
		"hung pickup":            {[]event{waits(Submitted, "", "a"), leaves("a")}, v1.MailStallKind_MAIL_STALL_KIND_NOT_PICKED_UP, 75, end},
		"lost transport":         {[]event{waits(Deferred, "mail transport unavailable", "a"), leaves("b")}, untried, 45, end},
		"only it defers":         {[]event{waits(Deferred, "deferred transport", "a"), peerDelivers}, alone, 45, end},
		"local socket":           {[]event{waitsOn(mailboxes, Deferred, noSocket, "a"), leavesOn(mailboxes, "b")}, onHost, 45, end},
		"a remote filter defers": {[]event{waitsOn(filter, Deferred, greylisted, "a")}, onHost, 45, end},
		"a filter defers more than the sample has": {[]event{waitsOn(filter, Deferred, greylisted, "a"), waits(Deferred, greylisted, "a")}, onHost, 45, end},
		"a filter hangs":               {[]event{waitsOn(filter, Active, "", "a")}, onHost, 45, end},
		"nothing leaves":               {[]event{manyFail}, allFail, 45, end},
		"no mail reaches the internet": {[]event{waitsOn(internet, Deferred, refused, "a", "b", "c"), inbound}, allFail, 45, end},
		"the relay is dead":            {[]event{waitsOn(relay, Deferred, refused, "a"), inbound, leaves("a")}, allFail, 45, end},
		"the relay defers all mail":    {[]event{newDomains(relay, greylisted), inbound}, allFail, 45, end},
		"the relay returns":            {[]event{during(0, 100, newDomains(relay, refused)), during(100, end, leavesOn(relay, "b"))}, allFail, 45, 100},
		"one kind of local delivery":   {[]event{newDomains(Way{Mailboxes, "pipe"}, "temporary failure"), inbound}, onHost, 45, end},
		"one of two filters":           {[]event{waitsOn(filter, Deferred, refused, "a"), leavesOn(Way{Filter, "dkim"}, "a"), inbound}, onHost, 45, end},
		"a peer delivers":              {[]event{oneFails, leaves("b"), peerDelivers}, alone, 45, end},
		"deliveries hang":              {[]event{oneIsSlow, peerDelivers}, alone, 45, end},
		"the peer restarts":            {[]event{oneFails, during(0, 100, peerDelivers), during(150, end, peerDelivers)}, alone, 45, end},
		"the peer fails too":           {[]event{oneFails, during(0, 100, peerDelivers)}, alone, 45, 220},
		"repair with new mail":         {[]event{during(0, 100, oneFails), during(100, end, leaves("a")), peerDelivers}, alone, 45, 100},
		"repair without mail":          {[]event{during(0, 100, oneFails), peerDelivers}, alone, 45, 225},
	} {
		for second, report := range play(c.events...) {
			var want v1.MailStallKind
			if c.from <= second && second < c.until {
				want = c.kind
			}
			if report.GetStall().GetKind() != want {
				t.Errorf("%s: at %d s: %v, want %v", name, second, report, want)
				break
			}
		}
	}
}

func TestAWorkingNodeIsNeverReported(t *testing.T) {
	oldMail := func(w *world) {
		w.queue = append(w.queue, Message{Stage: Deferred, Arrival: w.now().Add(-time.Hour), Errors: map[string]string{"a": noSocket}})
	}
	for name, events := range map[string][]event{
		"one dead destination":             {oneFails},
		"dead domains among others":        {manyFail, leaves("d")},
		"dead domains on a way that works": {waitsOn(internet, Deferred, refused, "a", "b", "c"), leaves("d")},
		"the server of one customer":       {waitsOn(Way{Outside, "customer"}, Deferred, refused, "a"), leavesOn(mailboxes, "b")},
		"the relay defers one domain":      {waitsOn(relay, Deferred, greylisted, "a")},
		"full mailboxes":                   {newDomains(mailboxes, "host m[private/lmtp] said: 452 4.2.2 Mailbox is full")},
		"mail of an unknown way":           {manyFail, leavesOn(mailboxes, "d")},
		"one bulk sending":                 {during(0, 20, manyFail)},
		"the destination has come back":    {during(0, 60, oneFails), during(70, end, peerDelivers)},
		"greylisting":                      {waits(Deferred, greylisted, "a", "b", "c"), peerDelivers},
		"mail that waits for ETRN":         {waits(Deferred, "deferred transport", "a", "b", "c")},
		"old mail":                         {oldMail, peerDelivers},
		"a restart of the local server":    {during(0, 10, waitsOn(mailboxes, Deferred, noSocket, "a"))},
		"a reload during a delivery":       {during(0, 10, waits(Incoming, "", "a")), during(10, 15, leaves("b"))},
		"a burst":                          {waits(Incoming, "", "a", "a"), oldestLeavesEvery(10), peerDelivers},
		"a slow destination":               {oneIsSlow, oldestLeavesEvery(20), peerDelivers},
		"a slow filter":                    {waitsOn(filter, Active, "", "a"), oldestLeavesEvery(20)},
		"a filter defers some mail":        {waitsOn(filter, Deferred, greylisted, "a"), leavesOn(filter, "a")},
		"a rate limit":                     {oneIsSlow, oldestLeavesEvery(120), peerDelivers, func(w *world) { w.rate = 2 * time.Minute }},
		"deliveries that cannot be seen":   {manyFail, peerDelivers, func(w *world) { w.blind = true }},
	} {
		for second, report := range play(events...) {
			if report.GetStall() != nil {
				t.Errorf("%s: at %d s: %v", name, second, report)
				break
			}
		}
	}
}

func TestAPeerAnswersOnlyForADomainThatWorksThere(t *testing.T) {
	reports := play(leaves("b"), during(50, 100, leaves("a")), during(100, end, oneFails))
	for second, want := range map[int][]string{45: nil, 50: {"a"}, 105: nil} {
		if !slices.Equal(reports[second].GetDeliveredDomains(), want) {
			t.Errorf("at %d s: %v", second, reports[second])
		}
	}
}

func TestMailThatIsKeptOnPurposeHidesNoFailingDomain(t *testing.T) {
	report := play(waits(Deferred, "deferred transport", "b", "c", "d"), during(50, end, oneFails))[100]
	if !slices.Contains(report.GetFailingDomains(), "a") {
		t.Error(report)
	}
}

func TestTheHopToAFilterIsNoDelivery(t *testing.T) {
	if report := play(leavesOn(filter, "a"))[100]; len(report.GetDeliveredDomains()) > 0 {
		t.Error(report)
	}
}

func TestAnErrorSaysHowFarADeliveryCame(t *testing.T) {
	for text, want := range map[string]place{
		"mail transport unavailable":                                   inDaemon,
		"delivery temporarily suspended: unknown mail transport error": inDaemon,
		"delivery temporarily suspended: " + noSocket:                  onTheWay,
		"host m[private/lmtp] said: 451 4.3.0 Internal error":          atServer,
		"host m[private/lmtp] said: 452 4.2.2 Mailbox is full":         atMailbox,
		"host m[192.0.2.1] refused to talk to me: 421-4.7.0 Too many":  atServer,
		"host m[192.0.2.1] said: 454 4.7.1 Relay access denied":        onTheWay,
		"connect to transport.test[127.0.0.1]:25: Connection refused":  onTheWay,
	} {
		if got := placeOf(text); got != want {
			t.Errorf("%s: %d, want %d", text, got, want)
		}
	}
}
