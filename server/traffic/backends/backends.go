// Package backends keeps the rule of who gets clients current for one member. The agents' sessions
// and the API read it here. It must not decide anything itself. Begin reading at Source.
package backends

import (
	"sync"
	"sync/atomic"
	"time"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/traffic"
	"roster/fsm/whatif"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// restFactor is how many times as long as a computation took the next one may wait. It bounds the
// processor time in a large cluster whose state changes all the time.
const restFactor = 50

// largeCluster is the number of nodes from which the rule takes long enough to delay a wave.
const largeCluster = 500

// Source has the rule for a recent state. The zero value is ready for use, and safe for concurrent use.
type Source struct {
	// leaving is nil if no drain is planned, and while Run does not run.
	leaving  atomic.Pointer[whatif.Drains]
	steering atomic.Pointer[steering]

	mu   sync.Mutex
	rule *whatif.Traffic
	// index and later say from what rule was computed. It is recent enough before until.
	index uint64
	later *whatif.Drains
	until time.Time
	// revision is that of the newest topology that a caller has had.
	revision uint64
	// delayed means that a topology has extended until.
	delayed bool
	// witnesses are those among the nodes of witnessesFor.
	witnesses    traffic.Witnesses
	witnessesFor *whatif.Traffic
}

// Rule returns the rule for a state.
func (s *Source) Rule(state *fsm.State) *whatif.Traffic { return s.get(state, false) }

// Recent is like Rule, but in a large cluster it may return that of a slightly older state.
func (s *Source) Recent(state *fsm.State) *whatif.Traffic { return s.get(state, true) }

// Witnesses returns which agents test which ports, for the state of Recent. Callers must not change the result.
func (s *Source) Witnesses(state *fsm.State) traffic.Witnesses {
	rule := s.Recent(state)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.witnessesFor != rule {
		s.witnesses, s.witnessesFor = traffic.ChooseWitnesses(rule.Nodes), rule
	}
	return s.witnesses
}

func (s *Source) get(state *fsm.State, mayLag bool) *whatif.Traffic {
	s.mu.Lock()
	defer s.mu.Unlock()
	began, later := time.Now(), s.leaving.Load()
	if revision := state.Topology().GetRevision(); revision > s.revision {
		s.revision = revision
		// A wave follows, and would outdate a new rule at once. Only one topology in a row delays the rule.
		if s.rule != nil && !s.delayed && state.NodeCount() >= largeCluster {
			s.until, s.delayed = moment.Later(s.until, began.Add(waveTime(state))), true
		}
	}
	isCurrent := s.rule != nil && s.index == state.LoopIndex() && s.later == later
	isRecent := state.NodeCount() >= largeCluster && began.Before(s.until)
	if isCurrent || mayLag && isRecent {
		return s.rule
	}
	var leaves func(node, service string) bool
	if later != nil {
		leaves = later.Has
	}
	s.rule, s.index, s.later = planner.Cluster(state, state.Effective(), state.Time()).Traffic(leaves), state.LoopIndex(), later
	s.until, s.delayed = time.Now().Add(restFactor*time.Since(began)), false
	return s.rule
}

// Answer returns the backends of a state, with all that its DNS zone needs.
func (s *Source) Answer(state *fsm.State) *v1.Traffic {
	rule := s.Rule(state)
	answer := rule.Answer()
	s.Steering().lower(answer, rule, state)
	answer.Members, answer.DnsSerial = state.MemberAddresses(), uint32(state.ZoneVersion())
	return answer
}
