package http

import (
	"bufio"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
)

// liveStream is an open stream of the status.
type liveStream struct {
	t     *testing.T
	body  io.Reader
	lines *bufio.Scanner
}

// message is one message of the stream.
type message struct {
	Headline string
	Status   struct{ Settled bool }
	Events   []struct{ Kind string }
}

func (p *port) live(t *testing.T) *liveStream {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.url+"/live", nil)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = answer.Body.Close() })
	return &liveStream{t, answer.Body, bufio.NewScanner(answer.Body)}
}

// next returns the next message and its name.
func (s *liveStream) next() (name string, m message) {
	s.t.Helper()
	for s.lines.Scan() && s.lines.Text() != "" {
		if word, ok := strings.CutPrefix(s.lines.Text(), "event: "); ok {
			name = word
		} else if err := json.Unmarshal([]byte(strings.TrimPrefix(s.lines.Text(), "data: ")), &m); err != nil {
			s.t.Fatal(err)
		}
	}
	return name, m
}

// A page hears at once how the cluster is, and then what changes. A new index alone is no
// change, since every heartbeat may bring one.
func TestAPageGetsTheStatusAgainWhenItHasChanged(t *testing.T) {
	t.Parallel()
	p := open(t)
	page := p.live(t)
	if name, first := page.next(); name != "status" || first.Headline != "DEGRADED, floors kept" || first.Status.Settled || len(first.Events) != 1 || first.Events[0].Kind != "node.down" {
		t.Errorf("first: %s %+v", name, first)
	}
	if name, _ := page.next(); name != "unchanged" {
		t.Errorf("second: %s", name)
	}
	p.settled.Store(true)
	for {
		name, changed := page.next()
		if name == "unchanged" {
			continue // it was on its way
		}
		if name != "status" || !changed.Status.Settled || len(changed.Events) != 0 {
			t.Errorf("after the change: %s %+v", name, changed)
		}
		return
	}
}

// After a burst of events, those after the last one that the page has may be deleted.
func TestAPageContinuesWithTheNewestEventsIfOthersWereDeleted(t *testing.T) {
	t.Parallel()
	p := open(t)
	page := p.live(t)
	page.next()
	p.kept.Store(100)
	for {
		name, next := page.next()
		if name == "unchanged" {
			continue // it was on its way
		}
		if name != "status" || len(next.Events) != 1 {
			t.Errorf("after the burst: %s %+v", name, next)
		}
		return
	}
}

func TestTheNewestPageOfACallerEndsTheOldestOne(t *testing.T) {
	t.Parallel()
	p := open(t)
	pages := make([]*liveStream, maxPages+2)
	for i := range pages {
		pages[i] = p.live(t)
		pages[i].next()
	}
	for _, page := range pages[:2] {
		if _, err := io.Copy(io.Discard, page.body); err != nil {
			t.Errorf("the oldest page: %v", err)
		}
	}
	for i, page := range pages[2:] {
		if name, _ := page.next(); name == "" {
			t.Errorf("page %d has ended", i+2)
		}
	}
}

// The other page could not read the answer, but keep the members busy.
func TestAPageOfAnotherSiteCannotOpenTheStream(t *testing.T) {
	p := open(t)
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.url+"/live", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Sec-Fetch-Site", "cross-site")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	_ = answer.Body.Close()
	if answer.StatusCode != http.StatusForbidden {
		t.Errorf("%d", answer.StatusCode)
	}
}
