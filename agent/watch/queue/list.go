package queue

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/daemon/command"
	"roster/agent/watch/queue/mailflow"
	"roster/internal/diagnosis"
	"roster/internal/diagnosis/redact"
	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
)

const (
	// mostListed and mostBytes bound how much of a queue is read.
	mostListed = 100_000
	mostBytes  = 256 << 20
	// mostDestinations and mostText bound a summary.
	mostDestinations = 3
	mostText         = 250
)

// message is one line of the command `list_queue`.
type message struct {
	Queue      string `json:"queue_name"`
	ID         string `json:"queue_id"`
	Arrival    int64  `json:"arrival_time"`
	Expired    bool   `json:"forced_expire"`
	Recipients []struct {
		Address string `json:"address"`
		Reason  string `json:"delay_reason"`
	} `json:"recipients"`
}

// entry is what the agent keeps of a message.
type entry struct {
	id      string
	arrival int64
	stage   mailflow.Stage
	// A message that is neither held nor deferred is being delivered, or soon will be.
	held, deferred bool
	// The daemon is delivering it, has yet to take it from sendmail, or must return it to its sender.
	delivering, submitted, expired bool
	// reasons has the last error for each domain of its recipients. It may be empty.
	reasons map[string]string
}

// listing is a queue at one time.
type listing struct {
	entries []entry
	partial bool
}

// stream is like command.Runner.Stream.
type stream func(ctx context.Context, argv []string, read func(io.Reader)) error

// NotHeld runs a command that prints a queue. It returns when each message that is not on hold arrived, by id.
func NotHeld(ctx context.Context, runner command.Runner, argv []string) (map[string]int64, error) {
	l, err := list(ctx, runner.Stream, argv)
	arrivals := make(map[string]int64)
	for _, e := range l.entries {
		if !e.held {
			arrivals[e.id] = e.arrival
		}
	}
	return arrivals, err
}

// list runs a command that prints a queue.
func list(ctx context.Context, run stream, argv []string) (l listing, err error) {
	var bad error
	err = run(ctx, argv, func(r io.Reader) { l, bad = readListing(r) })
	if l.partial {
		return l, nil // the command was ended
	}
	return l, cmp.Or(bad, err)
}

func readListing(r io.Reader) (l listing, err error) {
	limited := &io.LimitedReader{R: r, N: mostBytes}
	lines, seen := json.NewDecoder(limited), make(map[string]bool)
	for read := 0; ; read++ {
		var m message
		err := lines.Decode(&m)
		switch {
		case read == mostListed && err == nil, limited.N == 0:
			l.partial = true
			return l, nil
		case errors.Is(err, io.EOF):
			return l, nil
		case err != nil:
			return listing{}, fmt.Errorf("it must print one JSON object for each message: %w", err)
		case seen[m.ID]:
			continue // it went to another folder meanwhile
		}
		seen[m.ID] = m.ID != ""
		e := entry{
			id: m.ID, arrival: m.Arrival, held: m.Queue == "hold", deferred: m.Queue == "deferred", reasons: make(map[string]string),
			delivering: m.Queue == "active", submitted: m.Queue == "maildrop", expired: m.Expired, stage: stages[m.Queue],
		}
		for _, to := range m.Recipients {
			domain := Domain(to.Address)
			e.reasons[domain] = cmp.Or(diagnosis.OneLine(redact.Addresses(to.Reason), mostText), e.reasons[domain])
		}
		l.entries = append(l.entries, e)
	}
}

// Domain returns the domain of a recipient as reports have it, or "".
func Domain(address string) string {
	at := strings.LastIndex(address, "@")
	if at < 0 {
		return ""
	}
	return readable.Line(strings.ToLower(address[at+1:]), mostText)
}

func (l listing) count(matches func(entry) bool) (n uint32) {
	for _, e := range l.entries {
		if matches(e) {
			n++
		}
	}
	return n
}

func isHeld(e entry) bool     { return e.held }
func isDeferred(e entry) bool { return e.deferred }
func isActive(e entry) bool   { return !e.held && !e.deferred }

// summary returns what members store about a listing.
func (l listing) summary() *v1.QueueSummary {
	s := &v1.QueueSummary{Deferred: l.count(isDeferred), Held: l.count(isHeld), Partial: l.partial}
	s.Messages = s.GetDeferred() + s.GetHeld() + l.count(isActive)
	domains := make(map[string]*v1.QueueDestination)
	for _, e := range slices.SortedStableFunc(slices.Values(l.entries), func(a, b entry) int { return cmp.Or(cmp.Compare(a.arrival, b.arrival), cmp.Compare(a.id, b.id)) }) {
		if s.OldestTime == nil && e.arrival > 0 {
			s.OldestTime = timestamppb.New(time.Unix(e.arrival, 0))
		}
		for domain, reason := range e.reasons {
			if domains[domain] == nil {
				domains[domain] = &v1.QueueDestination{Domain: domain}
			}
			domains[domain].Messages++
			domains[domain].LastError = cmp.Or(reason, domains[domain].GetLastError())
		}
	}
	s.Destinations = slices.SortedFunc(maps.Values(domains), func(a, b *v1.QueueDestination) int {
		return cmp.Or(cmp.Compare(b.GetMessages(), a.GetMessages()), cmp.Compare(a.GetDomain(), b.GetDomain()))
	})
	s.Destinations = slices.Clone(s.GetDestinations()[:min(len(domains), mostDestinations)])
	return s
}
