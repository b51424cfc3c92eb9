package queue

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// patience is how long a move continues although no message leaves.
	patience = 2 * time.Minute
	// longPatience applies instead while a delivery to a slow server may still keep a message.
	longPatience = 15 * time.Minute
	// silentAfter is how long a round may wait before the progress says so.
	silentAfter = 15 * time.Second
)

var errGivenUp = errors.New("the move has ended")

// pace knows until when a move may wait. It is safe for concurrent use.
type pace struct {
	mu sync.Mutex
	// advanced is when a message last left, or was checked. delivered is when a listing last showed a delivery.
	advanced, delivered time.Time
}

func (p *pace) advance() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.advanced = time.Now()
}

func (p *pace) seeDelivery() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.delivered = time.Now()
}

// idle returns how long the move has not advanced, and whether that is too long.
func (p *pace) idle() (_ time.Duration, tooLong bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	idle := time.Since(p.advanced)
	return idle, idle > longPatience || min(idle, time.Since(p.delivered)) > patience
}

// watch returns the context for one round of a move. It ends when the order is cancelled or
// replaced, and when the move is idle for too long. The caller must call stop.
func (k *Keeper) watch(ctx context.Context, order *v1.QueueMove) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	began, pace, summary, silent := time.Now(), &k.move.pace, proto.CloneOf(k.summary), k.move.reported()
	silent.LastError = fmt.Sprintf("%s or the daemon of this node has not answered for more than %s", order.GetTo(), silentAfter)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for pause.For(ctx, roundEvery) {
			switch idle, tooLong := pace.idle(); {
			case tooLong || k.heardNow().order.GetId() != order.GetId():
				cancel(errGivenUp)
			case min(idle, time.Since(began)) > silentAfter:
				k.c.Report(summary, silent)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		watcher.Wait()
	}
}
