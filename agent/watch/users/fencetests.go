package users

import (
	"context"
	"slices"
	"time"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

const (
	// fenceTestEvery is the pause after a test that has passed. Management boards allow few sessions,
	// and each agent tests each of them.
	fenceTestEvery = 10 * time.Minute
	// fenceRetestAfter is the pause after one that has failed.
	fenceRetestAfter = time.Minute
	longestTestError = 300
)

// fenceTests runs the test of the fence for each other host, one at a time.
type fenceTests struct {
	*Keeper
	// results are by usergroup.Peer, since a new machine needs a new test.
	results map[string]fenceResult
}

type fenceResult struct {
	due time.Time
	// err is that of the last test.
	err error
	// works stays true after a single failure, since a board may only be busy.
	works bool
}

// after returns the result after another test.
func (r fenceResult) after(err error, now time.Time) fenceResult {
	if err == nil {
		return fenceResult{due: now.Add(fenceTestEvery), works: true}
	}
	return fenceResult{due: now.Add(fenceRetestAfter), err: err, works: r.works && r.err == nil}
}

func (f *fenceTests) run(ctx context.Context) {
	if hosts := f.targets(); len(hosts) > 0 && f.cfg.Acts() {
		f.test(ctx, slices.MinFunc(hosts, func(a, b *v1.UserHost) int { return f.of(a).due.Compare(f.of(b).due) }))
	}
	if ctx.Err() == nil {
		f.publishResults()
	}
}

func (f *fenceTests) of(h *v1.UserHost) fenceResult { return f.results[usergroup.Peer(h)] }

// targets leaves out silent hosts, which may be off. It begins after this host, so that agents that
// start together ask different boards.
func (f *fenceTests) targets() []*v1.UserHost {
	t, _ := f.current()
	next := slices.Index(t.GetHosts(), f.own(t)) + 1
	return slice.Filter(slices.Concat(t.GetHosts()[next:], t.GetHosts()[:next]), func(h *v1.UserHost) bool {
		return h.GetNode() != f.cfg.Node && !h.GetSilent()
	})
}

func (f *fenceTests) test(ctx context.Context, h *v1.UserHost) {
	if time.Now().Before(f.of(h).due) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, f.cfg.FenceLimit())
	defer cancel()
	err := f.cfg.TestFence(ctx, h.GetNode())
	f.results[usergroup.Peer(h)] = f.of(h).after(err, time.Now())
}

func (f *fenceTests) publishResults() {
	works, firstError := map[string]bool{}, ""
	for _, h := range f.targets() {
		result, tested := f.results[usergroup.Peer(h)]
		if !tested {
			continue
		}
		works[h.GetNode()] = result.works
		if !result.works && firstError == "" {
			firstError = diagnosis.OneLine(result.err.Error(), longestTestError)
		}
	}
	f.update(func(r *v1.UserReport) { r.FenceTests, r.FenceTestError = works, firstError })
}
