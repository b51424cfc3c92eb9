package queue

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// sureAfter is how many rounds in a row must agree. One listing can miss a message, or show the
// error of an earlier attempt.
const sureAfter = 3

const (
	running = v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING
	done    = v1.QueueMoveState_QUEUE_MOVE_STATE_DONE
	failed  = v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED
)

// carrier brings the messages of one move to its target.
type carrier interface {
	// push is called again and again while messages are left. An error ends the move.
	push(context.Context, *move, turn) error
	close()
}

// turn is what a carrier gets for one push.
type turn struct {
	order *v1.QueueMove
	// target is what the target's agent reports, if the order has a to_daemon.
	target   *v1.QueueHandover
	listing  listing
	listTook time.Duration
	// continues reports whether further messages may move.
	continues func() bool
}

// move is the work on one order.
type move struct {
	progress *v1.QueueMoveProgress
	carrier  carrier
	pace     pace
	// least is the lowest number of messages so far. A count that only wavers is no progress.
	least uint32
	// answer is why the last push could not move everything.
	answer diagnosis.Text
	// empty, stuck and serves count the rounds in a row with that finding.
	empty, stuck, serves int
}

func (m *move) reported() *v1.QueueMoveProgress {
	if m == nil {
		return nil
	}
	return proto.CloneOf(m.progress)
}

// inARow counts a round, and reports whether sureAfter rounds in a row had a finding.
func inARow(rounds *int, found bool) bool {
	if *rounds++; !found {
		*rounds = 0
	}
	return *rounds >= sureAfter
}

func (k *Keeper) newCarrier() carrier {
	if len(k.c.Move) > 0 {
		return &commandCarrier{runner: k.c.Runner, argv: k.c.Move}
	}
	return &moverCarrier{mover: k.c.Mover, began: time.Now(), checked: make(map[identity]*Stay)}
}

// followOrder does one round of a move, and reports whether the move continues. order may be nil.
func (k *Keeper) followOrder(ctx context.Context, s State, order *v1.QueueMove) bool {
	if order == nil || order.GetId() != k.move.reported().GetId() {
		k.dropMove()
		if order == nil || !k.Moves() {
			return false
		}
		k.move = &move{
			progress: &v1.QueueMoveProgress{Id: order.GetId(), State: running}, carrier: k.newCarrier(), pace: pace{advanced: time.Now()}, least: math.MaxUint32,
		}
		k.c.Logger.Info("queue moves", "to", order.GetTo(), "actor", order.GetActor())
	}
	m := k.move
	if m.progress.GetState() != running {
		return false
	}
	result := k.round(ctx, s, order)
	if ctx.Err() != nil {
		return true
	}
	if k.settle(ctx); result != running {
		m.carrier.close()
		m.progress.State, k.listedAt = result, time.Time{}
		k.c.Logger.Info("move of the queue ended", "to", order.GetTo(), "left", m.progress.GetLeft(), "error", m.progress.GetLastError())
	}
	return result == running
}

// dropMove forgets a move that has not ended.
func (k *Keeper) dropMove() {
	if k.move.reported().GetState() == running {
		k.move.carrier.close()
		k.move, k.listedAt = nil, time.Time{}
	}
}

// round looks at the queue and pushes it on. It returns the state of the move.
func (k *Keeper) round(ctx context.Context, s State, order *v1.QueueMove) v1.QueueMoveState {
	m, p := k.move, k.move.progress
	if serves := inARow(&m.serves, s.Serves); s.Open || s.Frozen != "" {
		m.pace.advance()
		if p.LastError = cmp.Or(s.Frozen, "the node still takes mail"); serves {
			return failed
		}
		return running
	}
	ctx, stop := k.watch(ctx, order)
	defer stop()
	l, left, err := k.left(ctx, s, order)
	if l.count(isActive) > 0 {
		m.pace.seeDelivery()
	}
	if err == nil {
		m.count(order, left, l.count(func(e entry) bool { return e.held && k.unconfirmed[e.id] == nil }))
	}
	if inARow(&m.empty, err == nil && left == 0) {
		p.LastError, p.Diagnosis, p.Stays = "", nil, nil
		return done
	}
	m.answer = diagnosis.Text{}
	switch {
	case err != nil:
		m.answer = diagnosis.Of(err)
	case left == 0:
	case k.Changing():
		m.answer = diagnosis.Sprintf("the daemon still has the settings of an earlier move; fix: see the agent's log")
	case !s.Running:
		m.answer = diagnosis.Sprintf("the daemon does not run")
	default:
		if err := m.carrier.push(ctx, m, k.turn(order, l)); err != nil {
			m.explain(diagnosis.Of(err))
			return failed
		}
	}
	return m.judge(l)
}

func (k *Keeper) turn(order *v1.QueueMove, l listing) turn {
	return turn{order: order, target: k.heardNow().target, listing: l, listTook: k.listTook, continues: func() bool {
		s := k.stateNow()
		return k.heardNow().order.GetId() == order.GetId() && !s.Open && s.Frozen == ""
	}}
}

// count notes how many messages are left. held are those that an operator holds.
func (m *move) count(order *v1.QueueMove, left, held uint32) {
	p := m.progress
	if left < m.least {
		m.least = left
		m.pace.advance()
	}
	first := p.GetTotal() == 0
	p.Left, p.Total = left, max(p.GetTotal(), left)
	switch {
	case order.GetKeepHeld() || !first: // later listings may have a message that a handover holds
	case order.GetStillHeld():
		p.Held = held
	default:
		p.Released = held
	}
}

// explain reports why the move waits or has failed.
func (m *move) explain(why diagnosis.Text) {
	m.progress.LastError, m.progress.Diagnosis = why.Stored()
}

// judge returns failed if no more messages will move, and says why.
func (m *move) judge(l listing) v1.QueueMoveState {
	p := m.progress
	m.explain(m.answer)
	if inARow(&m.stuck, p.GetLeft() > 0 && p.GetLeft() <= staying(p.GetStays())) {
		// Events and status show only this text.
		causes := slice.Map(p.GetStays(), (*v1.QueueStay).GetCause)
		m.explain(diagnosis.Sprintf("%s cannot move unchanged (%s)", english.Count(p.GetLeft(), "message"), strings.Join(slices.Compact(causes), ", ")))
		return failed
	}
	if idle, tooLong := m.pace.idle(); tooLong {
		why := cmp.Or(m.answer, diagnosis.Plain(lastError(l, "")))
		why.Cause = strings.TrimSuffix(fmt.Sprintf("no message has left for %s: %s", idle.Truncate(time.Minute), why.Cause), ": ")
		m.explain(why)
		return failed
	}
	return running
}

// left returns how many messages must still move. The listing is empty if the daemon has none.
func (k *Keeper) left(ctx context.Context, s State, order *v1.QueueMove) (l listing, left uint32, err error) {
	if len(k.c.List) > 0 {
		if l, err = k.list(ctx); err != nil {
			return l, 0, err
		}
	} else if s.Queued == nil {
		return l, 0, diagnosis.Errorf("the queue cannot be counted; fix: correct the command `queue` of daemon %s", k.c.Runner.Spec.Name)
	}
	stay := uint32(0)
	if order.GetKeepHeld() {
		stay = l.count(isHeld)
	}
	// A listing misses messages while the daemon works on them. The count is the one that a drain trusts.
	if left = l.count(func(entry) bool { return true }) - stay; s.Queued != nil {
		left = max(left, *s.Queued-min(stay, *s.Queued))
	}
	return l, left, nil
}
