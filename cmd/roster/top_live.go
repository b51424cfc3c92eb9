package main

import (
	"context"
	"strings"
	"sync"
	"time"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/screen"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	"roster/proto/duration"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// topInterval is the shortest pause between two reads of the live table.
	topInterval = 2 * time.Second
	// oldFigures is the age from which the live table warns.
	oldFigures = 5 * time.Second
)

// loadReading is the newest load with the time of its arrival, and the error of the last call.
type loadReading struct {
	load    *v1.Load
	arrived time.Time
	err     error
}

// watchLoad shows the load until ctx ends or the user quits. After the first answer, an error is
// only shown, since an election must not end the command.
func (sh *shell) watchLoad(ctx context.Context, link *connect.Link, live *screen.Screen, chart view.Chart) error {
	ctx, restore := terminal.UntilQuit(ctx, sh.in)
	defer restore()
	defer func() { _ = live.Close() }() // this only restores the cursor
	var reader sync.WaitGroup
	defer reader.Wait()
	ctx, cancel := sh.connect.Long(ctx, 0)
	defer cancel()
	readings := make(chan loadReading)
	reader.Go(func() { sh.readLoads(ctx, link, chart, readings) })
	var last loadReading
	for {
		select {
		case <-ctx.Done():
		case last = <-readings:
		case <-time.After(time.Second): // the age grows while a call hangs
		}
		switch {
		case ctx.Err() != nil:
			return watchResult(ctx.Err())
		case last.load != nil:
			if err := live.Show(sh.loadFrame(last, chart)); err != nil {
				return err
			}
		case last.err != nil:
			return last.err
		}
	}
}

func (sh *shell) readLoads(ctx context.Context, link *connect.Link, chart view.Chart, readings chan<- loadReading) {
	var last loadReading
	for wait := time.Duration(0); pause.For(ctx, wait); {
		began := time.Now()
		load, err := sh.chartLoad(ctx, link, chart)
		last.err, wait = err, topInterval
		if err == nil {
			last.load, last.arrived = load, time.Now()
			wait = max(wait, 10*time.Since(began)) // the answer of a large cluster is expensive
		}
		select {
		case readings <- last:
		case <-ctx.Done():
		}
	}
}

func (sh *shell) loadFrame(r loadReading, chart view.Chart) string {
	look := lookOf(sh.out)
	head := strings.Replace(sh.clusterLine(look), "\n", "  ", 1) + look.Paint.Dim("(q quits)") + "\n"
	age := time.Since(r.arrived).Round(time.Second)
	old := "These figures are " + duration.Text(age) + " old"
	if r.err != nil {
		head += look.Paint.Bad(old+": "+strings.Join(strings.Fields(exit.Sentence(r.err)), " ")) + "\n"
	} else if age >= oldFigures {
		head += look.Paint.Warn(old+".") + "\n"
	}
	look.Lines = max(1, look.Lines-strings.Count(head, "\n"))
	return head + view.Top(look, r.load, chart)
}
