package main

import (
	"context"
	"time"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	v1 "roster/proto/roster/v1"
)

// showPast prints which nodes were up at a moment, and what they served. at is the value of
// --at.
func (sh *shell) showPast(ctx context.Context, link *connect.Link, at string, stale bool) error {
	asked, err := pastTime("--at", at, time.Now())
	if err != nil {
		return err
	}
	past, err := call(ctx, sh, v1.NewClusterServiceClient(link).GetPastStatus, &v1.GetPastStatusRequest{Time: asked, Stale: stale})
	if err != nil {
		return explainUnsupported(err)
	}
	if asked.AsTime().Before(past.GetOldestTime().AsTime()) {
		sh.printLine("Nothing is known of the time before %s. This is the status of then.", word.Time(past.GetOldestTime()))
	}
	return sh.print(past, func(look view.Look) string { return view.PastStatus(look, past) })
}
