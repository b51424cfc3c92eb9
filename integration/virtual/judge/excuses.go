package judge

import (
	"slices"
	"time"
)

// Excuse names a situation in which a harm breaks no rule. The judge has no excuses but those of
// the table Excuses.
type Excuse string

// The excuses. The table describes them.
const (
	Notice      Excuse = "notice"
	Heartbeats  Excuse = "heartbeats"
	Silence     Excuse = "silence"
	HungDaemon  Excuse = "hung-daemon"
	HungStore   Excuse = "hung-store"
	RealClients Excuse = "real-clients"
	RecentFault Excuse = "recent-fault"
	MemberFault Excuse = "member-fault"
	NoLeader    Excuse = "no-leader"
	InFlight    Excuse = "in-flight"
	Figures     Excuse = "figures"
	WarmUp      Excuse = "warm-up"
	Rounds      Excuse = "rounds"

	DownAfter   Excuse = "down-after"
	Starting    Excuse = "starting"
	BrokenSpare Excuse = "broken-spare"
	Handover    Excuse = "handover"

	MostFail    Excuse = "most-fail"
	WrongCheck  Excuse = "wrong-check"
	UnknownLoad Excuse = "unknown-load"
	OpenMailbox Excuse = "open-mailbox"
	SafeModeMax Excuse = "safe-mode-max"

	Unheard    Excuse = "unheard"
	NoResult   Excuse = "no-result"
	LostPlace  Excuse = "lost-place"
	FaultyHost Excuse = "faulty-host"
	WrongClock Excuse = "wrong-clock"
	SecondCopy Excuse = "second-copy"

	Blind  Excuse = "blind"
	Misled Excuse = "misled"

	AcceptedOutage Excuse = "accepted-outage"
	Forced         Excuse = "forced"
	KeptMail       Excuse = "kept-mail"
	ShortDelay     Excuse = "short-delay"
	Deadline       Excuse = "deadline"
	GradualEnd     Excuse = "gradual-end"
	ProxyHeader    Excuse = "proxy-header"
	Untested       Excuse = "untested"
	TriedAgain     Excuse = "tried-again"
	OldSchema      Excuse = "old-schema"
	OperatorHolds  Excuse = "operator-holds"
	OpenOrder      Excuse = "open-order"
	NewFloor       Excuse = "new-floor"
	LeftPlace      Excuse = "left-place"

	MuteStart  Excuse = "mute-start"
	MayRecover Excuse = "may-recover"
	Shortage   Excuse = "shortage"
)

// Excuses has the limit of each excuse, and what it counts from. An excuse with "while" holds as
// long as its situation, and then for its limit. The limits fit a heartbeat and a check's interval
// of 2 s, and a down_after of 10 s.
var Excuses = map[Excuse]struct {
	Limit time.Duration
	When  string
}{
	// News needs time.
	Notice:      {arrives, "from a change: a check, heartbeats, the renderer's pause and the TTL"},
	Heartbeats:  {4 * time.Second, "from the moment when an agent can know: two heartbeats"},
	Silence:     {16 * time.Second, "from the last moment at which an agent reached the members"},
	HungDaemon:  {20 * time.Second, "from the hang of a daemon, or the start of its agent: two probes"},
	RealClients: {25 * time.Second, "from the first client of a node with a fault that no check sees: 10 s of failed sessions, and their news"},
	HungStore:   {35 * time.Second, "from the hang of a store, or the start of the agent: one check"},
	RecentFault: {15 * time.Second, "from the moment when a check can show that a fault began or ended"},
	MemberFault: {arrives, "from the beginning or the end of a member's fault, or from a restore"},
	NoLeader:    {16 * time.Second, "while no majority has a leader; a new one waits for down_after"},
	InFlight:    {500 * time.Millisecond, "from an order that is still on its way to the agent"},
	Figures:     {31 * time.Second, "from a change of the load, and while figures are wrong or missing"},
	WarmUp:      {45 * time.Second, "from when a node is ready, for a weight below its capacity"},
	Rounds:      {35 * time.Second, "from a fault that no check sees, and while no verifier can report: two rounds"},

	// A repair needs time.
	DownAfter:   {10 * time.Second, "from the time to notice: the policy's wait before a repair"},
	Starting:    {arrives, "from the moment when a daemon that was started can answer"},
	BrokenSpare: {10 * time.Second, "from the time to notice that a start has failed; once for each node and fault"},
	Handover:    {20 * time.Second, "from the time to start: a fence, and new routes on all hosts"},

	// Roster cannot know better, or cannot do better. While clients fail, status must show it.
	MostFail:    {0, "while most nodes that accept clients fail their checks, and too few others could start"},
	WrongCheck:  {0, "while the check of a node that works fails too, or its certificate has expired"},
	UnknownLoad: {0, "while nodes are overloaded, although their pool has its size, or would be without a sick one"},
	OpenMailbox: {arrives, "while a host may have mailboxes open, and no fence can or may end that"},
	Unheard:     {arrives, "while an agent gets no word from the members"},
	NoResult:    {arrives, "while the checks of a host end without a result"},
	LostPlace:   {arrives, "while the lost nodes are a whole zone or region"},
	FaultyHost:  {15 * time.Second, "while a host that is needed has a fault"},
	WrongClock:  {10 * time.Minute, "while a member's clock is wrong"},
	SecondCopy:  {0, "one copy, if a fault ends a daemon before a message is confirmed"},

	// Status cannot know what users notice.
	Blind:  {arrives, "it may say `unknown` while a host or a member is not heard, or a check has no result"},
	Misled: {arrives, "it may overstate while a check fails or has no result, or a host is cut off"},

	// The operator has chosen it.
	SafeModeMax:    {arrives, "while safe mode has lasted less than safe_mode_max"},
	AcceptedOutage: {slowestPath, "while --allow-stop, `floor: 0` or a topology gives a service up"},
	Forced:         {arrives, "while the hosts with that mail or those users were all removed with --force"},
	KeptMail:       {4 * time.Second, "while `--queue keep` covers the host, or its agent cannot learn that this has ended"},
	ShortDelay:     {6 * time.Second, "from a drain whose drain_delay is shorter than the slowest path"},
	Deadline:       {0, "while the deadline of a drain has passed"},
	GradualEnd:     {30 * time.Second, "the last tenth of a drain, so that not all clients reconnect at once"},
	ProxyHeader:    {arrives, "while nodes need a PROXY header that the path does not send"},
	TriedAgain:     {0, "as a node opens again whose fault only clients show, while no verifier could test it"},
	Untested:       {arrives, "while a changed service awaits a verifier's test, which needs its open gate"},
	OldSchema:      {arrives, "while --max-schema keeps the cluster below schema 3; for incidents, below 4, and for their other effects, below 6"},
	OperatorHolds:  {arrives, "while a freeze, drain, cordon, grant, policy or `mode: observe` forbids it"},
	OpenOrder:      {0, "while an order that approves such a move is open"},
	NewFloor:       {0, "while a floor has not been reached"},
	LeftPlace:      {0, "when a service leaves a place, for a floor with `per`"},

	// A broken floor waits. Status must not be fine meanwhile, and none of these excuses a client that fails.
	MuteStart:  {65 * time.Second, "from a start that does not answer, and may only be slow"},
	MayRecover: {65 * time.Second, "from a failed check, which may pass again before a repair is worth its moves"},
	Shortage:   {0, "while status names the lack of nodes for that pool or service"},
}

const (
	// arrives is how long news from an agent may take to reach every client.
	arrives = 10 * time.Second
	// slowestPath is how long a client may use a node after the members have taken it out.
	slowestPath = 4 * time.Second
)

// ground is an excuse with the time from which its limit counts. Without a time, it does not apply.
type ground struct {
	excuse Excuse
	from   time.Time
}

type excuseState struct {
	// lastHeld has the last time at which each situation of while held.
	lastHeld map[situation]time.Time
	// lastUsed has the last second in which each excuse was needed.
	lastUsed map[Excuse]time.Time
}

type situation struct {
	excuse Excuse
	about  any
}

// only returns a ground that applies only if a condition holds.
func (g ground) only(holds bool) ground {
	if !holds {
		return ground{}
	}
	return g
}

// given returns a ground for this moment alone.
func (c *checker) given(e Excuse, holds bool) ground { return ground{e, c.now}.only(holds) }

// while returns a ground that counts from the last call for the same subject in which holds was true.
func (c *checker) while(e Excuse, about any, holds bool) ground {
	if holds {
		c.lastHeld[situation{e, about}] = c.now
	}
	return ground{e, c.lastHeld[situation{e, about}]}
}

func (c *checker) holdsNow(g ground) bool {
	return !g.from.IsZero() && c.now.Sub(g.from) <= Excuses[g.excuse].Limit
}

// excused reports whether one of the grounds is within its limit. It counts this second for the
// first such one, so a rule calls it only after it has found a harm.
func (c *checker) excused(grounds ...ground) bool {
	excuse := c.firstHolding(grounds...)
	if excuse != "" {
		c.count(excuse)
	}
	return excuse != ""
}

// firstHolding returns the excuse of the first ground that holds, or nothing.
func (c *checker) firstHolding(grounds ...ground) Excuse {
	if i := slices.IndexFunc(grounds, c.holdsNow); i >= 0 {
		return grounds[i].excuse
	}
	return ""
}

// count notes that an excuse is needed in this second.
func (c *checker) count(e Excuse) {
	if second := c.now.Truncate(time.Second); !second.Equal(c.lastUsed[e]) {
		c.lastUsed[e] = second
		c.tally.Excused[e]++
	}
}
