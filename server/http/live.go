package http

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"roster/proto/pause"
	"roster/proto/reasons"
	"roster/server/auth"
)

// liveHandler sends the cluster's status as server-sent events: at once, and then each time it
// has changed. New events of the cluster are sent with it.
type liveHandler struct {
	reader *statusReader
	pages  openPages
}

func (l *liveHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	who := callerIn(r.Context())
	ctx, end := l.pages.begin(r.Context(), who.URI())
	defer end()
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	ctx = metadata.NewOutgoingContext(ctx, callerOf(ctx, r))
	var sent reading
	for ctx.Err() == nil {
		now := l.reader.read(ctx)
		if !who.IsZero() {
			now.allowed = auth.CallsOf(who) // another page may have asked
		}
		name, data := now.message(sent)
		if _, err := fmt.Fprintf(w, "event: %s\ndata: %s\n\n", name, data); err != nil {
			return
		}
		_ = http.NewResponseController(w).Flush() // if it fails, the next write fails too
		sent = now
		pause.For(ctx, time.Until(now.ended.Add(liveInterval)))
	}
}

// update is one message to the page.
type update struct {
	// Headline is the status in a few words.
	Headline string            `json:"headline"`
	Status   json.RawMessage   `json:"status"`
	Events   []json.RawMessage `json:"events"`
	// AllowedCalls are the calls that this page may make.
	AllowedCalls []string `json:"allowed_calls"`
}

// message returns the message for a page that knows an older reading, and its name:
// `status`, `unchanged` with only the time, or `failed` with an error like that of a call.
func (r reading) message(sent reading) (name string, data []byte) {
	var body any
	switch {
	case r.err != nil:
		name, body = "failed", bodyOf(status.Convert(r.err))
	case sent.err == nil && sent.version == r.version:
		name, body = "unchanged", map[string]any{"time": r.status.GetTime().AsTime()}
	default:
		u := update{Headline: reasons.State(r.status.GetState()), Status: r.json, Events: []json.RawMessage{}, AllowedCalls: r.allowed}
		again := sent.err != nil || sent.status.GetEpoch() != r.status.GetEpoch()
		for _, e := range r.events {
			if again || e.index > sent.newest() {
				u.Events = append(u.Events, e.json)
			}
		}
		name, body = "status", u
	}
	data, err := json.Marshal(body)
	if err != nil {
		panic(fmt.Sprintf("a message to the page has only strings, times and JSON: %v", err))
	}
	return name, data
}

// maxPages is how many live pages one caller may have. Each gets the whole status when it
// changes.
const maxPages = 16

// openPages are the live pages of each caller. The newest one ends the oldest one: after
// its network was lost, a page can look open for a quarter of an hour. The zero value is
// ready for use.
type openPages struct {
	mu   sync.Mutex
	open map[string][]*livePage // oldest first
}

type livePage struct{ end context.CancelFunc }

// begin returns the context of a new page. Call end when the page is closed.
func (p *openPages) begin(ctx context.Context, caller string) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancel(ctx)
	page := &livePage{cancel}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open == nil {
		p.open = map[string][]*livePage{}
	}
	p.open[caller] = append(p.open[caller], page)
	for _, oldest := range p.open[caller][:max(0, len(p.open[caller])-maxPages)] {
		oldest.end() // it removes itself
	}
	return ctx, func() {
		cancel()
		p.mu.Lock()
		defer p.mu.Unlock()
		p.open[caller] = slices.DeleteFunc(p.open[caller], func(other *livePage) bool { return other == page })
		if len(p.open[caller]) == 0 {
			delete(p.open, caller)
		}
	}
}
