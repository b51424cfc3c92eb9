package story

import (
	"maps"
	"slices"
)

// Verb names a kind of step. docs/develop/simulation.md says what each one does.
type Verb string

// Faults.
const (
	KillMember  Verb = "kill-member"
	CutMember   Verb = "cut-member"
	JumpClock   Verb = "jump-clock"
	PowerOff    Verb = "power-off"
	KillHost    Verb = "kill-host"
	KillAgent   Verb = "kill-agent"
	FreezeHost  Verb = "freeze-host"
	CutHost     Verb = "cut-host"
	CutLink     Verb = "cut-link"
	Crash       Verb = "crash"
	BreakStarts Verb = "break-starts"
	Hang        Verb = "hang"
	IgnoreStop  Verb = "ignore-stop"
	LoseStore   Verb = "lose-store"
	HangStore   Verb = "hang-store"
	FailCheck   Verb = "fail-check"
	FlapStore   Verb = "flap-store"
	DeferMail   Verb = "defer-mail"
	Load        Verb = "load"
	Claim       Verb = "claim"

	HoldSecondary Verb = "hold-secondary"
	Expire        Verb = "expire"
	FailSender    Verb = "fail-sender"
	BreakGuard    Verb = "break-guard"
	FailFence     Verb = "fail-fence"
	LoseResult    Verb = "lose-result"
)

// Faults for a cluster that is watched from outside. They are in no pair, since most clusters are not.
const (
	FailUnseen   Verb = "fail-unseen"
	BanBalancer  Verb = "ban-balancer"
	StopVerifier Verb = "stop-verifier"
)

var outsideVerbs = []Verb{FailUnseen, BanBalancer, StopVerifier}

// EditConfig is a fault for a cluster with `users`. It is in no pair either.
const EditConfig Verb = "edit-config"

// Steps that only stories have. They need minutes, which is longer than a schedule.
const (
	Deafen       Verb = "deafen"
	FailSessions Verb = "fail-sessions"
	Idle         Verb = "idle"
	BreakFence   Verb = "break-fence"
	SlowFence    Verb = "slow-fence"
	Retry        Verb = "retry"
	// StopBalancer needs a cluster that is watched from outside.
	StopBalancer Verb = "stop-balancer"
	Wait         Verb = "wait"
	OldAgent     Verb = "old-agent"
	ShutDown     Verb = "shut-down"
)

var storyVerbs = []Verb{ShutDown, Deafen, FailSessions, Idle, BreakFence, SlowFence, Retry, Wait, OldAgent, StopBalancer}

// Steps for a cluster with long sessions. They are in no pair.
const (
	Sessions   Verb = "sessions"
	SlowLogins Verb = "slow-logins"
	Miscount   Verb = "miscount"
)

var sessionVerbs = []Verb{Sessions, SlowLogins, Miscount}

// Orders of the operator.
const (
	Drain        Verb = "drain"
	SwitchOff    Verb = "switch-off"
	Cordon       Verb = "cordon"
	Freeze       Verb = "freeze"
	Apply        Verb = "apply"
	Canary       Verb = "canary"
	Pause        Verb = "pause"
	Rollback     Verb = "rollback"
	Approve      Verb = "approve"
	Join         Verb = "join"
	Remove       Verb = "remove"
	RestartAgent Verb = "restart-agent"
	Restore      Verb = "restore"
	MaxSchema    Verb = "max-schema"
	MoveQueue    Verb = "move-queue"
	ConfirmOff   Verb = "confirm-off"
	Maintain     Verb = "maintain"
	FailWork     Verb = "fail-work"
	Vanish       Verb = "vanish"
	Resume       Verb = "resume"
	Abort        Verb = "abort"
)

// Leader is the target for the member that leads when the step begins.
const Leader = "leader"

// The directions in which a cut drops the packets of its target.
const (
	Both = "both"
	In   = "in"
	Out  = "out"
)

type targetKind int

const (
	nothing targetKind = iota
	hosts
	members
	topologies
)

// kind describes the steps of one verb.
type kind struct {
	targets targetKind
	// most is the largest number of hosts that Draw chooses. 0 means 1.
	most int
	// needs are the options that a step must have. Each step may also have `for` and `how`.
	needs []string
	// may has further options, which Draw leaves out.
	may []string
	// ways are the values of `how`. The first one is the default.
	ways []string
	// storyWays are further values, which no schedule draws.
	storyWays []string
}

var (
	service    = []string{"service"}
	directions = []string{Both, In, Out}
	kinds      = map[Verb]kind{
		KillMember:  {targets: members},
		CutMember:   {targets: members, ways: directions},
		JumpClock:   {targets: members, needs: []string{"by"}},
		PowerOff:    {targets: hosts, most: 3},
		ShutDown:    {targets: hosts, most: 1},
		KillHost:    {targets: hosts, most: 2},
		KillAgent:   {targets: hosts, most: 2},
		FreezeHost:  {targets: hosts},
		CutHost:     {targets: hosts, most: 5, ways: directions},
		CutLink:     {targets: hosts, needs: []string{"member"}},
		Crash:       {targets: hosts, most: 2, needs: service},
		BreakStarts: {targets: hosts, most: 6, needs: service, ways: []string{"exit", "mute", "crash-and-exit", "crash-and-mute"}, storyWays: []string{"exit-soon", "foreseen"}},
		Hang:        {targets: hosts, most: 2, needs: service},
		IgnoreStop:  {targets: hosts, needs: service},
		LoseStore:   {targets: hosts, most: 4},
		HangStore:   {targets: hosts, most: 4},
		FailCheck:   {targets: hosts, most: 8},
		FlapStore:   {targets: hosts},
		DeferMail:   {targets: hosts, most: 4, ways: []string{"greylist", "unreachable", "socket", "untried"}},
		Load:        {needs: []string{"total"}},
		Claim:       {targets: hosts, ways: []string{"proxy", "capacity", "figure", "figure-with-store"}},

		HoldSecondary: {ways: []string{"mute", "stale"}},
		Expire:        {targets: hosts, most: 6, ways: []string{"date", "chain"}},
		FailSender:    {targets: hosts, most: 5, ways: []string{"ptr", "spf", "ptr-and-dns"}},
		BreakGuard:    {targets: hosts, most: 2},
		EditConfig:    {targets: hosts, most: 2},
		FailFence:     {targets: hosts, most: 2, ways: []string{"exit", "hang", "late", "killed"}},
		LoseResult:    {targets: hosts, most: 3, ways: []string{"check", "driver", "queue-tool"}},
		ConfirmOff:    {targets: hosts, ways: []string{"truly", "wrongly"}},

		BreakFence:   {targets: hosts},
		SlowFence:    {targets: hosts},
		FailSessions: {targets: hosts},
		Deafen:       {targets: hosts, ways: []string{"running", "also-new", "nats"}},
		Idle:         {targets: hosts},
		Retry:        {targets: hosts},
		Wait:         {},
		OldAgent:     {targets: hosts, may: []string{"member"}},

		Sessions:   {needs: []string{"total"}},
		SlowLogins: {targets: hosts},
		Miscount:   {targets: hosts, needs: []string{"total"}},

		FailUnseen:   {targets: hosts, most: 3, ways: []string{"now", "by-work"}},
		BanBalancer:  {targets: hosts, most: 3},
		StopBalancer: {},
		StopVerifier: {ways: []string{"restart", "forget"}},

		Drain:        {targets: hosts, most: 2, may: []string{"deadline"}},
		SwitchOff:    {targets: hosts, most: 4},
		Cordon:       {targets: hosts, most: 2},
		Freeze:       {targets: hosts, needs: service, ways: []string{"node", "service", "all"}},
		Apply:        {targets: topologies},
		Canary:       {targets: topologies},
		Pause:        {ways: []string{"resume", "abort"}},
		Rollback:     {},
		Approve:      {},
		Join:         {targets: hosts, ways: []string{"ready", "half-built", "other-store"}},
		Remove:       {targets: hosts, ways: []string{"drained", "force", "replace"}, storyWays: []string{"while-up"}},
		RestartAgent: {targets: hosts, most: 3},
		Restore:      {needs: []string{"after"}},
		MaxSchema:    {needs: []string{"schema"}},
		MoveQueue:    {targets: hosts, most: 2, needs: []string{"after"}, ways: []string{"finish", "cancel", "firewall"}},
		Maintain:     {targets: hosts, most: 4, needs: []string{"max", "bake", "deadline", "takes"}, may: []string{"queue"}, ways: []string{"command", "reboot", "restart", "reboot-some", "allow-stop"}, storyWays: []string{"no-drain", "with-undo"}},
		FailWork:     {ways: []string{"exit", "power-off", "disconnect"}},
		Vanish:       {ways: []string{"work-ends", "work-goes-on"}},
		Resume:       {ways: []string{"same-user", "other-user", "take-over"}},
		Abort:        {},
	}
)

// Verbs returns all verbs, sorted.
func Verbs() []Verb { return slices.Sorted(maps.Keys(kinds)) }

func pairedVerbs() []Verb {
	unpaired := slices.Concat(storyVerbs, outsideVerbs, sessionVerbs, []Verb{EditConfig})
	return slices.DeleteFunc(Verbs(), func(v Verb) bool { return slices.Contains(unpaired, v) })
}

// How returns the option `how` of a step, or its default.
func (s Step) How() string {
	if ways := kinds[s.Verb].ways; s.Options["how"] == "" && len(ways) > 0 {
		return ways[0]
	}
	return s.Options["how"]
}

// Pair has two different verbs, in their order.
type Pair [2]Verb

// Pairs returns all pairs of verbs.
func Pairs() (all []Pair) {
	verbs := pairedVerbs()
	for i, a := range verbs {
		for _, b := range verbs[i+1:] {
			all = append(all, Pair{a, b})
		}
	}
	return all
}

var pairs = Pairs()

// Aim returns the pair of steps that the story of a seed begins at the same time. Seeds that
// follow each other have unrelated pairs.
func Aim(seed uint64) Pair { return pairs[random(seed, 1).IntN(len(pairs))] }

// Outbound is the service that sends to other servers, for the users of Domain.
const (
	Outbound = "smtp-outbound"
	Domain   = "example.org"
)
