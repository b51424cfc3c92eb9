package status

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/whatif"
	"roster/proto/duration"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

// Input is everything that a status is computed from.
type Input struct {
	State *fsm.State
	// Effective is the topology with the timings of the leader's loop. If it is nil, the
	// topology of the state is used.
	Effective *v1.Topology
	Now       time.Time
	// Leader is the id of the leader. It is empty if no leader is known.
	Leader     string
	AnsweredBy string
	Stale      bool
	Term       uint64
	Voters     []string
	// Dev means that the cluster is that of roster dev. The fixes then name its commands.
	Dev bool
	// OpenToHost means that the answering member has no certificates, so every account on its host is an admin.
	OpenToHost bool
	// ReadableKeys are the files with secret keys of the answering member that every account on its host can read.
	ReadableKeys []string
	// Contacts says whether members answer. A member without an entry is unknown.
	Contacts map[string]Contact
	// Conflicts are the processes that members refuse to talk to.
	Conflicts []*peerv1.Conflict
	// RefusedNodes are the nodes whose agents keep calling, and are refused as too old.
	RefusedNodes []string
	// Unrecorded are members that the state does not have yet. Their names may be
	// unknown.
	Unrecorded []*v1.Member
	// UnreachedBy returns the members that cannot reach the given member. It may be nil.
	UnreachedBy func(member string) []*v1.UnreachedBy
	// Runs reports whether a member answers at its API address. It may be nil.
	Runs func(member string) bool
	// Survival is which losses of nodes the cluster would survive. It is nil if that is not
	// known yet.
	Survival *v1.Survival
	// Pace is what the answering member measured recently.
	Pace Pace
	// MissingMetrics are the nodes that lack the metric of their pool, as the leader last said.
	MissingMetrics []*peerv1.MissingMetric
	// Capped names the figures that do not count in full, as the leader last said.
	Capped []*v1.Reason
	// Uneven and Overloaded name the nodes that are far above their share or their target, as the leader last said.
	Uneven     []*v1.UnevenSessions
	Overloaded []*v1.Reason
	// SecondaryFaults and SecondaryWarnings name the name servers that may lack the current zone.
	SecondaryFaults, SecondaryWarnings []*v1.Reason
}

// cluster returns the planner's input. Unlike the input in the leader's control loop, it
// does not say which agents the leader hears.
func (in Input) cluster() *whatif.Cluster { return planner.Cluster(in.State, in.effective(), in.Now) }

func (in Input) effective() *v1.Topology { return cmp.Or(in.Effective, in.State.Effective()) }

// SilentAfter is how long a member may send nothing before it counts as silent. A start
// or an election takes less time.
const SilentAfter = 3 * time.Second

// Contact says whether a member answers.
type Contact struct {
	Silent bool
	// For is how long the member has been silent. 0 means unknown.
	For time.Duration
	// Behind means that the member answers, but lacks committed entries.
	Behind bool
}

// Heard converts each member's duration of silence to a Contact. The leader itself always
// counts as heard.
func Heard(leader string, silent map[string]time.Duration) map[string]Contact {
	out := map[string]Contact{leader: {}}
	for id, d := range silent {
		if d >= SilentAfter {
			out[id] = Contact{Silent: true, For: d}
		} else {
			out[id] = Contact{}
		}
	}
	return out
}

// Shown returns the state of a member for status, and how long it has been silent.
func Shown(contacts map[string]Contact, m *v1.Member) (v1.MemberState, *durationpb.Duration) {
	c, known := contacts[m.GetId()]
	switch {
	case !known:
		return v1.MemberState_MEMBER_STATE_UNSPECIFIED, nil
	case c.Behind:
		return v1.MemberState_MEMBER_STATE_BEHIND, nil
	case !c.Silent && m.GetDiverged():
		return v1.MemberState_MEMBER_STATE_DIVERGED, nil
	case !c.Silent:
		return v1.MemberState_MEMBER_STATE_UP, nil
	case c.For == 0:
		return v1.MemberState_MEMBER_STATE_SILENT, nil
	default:
		return v1.MemberState_MEMBER_STATE_SILENT, durationpb.New(c.For.Truncate(time.Second))
	}
}

// Pace tells how stable leadership is, and how quickly members answer.
type Pace struct {
	// Changes is the number of leader changes within Window.
	Changes int
	Window  time.Duration
	// Slowest is the longest pause between two answers of another member. 0 means
	// unknown.
	Slowest time.Duration
	// Flags are the timing flags of `roster server` to recommend for Slowest.
	Flags string
}

// tooManyChanges is the number of leader changes at which the status warns. A rolling
// upgrade of five members causes fewer changes.
const tooManyChanges = 5

func (p Pace) unsteady() bool { return p.Changes >= tooManyChanges }

func (p Pace) args() []string {
	args := []string{"changes", reasons.Number(p.Changes), "duration", reasons.Duration(p.Window)}
	if p.Slowest > 0 {
		args = append(args, "slowest", duration.Text(p.Slowest.Round(10*time.Millisecond)))
	}
	return args
}
