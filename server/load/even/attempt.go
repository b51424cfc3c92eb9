package even

import (
	"maps"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/traffic"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

const (
	// A round ends at most roundPart of the sessions. It begins roundEvery after the last one, which is
	// longer than 30 s because orders take different times to reach the agents.
	roundPart  = 0.1
	roundEvery = 35 * time.Second
	// orderLasts is how long the orders of a round are sent. In the rest of it, the clients and their figures arrive.
	orderLasts = 20 * time.Second
	// weightsWithin is how long a new weight takes to reach the file of a balancer, unless drain_delay is longer.
	weightsWithin = 15 * time.Second
	// leastPercent is the lowest weight of the nodes that should get no more sessions. They take clients if the
	// others fail.
	leastPercent = 5

	// The first round is a trial. It is large enough to bring trialMoves clients to the nodes with room even
	// without weights, and to show beside the usual changes of the figures.
	trialMoves = 5
	trialPart  = 0.02
	// leastSuccess says when ending sessions helps: this part of the clients must move that would do so
	// without weights. A trial is small, and short sessions hide some moves. So a half would often be missed by chance.
	leastSuccess = 1.0 / 3
	// patience is how long an attempt goes on without success, in addition to drain_idle.
	patience = 2 * time.Minute

	// If more than slowPart of the new sessions had to wait, the next round is half as large, down to slowestPace.
	slowPart    = 0.25
	slowestPace = 1.0 / 8
)

// counts are those of SessionProgress.
type counts struct{ ended, arrived, slow, stayed uint32 }

// attempt evens out one group.
//
// Clients may come back to the same node. So it has a credit of sessions that may end without a result.
// Each client that reaches an emptier node adds to the credit.
type attempt struct {
	id uint64
	// receivers keep their weight. They last changed at steered. Without any, no weight is lowered.
	receivers map[string]bool
	steered   time.Time

	// round is the number of the last round, which began at began. orders has its part for each node.
	round  uint32
	began  time.Time
	orders map[string]order
	// pace is the part of the largest round that the next one may have.
	pace float64

	// first is the spread at the beginning.
	first  spread
	credit float64
	// repeated is true once it has had a second trial.
	repeated bool
	// best is the most even spread so far. It was seen at helped, when endedThen sessions had ended.
	best      spread
	helped    time.Time
	endedThen uint32

	// reported has the last counts of each node, and ended its sum over restarts of the agent.
	reported map[string]counts
	ended    map[string]uint32
	// total has the counts of all nodes, and earlier what it had when the last round began.
	total, earlier counts
}

type order struct{ most, keep uint32 }

func begin(g Group, s spread, now time.Time) *attempt {
	a := &attempt{
		id: uint64(now.UnixNano()), pace: 1, first: s, credit: trial(s), best: s, helped: now.Add(g.weightsWithin()),
		reported: map[string]counts{}, ended: map[string]uint32{},
	}
	a.steer(s, now)
	return a
}

func (g Group) weightsWithin() time.Duration { return max(weightsWithin, g.DrainDelay) }

// trial returns how many sessions must end to show whether that helps.
func trial(s spread) float64 { return math.Ceil(max(trialMoves/s.partWithRoom(), trialPart*s.total)) }

// largestRound returns the most sessions that one round may end.
func largestRound(s spread) float64 { return max(1, roundPart*s.total) }

// countsOf returns what the agent of a node has counted for this attempt.
func (a *attempt) countsOf(n Node) counts {
	if n.Progress.GetAttempt() != a.id {
		return counts{}
	}
	return counts{n.Progress.GetEnded(), n.Progress.GetArrived(), n.Progress.GetSlow(), n.Progress.GetStayed()}
}

// count adds what the agents have done since the last call.
func (a *attempt) count(nodes []Node) {
	for _, n := range nodes {
		if n.Progress.GetAttempt() != a.id {
			continue
		}
		was, is := a.reported[n.ID], a.countsOf(n)
		a.reported[n.ID] = is
		if is.ended < was.ended || is.arrived < was.arrived || is.slow < was.slow {
			was = counts{} // the agent has begun to count again
		}
		a.ended[n.ID] += is.ended - was.ended
		a.credit -= float64(is.ended - was.ended)
		a.total.ended += is.ended - was.ended
		a.total.arrived += is.arrived - was.arrived
		a.total.slow += is.slow - was.slow
	}
}

// step begins the next round when it is due. It reports whether the attempt is over, and why it has failed.
func (a *attempt) step(g Group, s spread, now time.Time) (over bool, failure *v1.Reason) {
	if now.Sub(a.began) < roundEvery {
		a.steer(s, now)
		return false, nil
	}
	if s.even() {
		return true, nil
	}
	a.noteSuccess(s, now)
	if now.Sub(a.helped) > patience+g.Idle {
		a.repeatHiddenTrial(s, now)
	}
	if a.credit >= 1 {
		a.steer(s, now)
	} else {
		a.receivers = nil // the emptier nodes may be broken, so they get no more than their part
	}
	if now.Sub(a.helped) > patience+g.Idle {
		if s.uneven() {
			failure = a.failure(g, s)
		}
		return true, failure
	}
	if now.Sub(a.steered) >= g.weightsWithin() && a.credit >= 1 {
		a.beginRound(s, now)
	}
	return false, nil
}

// steer chooses the receivers. Each change may reload a balancer, so a node stays one until it has its share.
func (a *attempt) steer(s spread, now time.Time) {
	receivers := make(map[string]bool)
	for _, n := range s.withRoom() {
		if a.receivers[n.ID] || !n.near() {
			receivers[n.ID] = true
		}
	}
	if len(receivers) == 0 { // one node may still be too full
		for _, n := range s.withRoom() {
			receivers[n.ID] = true
		}
	}
	if !maps.Equal(receivers, a.receivers) {
		a.receivers, a.steered = receivers, now
	}
}

// noteSuccess adds to the credit if clients have moved to the emptier nodes.
func (a *attempt) noteSuccess(s spread, now time.Time) {
	// Short sessions come and go on the emptier nodes too, and look like clients that have moved.
	clients := min(a.moved(a.best, s), float64(a.total.ended-a.endedThen))
	if clients < 0.5 {
		return
	}
	a.credit += clients / a.best.partWithRoom() / leastSuccess
	a.credit = min(a.credit, max(trial(s), largestRound(s)))
	a.best, a.helped, a.endedThen = s, now, a.total.ended
}

// repeatHiddenTrial allows one more trial if clients have moved, and the figures of the emptier nodes do not show it.
// Short sessions may have ended there meanwhile. Or such a figure is wrong, so there is no third trial.
func (a *attempt) repeatHiddenTrial(s spread, now time.Time) {
	if a.credit >= 1 || a.repeated || a.leftFullNodes(a.best, s) < 1 {
		return
	}
	a.credit, a.repeated = trial(s), true
	a.best, a.helped, a.endedThen = s, now, a.total.ended
}

// moved returns how many clients have moved to emptier nodes between two spreads. A load that rises on all
// nodes moves none, and neither do clients that stay away.
func (a *attempt) moved(before, after spread) float64 {
	hadRoom, arrived := make(map[string]Node), 0.0
	for _, n := range before.withRoom() {
		hadRoom[n.ID] = n.Node
	}
	for _, n := range after.nodes {
		if was, had := hadRoom[n.ID]; had {
			arrived += a.gained(was, n.Node)
		}
	}
	return min(arrived, after.betterThan(before))
}

// leftFullNodes is like moved, without the figures of the emptier nodes. It counts the sessions that the full nodes
// have lost, as far as more new ones have stayed on the emptier nodes than on them.
func (a *attempt) leftFullNodes(before, after spread) float64 {
	var lost, lead float64
	for _, was := range before.nodes {
		at := slices.IndexFunc(after.nodes, func(n load) bool { return n.ID == was.ID })
		if at < 0 {
			return 0
		}
		is := after.nodes[at]
		stayed := float64(a.countsOf(is.Node).stayed) - float64(a.countsOf(was.Node).stayed)
		if was.hasRoom() {
			lead += min(stayed, is.Sessions) // a figure below that is wrong
		} else {
			lost, lead = lost+was.Sessions-is.Sessions, lead-stayed
		}
	}
	return min(lost, lead)
}

// gained returns how many more clients a node has. Those whose logins fail try again and again, and
// raise its figure too. So only sessions count that have stayed.
func (a *attempt) gained(before, after Node) float64 {
	more := after.Sessions - before.Sessions
	was, is := a.countsOf(before).stayed, a.countsOf(after).stayed
	if is < was {
		was = 0 // the agent has begun to count again
	}
	return min(more, float64(is-was))
}

func (a *attempt) beginRound(s spread, now time.Time) {
	if arrived, slow := a.total.arrived-a.earlier.arrived, a.total.slow-a.earlier.slow; float64(slow) > slowPart*float64(arrived) {
		a.pace = max(a.pace/2, slowestPace)
	} else {
		a.pace = min(a.pace*2, 1)
	}
	yield := a.yield(s)
	ends := s.giveUp(min(a.credit, max(1, a.pace*largestRound(s)), a.room(s)/yield), yield)
	a.round, a.began, a.earlier, a.orders = a.round+1, now, a.total, make(map[string]order)
	for _, n := range s.givers() {
		a.orders[n.ID] = order{most: ends[n.ID], keep: uint32(n.share)}
	}
}

// yield returns the part of the ended sessions that has moved to the emptier nodes so far. It is 1 behind a balancer
// that counts all sessions. Other ones send many clients back to the full nodes, so more sessions must end.
func (a *attempt) yield(s spread) float64 {
	if a.total.ended == 0 {
		return 1
	}
	return min(1, max(s.betterThan(a.first)/float64(a.total.ended), s.partWithRoom()))
}

// room returns how many clients the receivers can get by their weights, before one of them is too full.
// Its new sessions could not end again.
func (a *attempt) room(s spread) float64 {
	var parts float64
	least := math.Inf(1)
	for _, n := range s.nodes {
		if a.receivers[n.ID] {
			parts += n.part
			least = min(least, (aimedPart*n.share-n.surplus())/n.part)
		}
	}
	return max(1, least*parts)
}

// failure returns why the attempt no longer helps.
func (a *attempt) failure(g Group, s spread) *v1.Reason {
	if a.credit < 1 {
		return reasons.New(reasons.ClientsDoNotMove, "ended", reasons.Number(a.total.ended))
	}
	fullest := s.nodes[0]
	if fullest.Keeps != nil {
		return fullest.Keeps
	}
	if refusal := fullest.Progress.GetRefusal(); refusal != v1.SessionRefusal_SESSION_REFUSAL_UNSPECIFIED {
		return reasons.New(reasons.AgentEndsNoSessions, "node", fullest.ID, "why", enum.Word(refusal))
	}
	return reasons.New(reasons.FewQuietSessions, "idle", reasons.Duration(g.Idle))
}

// steering returns the weights and the orders. Receivers get an order too, since they count the slow logins.
func (a *attempt) steering(g Group, now time.Time) (all []*peerv1.NodeSteering) {
	full := a.fullPercent(g)
	for _, n := range g.Nodes {
		one := &peerv1.NodeSteering{Node: n.ID, Service: g.Service, Percent: full}
		if a.receivers[n.ID] {
			one.Percent = 100
		}
		one.Order = &v1.SessionOrder{Service: g.Service, Attempt: a.id, Round: a.round, IdleDuration: durationpb.New(g.Idle)}
		if own := a.orders[n.ID]; n.Keeps == nil && now.Sub(a.began) < orderLasts {
			one.Order.Most, one.Order.Keep = own.most, own.keep
		}
		all = append(all, one)
	}
	for _, id := range g.Uncounted {
		all = append(all, &peerv1.NodeSteering{Node: id, Service: g.Service, Percent: full})
	}
	return all
}

// fullPercent returns the weight of the nodes that are not receivers. A receiver may be broken, so it gets at most
// twice its share of the new clients. The result changes only with the nodes and the receivers.
func (a *attempt) fullPercent(g Group) uint32 {
	if len(a.receivers) == 0 {
		return 100
	}
	_, largest := traffic.Capacities(slice.Map(g.Nodes, func(n Node) uint32 { return uint32(n.Capacity) }))
	receivers, all := 0.0, g.UncountedCapacity
	for _, n := range g.Nodes {
		capacity := min(n.Capacity, float64(largest))
		if all += capacity; a.receivers[n.ID] {
			receivers += capacity
		}
	}
	return max(leastPercent, traffic.Bounded(0, 100*receivers/all))
}

func (a *attempt) progress(s spread) *v1.Reason {
	if a.credit < 1 && len(a.receivers) == 0 {
		return reasons.With(reasons.New(reasons.SessionsAwaitClients), reasons.New(reasons.ClientsDoNotMove, "ended", reasons.Number(a.total.ended)))
	}
	return reasons.New(reasons.SessionsRebalancing,
		"ended", reasons.Number(a.total.ended), "surplus", reasons.Number(uint32(math.Round(s.misplaced()))), "slow", reasons.Flag(a.pace < 1))
}

// haveEnded returns the nodes that have ended sessions, sorted.
func (a *attempt) haveEnded() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.ended)), func(id string) bool { return a.ended[id] == 0 })
}
