package connect

import (
	"strconv"
	"sync"
	"time"

	"google.golang.org/grpc/metadata"

	"roster/client"
	"roster/proto/duration"
	v1 "roster/proto/roster/v1"
)

// ages has the age of the oldest stale answer that a command has read. A status is left out, since it
// shows its own age.
type ages struct {
	mu sync.Mutex
	// asked is for calls with `stale`. unasked is for those that the member could not answer otherwise.
	asked, unasked age
}

// readRequest is the request of any read.
type readRequest interface{ GetStale() bool }

type age struct {
	seen, unknown bool
	oldest        time.Duration
}

func (a *ages) notice(request any, header metadata.MD) {
	values := header.Get(client.AgeHeader)
	if _, isStatus := request.(*v1.GetStatusRequest); isStatus || len(values) == 0 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	kind := &a.unasked
	if read, isRead := request.(readRequest); isRead && read.GetStale() {
		kind = &a.asked
	}
	seconds, err := strconv.Atoi(values[0])
	kind.seen, kind.unknown = true, kind.unknown || err != nil
	kind.oldest = max(kind.oldest, time.Duration(seconds)*time.Second)
}

// StaleNote says how old the stale answers of this link were, or returns "" if there was none. withFlag means
// that the user gave --stale. Otherwise calls with `stale` only served hints and progress, and do not count.
func (l *Link) StaleNote(withFlag bool) string {
	l.ages.mu.Lock()
	defer l.ages.mu.Unlock()
	kind := l.ages.unasked
	if withFlag {
		kind = l.ages.asked
	}
	switch {
	case !kind.seen:
		return ""
	case kind.unknown:
		return "stale: the member has just started, and does not know the cluster yet"
	}
	return "stale: this is what a member knew " + duration.Seconds(kind.oldest) + " ago"
}
