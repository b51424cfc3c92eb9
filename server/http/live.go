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

	"roster/internal/explain"
	"roster/proto/pause"
	"roster/server/trust/auth"
)

// liveHandler streams the cluster's status and new events to the web page as server-sent
// events. It sends the status immediately, and again after each change.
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
			now.allowed = auth.CallsOf(who) // the reading may have been made for another caller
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

// message returns the server-sent event that updates a page from its previous reading to r.
// The name is `status` (an update), `unchanged` (only the time) or `failed` (a problemBody).
func (r reading) message(sent reading) (name string, data []byte) {
	var body any
	switch {
	case r.err != nil:
		name, body = "failed", bodyOf(status.Convert(r.err))
	case sent.err == nil && sent.version == r.version:
		name, body = "unchanged", map[string]any{"time": r.status.GetTime().AsTime()}
	default:
		u := update{Headline: explain.Headline(r.status), Status: r.json, Events: []json.RawMessage{}, AllowedCalls: r.allowed}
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

// openPages tracks the live pages of each caller. When a caller exceeds maxPages, the
// oldest page is closed instead of refusing the new page: a dead connection can look open
// for 15 minutes. The zero value is ready for use.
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
		oldest.end() // the page's handler removes it from p.open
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
