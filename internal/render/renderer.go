package render

import (
	"context"
	"os"
	"sync"
	"time"

	"google.golang.org/grpc"

	"roster/client"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// renderEvery is the longest time between two renderings. A change of a node starts one at once.
	renderEvery = 5 * time.Second
	// renderPause is the shortest time between two renderings.
	renderPause = 200 * time.Millisecond
)

// Renderer makes a file from what the members say.
type Renderer struct {
	Format  Format
	Options Options
	// Path is the file that each result replaces. It may be empty.
	Path string
	// Trials is nil if the renderer must not connect to the nodes.
	Trials *Trials
	// Disabled may be nil. Again may be nil too; an element makes a watch render the file again.
	Disabled *Disabled
	Again    <-chan struct{}
	// Stale lets any member answer from its own state.
	Stale bool
	// Limit returns the context for one call.
	Limit func(context.Context) (context.Context, context.CancelFunc)
}

// Render returns the file for the backends that a member serves now. It has no temporary weights, since nothing
// would end them.
func (r Renderer) Render(ctx context.Context, conn grpc.ClientConnInterface) (File, error) {
	traffic, err := r.ask(ctx, conn)
	if err != nil {
		return File{}, err
	}
	r.readLast()
	return r.fileOf(ctx, withLastingWeights(traffic))
}

func (r Renderer) ask(ctx context.Context, conn grpc.ClientConnInterface) (*v1.Traffic, error) {
	limited, cancel := r.Limit(ctx)
	defer cancel()
	answer, err := v1.NewBackendServiceClient(conn).GetBackends(limited, &v1.GetBackendsRequest{Stale: r.Stale})
	return answer.GetTraffic(), err
}

func (r *Renderer) readLast() {
	if r.Path != "" {
		r.Options.Last, _ = os.ReadFile(r.Path) // there may be no file yet
	}
}

// fileOf returns the file after the trials that it depends on.
func (r Renderer) fileOf(ctx context.Context, traffic *v1.Traffic) (File, error) {
	if r.Options.Socket != "" { // nothing else would tell when a server is enabled again
		r.Options.disabled = r.Disabled.current(r.Options.Last)
	}
	if r.Trials == nil {
		return r.Format(traffic, r.Options)
	}
	r.Options.outcomes = r.Trials.outcomes()
	file, err := r.Format(traffic, r.Options)
	if !r.Trials.run(ctx, file.attempts, r.Options) {
		return file, err
	}
	r.Options.outcomes = r.Trials.outcomes()
	return r.Format(traffic, r.Options)
}

// Watch renders the file after each change, until ctx ends. It passes each result to handle.
// Beside an error, the file may have a Fallback, which handle must install.
func (r Renderer) Watch(ctx context.Context, conn grpc.ClientConnInterface, handle func(File, error)) {
	var watching sync.WaitGroup
	defer watching.Wait()
	changed := make(chan struct{}, 1)
	watching.Go(func() {
		// If the watch is refused, so is the next read, which reports it.
		_ = client.Watch(ctx, "endpoints", v1.NewEndpointServiceClient(conn).WatchEndpoints, &v1.WatchEndpointsRequest{}, func(*v1.WatchEndpointsResponse) error {
			select {
			case changed <- struct{}{}:
			default:
			}
			return nil
		})
	})
	r.readLast()
	temporary := loadTemporary(r.Path, r.Options.Last)
	for {
		began := time.Now()
		file, err := r.next(ctx, conn, temporary)
		if ctx.Err() != nil {
			return
		}
		rest := renderPause
		if err == nil {
			rest = max(rest, time.Since(began)) // a large cluster that changes gets time for other work
			r.Options.Last = file.Text          // for a renderer without a Path
		}
		handle(file, err)
		pause.For(ctx, rest)
		select {
		case <-changed:
		case <-r.Again:
		case <-time.After(renderEvery):
		case <-ctx.Done():
		}
	}
}

// next returns the next file of a watch.
func (r Renderer) next(ctx context.Context, conn grpc.ClientConnInterface, t *temporary) (file File, err error) {
	traffic, err := r.ask(ctx, conn)
	if r.readLast(); err == nil {
		file, err = r.fileOf(ctx, traffic)
	}
	if err == nil {
		t.follow(traffic, r.Options.Last, file.Text)
		return file, nil
	}
	if lasting := t.expired(); lasting != nil {
		if fallback, failed := r.fileOf(ctx, lasting); failed == nil {
			t.save(r.Options.Last, fallback.Text)
			file.Fallback = &fallback
		}
	}
	return file, err
}
