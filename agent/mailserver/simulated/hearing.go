package simulated

import (
	"context"
	"encoding/json"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/v016/hearing"
	"roster/internal/health/checkpart"
)

// hearingDriver simulates processes that can stop hearing the other nodes. A test cannot import the agent's
// internal packages, so no method names one of their types.
type hearingDriver interface {
	checkpart.Provider
	// Subscriber returns the serving process, which implements subscriber.
	Subscriber() any
	// LoadRecord and SaveRecord replace the agent's file.
	LoadRecord() []byte
	SaveRecord([]byte)
	// RepairWith gives the driver the last steps of its Observe and of its Set.
	RepairWith(observe func(*daemon.Observation), repair func(context.Context))
}

// subscriber is a simulated hearing.Process.
type subscriber interface {
	hearing.Lock
	ID() string
	Marker(ctx context.Context, first string) (stored, cached string, err error)
	// LostStore reports whether an error of Marker means that the store has failed.
	LostStore(error) bool
	Change(ctx context.Context, text string) error
	EmptyCaches(context.Context) error
	ConnectsLater(context.Context) bool
	Replace(context.Context) error
}

// withHearing runs the real part hearing against the driver.
type withHearing struct {
	driver hearingDriver
	part   *hearing.Part
}

func newWithHearing(driver hearingDriver, node string) withHearing {
	s := withHearing{driver, &hearing.Part{Node: node, Times: hearing.UsualTimes}}
	var record hearing.Record
	_ = json.Unmarshal(driver.LoadRecord(), &record) // the first agent of a host has none
	s.part.Recall(record)
	driver.RepairWith(s.observe, s.repair)
	return s
}

func (s withHearing) CheckParts() []checkpart.Part {
	return append(s.driver.CheckParts(), checkpart.Part{Name: checkpart.Hearing, Try: s.try, MayNotFit: true})
}

func (s withHearing) try(ctx context.Context, attempt checkpart.Attempt) error {
	err := s.part.Try(ctx, s.process(), attempt)
	record, _ := json.Marshal(s.part.Record()) // it has only plain fields
	s.driver.SaveRecord(record)
	return err
}

func (s withHearing) observe(o *daemon.Observation) {
	o.Unfinished = s.part.IsDue(s.process())
	if n := s.part.Notice(); n != nil {
		o.Notices = append(o.Notices, daemon.Notice{Notice: n})
	}
}

func (s withHearing) repair(ctx context.Context) {
	if p := s.process(); s.part.IsDue(p) {
		s.part.Replace(ctx, p, func() error { return p.Replace(ctx) })
	}
}

func (s withHearing) process() process { return process{s.driver.Subscriber().(subscriber)} }

// process implements hearing.Process.
type process struct{ subscriber }

func (process) Kept() string { return "" }
func (process) Fix() string  { return "run `roster maintenance run`" }

func (p process) View(ctx context.Context, first string) (hearing.View, error) {
	stored, cached, err := p.Marker(ctx, first)
	if p.LostStore(err) {
		err = hearing.ErrStore
	}
	return hearing.View{Stored: stored, Cached: cached}, err
}
