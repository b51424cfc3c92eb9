package render

import (
	"context"
	"errors"
	"fmt"
	"slices"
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

// ErrGuessedPort means that Watch refuses a file with a guessed port. That port could later lead
// to another store.
var ErrGuessedPort = errors.New("--watch guesses no port")

// Watch renders the file after each change, until ctx ends. It passes each result to handle.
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
	for {
		began, rest := time.Now(), renderPause
		file, err := r.Render(ctx, conn)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			rest = max(rest, time.Since(began)) // a large cluster that changes gets time for other work
			err = refuseGuessedPort(file)
		}
		handle(file, err)
		pause.For(ctx, rest)
		select {
		case <-changed:
		case <-time.After(renderEvery):
		case <-ctx.Done():
		}
	}
}

func refuseGuessedPort(file File) error {
	if i := slices.IndexFunc(file.Notes, func(n Note) bool { return n.Kind == GuessedPort }); i >= 0 {
		return fmt.Errorf("%w: %s", ErrGuessedPort, file.Notes[i].Text)
	}
	return nil
}
