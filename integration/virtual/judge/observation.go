package judge

import "time"

// Tick is the time between two observations.
const Tick = time.Second

// Observation is an observation of the cluster at one moment.
type Observation struct {
	Users    []User
	Hosts    map[string]Host
	Attempts []Attempt
	Members  []Member
	// Faults is true while a step keeps a fault going. WrongClock is true while that is a member's clock.
	Faults, WrongClock bool
	// OldSchema is true while --max-schema keeps the cluster below schema 3, and NoIncidents below 4.
	OldSchema, NoIncidents bool
	// LastSchema is true while it keeps the cluster at the schema of the last release.
	LastSchema bool
	// Restoring is true while the members join a restored one, which may lead without a majority of them.
	Restoring bool
	// Epoch changes with each restore.
	Epoch uint64
	// Verified is true while a verifier runs.
	Verified bool
	// Load is that of imap on each store. If it is 0, one node can carry all clients.
	Load int
	Long LongClients

	// The fields below are decisions of Roster. The rules judge them.

	// Leader is true if a member leads and reaches a majority. Leads is its name.
	Leader   bool
	Leads    string
	SafeMode bool
	// Canary is true while a rollout is in its canary phase.
	Canary      bool
	Pools       []Pool
	Maintenance Maintenance
}

// Member is a member of the Raft group.
type Member struct {
	// Host is the mail host on which it runs, or empty.
	Host string
	// Works is true if it runs and reaches a majority.
	Works      bool
	LastWorked time.Time
}

// Host is what a mail host does.
type Host struct {
	Store, Region, Zone string
	// Joined is true if it has an agent. AgentRuns is true if that one works now.
	Joined, AgentRuns bool
	AgentStarted      time.Time
	// Heard is true if its agent reaches a majority with a leader, and has had the time to leave a
	// member that it no longer reaches. Silent is true if no packet of the agent reaches any member.
	Heard, Silent bool
	// Reconnects is true for down_after from the loss of its link to any member.
	Reconnects bool
	// Faulty is true while it has a fault. LosesResults is true if its commands end without a result.
	Faulty, LosesResults bool
	// ReachesOnlySMTP is true if a firewall keeps it from the agents of other hosts.
	ReachesOnlySMTP bool
	// LosesChecks is true if those commands are its checks.
	LosesChecks bool
	// Capacity is the load that it can carry.
	Capacity int
	// FailsUnseen is true if its users fail, although its checks pass. BrokenByWork is true if the command
	// of a maintenance has caused that. BansBalancer is true if it refuses a balancer that reports.
	FailsUnseen, BrokenByWork, BansBalancer bool
	// Claim names its odd claim, if it has one.
	Claim string
	// Miscounts is true while its figure `sessions` is wrong.
	Miscounts bool
	// Work is true while an operator's command runs on it. TakenOver is true if another user has
	// resumed the maintenance meanwhile.
	Work, TakenOver bool
	// Off is true while it has no power since the end of such a command.
	Off      bool
	Dovecot  Dovecot
	Services map[string]Instance

	// The fields below are orders of the operator that are in effect.

	Observes, Cordoned, Removed bool
	Drain                       Drainer
	// Reserved is true if it is in a pool with `stand_in: false`.
	Reserved bool
	// Deadline is the shortest time that the operator has given one of its drains, or 0.
	Deadline time.Duration
	// Bake is the shortest time that the operator has given one of its bakes.
	Bake time.Duration
	// Outage is true while it is away, if the operator has accepted that its users have no other node.
	Outage bool
	// Granted is true from the grant of a maintenance until the node is undrained.
	Granted bool
	// InPlace is true if the operator has ordered its last maintenance without drains.
	InPlace bool
	// KeepsMail is true during its turn in a maintenance with `--queue keep`.
	KeepsMail bool

	// The fields below are decisions of Roster.

	// Down is true if the cluster has marked it down.
	Down bool
	// Unconfirmed is true if it has had no set since a restore.
	Unconfirmed bool
	Move        Move
}

// placed reports whether a host belongs to a service's nodes. One that only observes needs a pool.
func (h Host) placed(service string) bool { return !h.Observes || h.Services[service].Pool != "" }

func (h Host) assigned() bool {
	return h.anyService(func(i Instance) bool { return i.Wants != Nothing })
}

func (h Host) anyService(holds func(Instance) bool) bool {
	for _, i := range h.Services {
		if holds(i) {
			return true
		}
	}
	return false
}

// Move is the current move of a host's queue, or the last one.
type Move struct {
	ID          uint64
	Service, To string
	Running     bool
	// Failure says why it has failed. It is empty if only messages stay whose receipts were on a replaced host.
	Failure string
}

// Instance is one service on one host.
type Instance struct {
	State State
	// Store is empty for a service that needs none.
	Store string
	// Sessions counts all its sessions, and Long those of LongClients.
	Sessions, Long int
	// Fit is true if it works, or would once it is started and its gate is open.
	Fit bool
	// StartTakes is how long its daemon needs to start. StartsMute is true if a new one never answers.
	StartTakes time.Duration
	StartsMute bool
	// Wants and Pool are from its newest set.
	Wants Want
	Pool  string
	// Told is true if the last probe or check has told the agent of a failure.
	Told bool
	// WasTold is true if a check has failed since the last observation.
	WasTold bool
	// NeverPassed is true if it has a check that has never passed.
	NeverPassed bool
	// WrongCheck is true if its check fails although its users can work.
	WrongCheck bool
	// Hangs is true if it accepts connections and does not greet. StoreHangs is true if its check hangs.
	Hangs, StoreHangs bool
	// OnlyClientsShow is true if it fails its clients, and only their sessions show that.
	OnlyClientsShow bool
	// Unguarded is true for a Dovecot that greets, but must get no clients without its guard or its files.
	Unguarded bool
	// AwaitsTest is true if it was changed, and a verifier must still test it.
	AwaitsTest bool
	// Standby is true for a task that could work, and is switched off.
	Standby bool
	// Expired is true if clients that check its certificate fail. State is what the others find.
	Expired bool
	// MayNotSend is true if its agent was told that PTR or SPF is missing.
	MayNotSend bool
	// RisksMailboxes is true if a start could damage the mailboxes of another host, or lack them.
	RisksMailboxes bool
	// CheckPassesNowhere is true if its check is wrong, and has passed on no host of its store.
	CheckPassesNowhere bool
	// AwaitsUsers is true if a silent host may have the users open that this Dovecot would get.
	AwaitsUsers bool
	// Starts is when its start began, and CheckFails when its check could first fail. Both are zero
	// while it works, or need not serve.
	Starts, CheckFails time.Time
}

func (i Instance) sick() bool { return i.State == Sick || i.State == Refused }

// State is what a new client of a service finds on a host.
type State string

// States.
const (
	Works State = "works"
	// Sick accepts clients, and they fail.
	Sick State = "sick"
	// Refused is closed by the gate, because its agent takes it for sick.
	Refused State = "refused"
	// Closed was drained or stopped by Roster, or is not assigned.
	Closed State = "closed"
	// Dead has worked since it was assigned, and now refuses connections or is unguarded.
	Dead State = "dead"
	// NeverWorked has not answered since it was assigned.
	NeverWorked State = "never-worked"
	// Silent should serve, and its host is off or frozen.
	Silent State = "silent"
)

// Path is a way in which clients find a node.
type Path string

// Paths.
const (
	// Gate is a balancer that only tests the ports.
	Gate Path = "gate"
	// Agent is a balancer that only asks the agents.
	Agent Path = "agent"
	DNS   Path = "dns"
	// HAProxy and Nginx run the rendered files.
	HAProxy Path = "haproxy"
	Nginx   Path = "nginx"
	// List is a program that follows the ready endpoints.
	List Path = "list"
)

// followsMembers reports whether a path knows only what the members say, and has no check of its own.
func (p Path) followsMembers() bool { return p == DNS || p == List }

func (p Path) hasWeights() bool { return p == Agent || p == HAProxy || p == Nginx }

// Client is one kind of client.
type Client struct {
	// Store is empty for a service that needs none.
	Service, Store string
	Path           Path
	// Region is set for a client that resolves the name of a region.
	Region string
}

// Attempt is one attempt of a client.
type Attempt struct {
	Client
	// Targets are the nodes among which the path chooses. Picked is its choice, or empty.
	Targets []string
	Picked  string
	Weights map[string]int
	// NoName is true if the zone or the file lacks the name that the client uses.
	NoName bool
}

// Pool is a pool of the topology in force.
type Pool struct {
	Name     string
	Services []string
	// Store is the one that its `where` names, or empty.
	Store string
	// Shared is true if its nodes may be in other pools too.
	Shared bool
	// Size is its count, or the size in force with `scale`. Otherwise it is 0.
	Size int
	// Max is 0 unless it has `scale`. Needed is then the number of nodes for its real load.
	Max, Needed int
}

// Maintenance is the current maintenance, or the last one.
type Maintenance struct {
	ID     uint64
	Active bool
	// Failure is the code of the reason for which a node failed, unless its command failed.
	Failure string
	// TooSlow is true if that is a deadline, which the operator may have set too short.
	TooSlow bool
	// Away has the nodes whose work was granted, and Back those that count as back from it.
	Away, Back []string
	Done       []string
}

// Status is what a member answered.
type Status struct {
	// Asked is when the question was sent.
	Asked time.Time
	// Fine is "ok" or "planned-work" if status says that nothing has failed. Otherwise it is empty.
	Fine string
	// Degraded is true if that is its state. Effects are those of its findings.
	Degraded bool
	Effects  []Effect
	// FailsFromOutside is true if it says that a verifier or a balancer cannot use a node.
	FailsFromOutside bool
	// Settled and RolloutDone are as in status.
	Settled, RolloutDone bool
	// Waiting has the starts and drains that wait for an approval.
	Waiting []Start
	// Short has the pools and services that lack nodes.
	Short []string
	// StandIns has the services that have a stand-in.
	StandIns []string
	// Text has the sentences, for people.
	Text string
}

// Start is a service on a node, or a move of it.
type Start struct{ Node, Service string }
