package admin

import (
	"context"
	"fmt"
	"sync"
	"time"

	"roster/proto/pause"
)

const (
	// LongestCall limits a call that reads all settings. It needs about a hundred round trips to the store.
	LongestCall = 2 * time.Minute
	// readEvery is the pause between the small reads beside such a call.
	readEvery = 2 * time.Second
)

// Long makes a call that may need more than AnswerWithin. It waits for as long as the process answers a small
// read of its store in time, since then only the distance makes it slow.
func (c Client) Long(ctx context.Context, call, read func(context.Context, Client) error) error {
	var reader sync.WaitGroup
	defer reader.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	reader.Go(func() {
		for pause.For(ctx, readEvery) {
			if err := read(ctx, c); IsTimeout(err) {
				cancel(fmt.Errorf("it answers no other call either: %w", err))
			}
		}
	})
	patient := c
	patient.within = LongestCall
	return call(ctx, patient)
}
