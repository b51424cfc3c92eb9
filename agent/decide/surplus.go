package decide

import (
	"time"

	v1 "roster/proto/roster/v1"
)

// With rebalance_sessions, the leader orders a node above its share to end some quiet sessions. It does so
// in rounds. The agent spreads each round over roundLasts.

const roundLasts = 15 * time.Second

// Round has what an agent has done in one round of a SessionOrder.
type Round struct {
	Number uint32
	Began  time.Time
	// Offered is how many sessions have had their turn, and Ended how many have ended.
	Offered, Ended int
}

// MayEndSurplus reports whether the agent may follow an order that came in an acknowledgement at the time acked.
func MayEndSurplus(g Goal, s Standing, ack *v1.HeartbeatAck, acked, now time.Time) bool {
	asked := g.Services[s.Claim.GetName()]
	isConfirmed := ack.GetHasLeader() && now.Sub(acked) < ConfirmedFor
	isForbidden := asked.Blocked.Forbids(v1.Wanted_WANTED_DRAINING) || s.Claim.GetNeverStop()
	return isConfirmed && !isForbidden && g.Known && asked.Wanted == v1.Wanted_WANTED_SERVING && s.Ready()
}

// SharesPort reports whether another service of a daemon has sessions at a port of s.
func SharesPort(s Standing, all []Standing) bool {
	var others []*v1.ServiceClaim
	for _, other := range all {
		if other.Claim != s.Claim && other.Report.GetState() != stopped {
			others = append(others, other.Claim)
		}
	}
	return sharesPort(s.Claim, others)
}

// Next returns the round after one more turn. In that, due sessions should end. Those of one user end
// together, so there may be more, but at most limit. open is the agent's own count.
//
// Sessions that were not quiet in their turn are not made up for. Otherwise many could end at once.
func (r Round) Next(order *v1.SessionOrder, open int, now time.Time) (next Round, due, limit int) {
	if order.GetRound() != r.Number {
		r = Round{Number: order.GetRound(), Began: now}
	}
	most := time.Duration(order.GetMost())
	passed := min(now.Sub(r.Began), roundLasts-time.Second) + time.Second
	offered := max(r.Offered, int((most*passed+roundLasts-1)/roundLasts))
	limit = max(0, min(int(most)-r.Ended, open-int(order.GetKeep())))
	due = min(limit, max(0, offered-max(r.Offered, r.Ended)))
	r.Offered = offered
	return r, due, limit
}

// Missed returns a round that was under way when the agent first saw the attempt. An earlier process of the
// agent may have followed it, so it ends no session.
func Missed(order *v1.SessionOrder) Round {
	return Round{Number: order.GetRound(), Ended: int(order.GetMost())}
}
