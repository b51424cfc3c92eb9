package queue

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon/command"
	v1 "roster/proto/roster/v1"
)

const (
	// patience is how long a move continues although no message leaves.
	patience = 2 * time.Minute
	// longPatience applies instead while a delivery to a slow server may still keep a message.
	longPatience = 15 * time.Minute
	// sureAfter is how many rounds in a row must agree. One listing can miss a message, or show the
	// error of an earlier attempt.
	sureAfter = 3
	// pushEvery is the pause between two pushes while the daemon still works on the last one.
	pushEvery = 10 * time.Second
	// restoreWithin limits how long the end of a move delays the end of the agent.
	restoreWithin = 30 * time.Second
)

// carrier makes a daemon deliver its queue to another node.
type carrier interface {
	// push is called again and again while messages are left.
	push(context.Context, *v1.QueueMove, listing) error
	// begun reports whether end has work to do, even from an earlier agent process.
	begun() bool
	// end takes back what push has changed.
	end(context.Context) error
}

// commandCarrier runs the command `move_queue`.
type commandCarrier struct {
	runner command.Runner
	argv   []string
}

func (c commandCarrier) push(ctx context.Context, order *v1.QueueMove, _ listing) error {
	c.runner.Within = patience
	return c.runner.Run(ctx, c.argv, "ROSTER_TO_NODE="+order.GetTo(), "ROSTER_TO_HOST="+order.GetHost(),
		fmt.Sprint("ROSTER_TO_PORT=", order.GetPort()), "ROSTER_KEEP_HELD="+strconv.FormatBool(order.GetKeepHeld()))
}
func (commandCarrier) begun() bool               { return false }
func (commandCarrier) end(context.Context) error { return nil }

// move is the work on one order.
type move struct {
	progress *v1.QueueMoveProgress
	// result is the state that is reported once the daemon's settings are as before.
	result v1.QueueMoveState
	// advanced is when a message last left, and pushed when the daemon was last asked to deliver.
	advanced, pushed time.Time
	// least is the lowest number of messages so far. A count that only wavers is no progress.
	least uint32
	// answer is the last error of a delivery to the target since then.
	answer string
	// empty, refused and serves count the rounds in a row with that finding.
	empty, refused, serves int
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

// followOrder does one round of a move, and reports whether a move is at work. order may be nil.
func (k *Keeper) followOrder(ctx context.Context, s State, order *v1.QueueMove) bool {
	const running = v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING
	if k.carrier == nil {
		return false
	}
	if order == nil || order.GetId() != k.move.reported().GetId() {
		if k.move.reported().GetState() == running {
			k.move = nil
		}
		if !k.restore(ctx) || order == nil {
			return false
		}
		k.move = &move{progress: &v1.QueueMoveProgress{Id: order.GetId(), State: running}, advanced: time.Now(), least: math.MaxUint32}
		k.c.Logger.Info("queue moves", "to", order.GetTo(), "actor", order.GetActor())
	}
	m := k.move
	if m.progress.GetState() != running {
		return false
	}
	if m.result == 0 {
		m.result = k.round(ctx, s, order)
	}
	if m.result != 0 && ctx.Err() == nil && k.restore(ctx) {
		m.progress.State, k.listedAt = m.result, time.Time{}
		k.c.Logger.Info("move of the queue ended", "to", order.GetTo(), "left", m.progress.GetLeft(), "error", m.progress.GetLastError())
	}
	return true
}

// restore takes back the settings of a move, and reports whether they are as before.
func (k *Keeper) restore(ctx context.Context) bool {
	if !k.Changing() {
		return true
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreWithin)
	defer cancel()
	if err := k.carrier.end(ctx); err != nil {
		k.c.Logger.Error("cannot take back the settings of a queue's move; retrying", "error", err)
		if k.move != nil {
			k.move.progress.LastError = "the daemon's settings cannot be put back: " + err.Error()
		}
		return false
	}
	k.setChanging(false)
	return true
}

// round looks at the queue and pushes it on. It returns the result of the move, or 0 if it continues.
func (k *Keeper) round(ctx context.Context, s State, order *v1.QueueMove) v1.QueueMoveState {
	const done, failed = v1.QueueMoveState_QUEUE_MOVE_STATE_DONE, v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED
	m, p := k.move, k.move.progress
	if serves := inARow(&m.serves, s.Serves); s.Open || s.Frozen != "" {
		k.restore(ctx)
		if m.advanced, p.LastError = time.Now(), cmp.Or(s.Frozen, "the node still takes mail"); serves {
			return failed
		}
		return 0
	}
	l, left, err := k.left(ctx, s, order)
	if err == nil {
		if left < m.least {
			m.least, m.advanced, m.refused, m.answer = left, time.Now(), 0, ""
		}
		m.answer = cmp.Or(lastError(l, order.GetHost()+"["), m.answer)
		p.Left, p.Total, p.LastError = left, max(p.GetTotal(), left), m.answer
		if !order.GetKeepHeld() {
			p.Released = max(p.GetReleased(), l.count(isHeld))
		}
	}
	if inARow(&m.empty, err == nil && left == 0) {
		return done
	}
	if err == nil && left > 0 && s.Running && (l.count(isActive) == 0 || time.Since(m.pushed) > pushEvery) {
		// The errors that the first push finds are those of earlier attempts.
		if p.RelayRefused = inARow(&m.refused, !m.pushed.IsZero() && refusesAll(l, order)); p.GetRelayRefused() {
			return failed
		}
		m.pushed = time.Now()
		k.setChanging(true)
		if err := k.carrier.push(ctx, order, l); err != nil {
			p.LastError = err.Error()
			return failed
		}
	}
	if err != nil {
		p.LastError = err.Error()
	} else if !s.Running && left > 0 {
		p.LastError = "the daemon does not run"
	}
	limit := patience
	if l.count(isActive) > 0 {
		limit = longPatience
	}
	if time.Since(m.advanced) > limit {
		p.LastError = strings.TrimSuffix(fmt.Sprintf("no message has left for %s: %s", limit, cmp.Or(p.GetLastError(), lastError(l, ""))), ": ")
		return failed
	}
	return 0
}

// left returns how many messages must still move. The listing is empty if the daemon has none.
func (k *Keeper) left(ctx context.Context, s State, order *v1.QueueMove) (l listing, left uint32, err error) {
	if len(k.c.List) > 0 {
		if l, err = k.list(ctx); err != nil {
			return l, 0, err
		}
	} else if s.Queued == nil {
		return l, 0, fmt.Errorf("the queue cannot be counted; fix: correct the command `queue` of daemon %s", k.c.Runner.Spec.Name)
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

var recipient = regexp.MustCompile(`<[^<>]*@[^<>]*>:? `)

// lastError returns the most frequent error of deferred messages that has a text in it. It leaves
// out the recipient, so that the progress of a move does not change with each message.
func lastError(l listing, text string) (most string) {
	counts := make(map[string]int)
	for _, e := range l.entries {
		for _, reason := range e.reasons {
			if !e.deferred || reason == "" || !strings.Contains(reason, text) {
				continue
			}
			reason = recipient.ReplaceAllString(reason, "")
			if counts[reason]++; counts[reason] > counts[most] {
				most = reason
			}
		}
	}
	return most
}

var relayDenied = regexp.MustCompile(`(?i)(said|refused to talk to me): [45]\d\d.*(relay|access denied|authentication required)`)

// refusesAll reports whether the target has refused to relay each deferred message.
func refusesAll(l listing, order *v1.QueueMove) bool {
	refused := func(e entry) bool {
		for _, reason := range e.reasons {
			if e.deferred && strings.Contains(reason, "host "+order.GetHost()+"[") && relayDenied.MatchString(reason) {
				return true
			}
		}
		return false
	}
	return l.count(refused) > 0 && l.count(refused) == l.count(isDeferred)
}
