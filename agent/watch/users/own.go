package users

import (
	"context"
	"time"

	v1 "roster/proto/roster/v1"
)

// ownEvery is the pause between the tests of this host's server while it answers. It logs each one.
const ownEvery = 5 * time.Second

// ownTest tests a server that has users and no ready service. Its ports for peers stay open in a drain.
type ownTest struct {
	*Keeper
	// answered is when the server last greeted. silent is since when it has not, or zero.
	answered, silent time.Time
}

func (o *ownTest) run(ctx context.Context) {
	unprobed := o.cfg.Unprobed()
	if !unprobed {
		o.silent = time.Time{}
	} else if time.Since(o.answered) >= ownEvery {
		o.greet(ctx)
	}
	hangs := !o.silent.IsZero() && time.Since(o.silent) >= heardAnswersWithin
	if fails := hangs || unprobed && o.cfg.CheckFails(); ctx.Err() == nil {
		o.update(func(r *v1.UserReport) { r.Fails = fails })
	}
}

func (o *ownTest) greet(ctx context.Context) {
	if o.silent.IsZero() {
		o.silent = time.Now()
	}
	ctx, cancel := context.WithTimeout(ctx, heardAnswersWithin)
	defer cancel()
	if o.cfg.Server.Answers(ctx, o.cfg.Address) {
		o.answered, o.silent = time.Now(), time.Time{}
	}
}
