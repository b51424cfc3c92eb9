package virtual

import (
	"strings"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
)

func (w *world) crash(s story.Step) {
	w.during(func() { w.lasts(s) }, func(n int) {
		if n > 0 {
			w.crashNow(s)
		}
	})
}

func (w *world) crashNow(s story.Step) {
	w.disturb(s.Targets, 0)
	for _, id := range s.Targets {
		for _, d := range w.host(id).daemon(s.Options["service"]).siblings() {
			d.end(judge.Fails)
		}
	}
}

func (w *world) breakStarts(s story.Step) {
	f := exits(s.Options["service"])
	if strings.HasSuffix(s.How(), "mute") {
		f = mute(s.Options["service"])
	}
	w.during(func() { w.lasts(s) }, func(n int) {
		switch s.How() {
		case "exit-soon":
			w.addFault(s.Targets, exitsSoon(s.Options["service"]), n)
		case "foreseen":
			w.addFault(s.Targets, foreseen(s.Options["service"]), n)
		}
		if w.addFault(s.Targets, f, n); n > 0 && strings.HasPrefix(s.How(), "crash") {
			w.crashNow(s)
		} else if n < 0 {
			w.disturb(s.Targets, 0)
		}
	})
}

// flapStore takes the store away and gives it back every few seconds.
func (w *world) flapStore(s story.Step) {
	const half = 6 * time.Second
	defer w.log.inEffect(s.Verb)()
	for end := time.Now().Add(s.For()); time.Now().Before(end); time.Sleep(half) {
		w.during(func() { time.Sleep(half) }, func(n int) {
			w.disturb(s.Targets, 0)
			w.addFault(s.Targets, storeLost, n)
		})
	}
}

// claim restarts an agent with an odd config, and later with its usual one.
func (w *world) claim(s story.Step) {
	set := func(claim string) {
		for _, id := range s.Targets {
			w.restartAgent(w.host(id), func(h *host) {
				if h.claim == "proxy" || claim == "proxy" {
					h.disturb(0) // some paths lose or gain the node
				}
				h.claim = claim
			})
		}
	}
	set(s.How())
	w.lasts(s)
	set("")
}

// restartAgent restarts an agent as a package upgrade does. edit may change its config.
func (w *world) restartAgent(h *host, edit func(*host)) {
	w.log.note(judge.Fact{Kind: judge.Ordered, Order: judge.Other})
	w.change(func() { h.faults[agentKilled]++; edit(h) })
	time.Sleep(700 * time.Millisecond)
	w.change(func() { h.faults[agentKilled]-- })
}

func (w *world) restartAgents(s story.Step) {
	defer w.log.inEffect(s.Verb)()
	for _, id := range s.Targets {
		w.restartAgent(w.host(id), func(*host) {})
	}
	time.Sleep(aftermath)
}
