package virtual

import (
	"cmp"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
)

const (
	// overloaded makes the checks of a host fail. It still serves as many clients as it has the capacity for.
	overloaded fault = "overloaded"
	// checksFailAbove is the multiple of its capacity that gives a host this fault, after fullBacklog.
	checksFailAbove = 1.5
	fullBacklog     = 8 * time.Second
)

// usualLoad returns the total load without a step. The smallest pool with `scale` carries the default.
func (w *world) usualLoad() int { return cmp.Or(int(w.story.Cluster.Load), story.Target*3/2) }

func (w *world) raiseLoad(s story.Step) {
	total := int(s.Options.Number("total"))
	w.locked(func() { w.load = total })
	w.lasts(s)
	w.locked(func() {
		if w.load == total {
			w.load = w.usualLoad()
		}
	})
}

func (h *host) capacity() int { return cmp.Or(int(h.Capacity), story.Target) }

// strain puts the load on the hosts, if the story has one. Each path has the same number of clients.
// They come from the first step to the last. The world is locked.
func (w *world) strain(look *judge.Observation) {
	if w.story.Cluster.Load == 0 {
		return
	}
	if w.playing && !w.paths.closed {
		look.Load = w.load
	}
	for _, h := range w.hosts {
		load := look.ShareOf(h.ID, "imap") * float64(look.Load)
		h.carry(load > checksFailAbove*float64(h.capacity()) && h.daemon("imap").state() == judge.Works)
	}
}

// carry lets the backlog of a host grow or shrink for one tick. Its checks fail from when that is full
// until it is empty.
func (h *host) carry(tooMuch bool) {
	if tooMuch {
		h.backlog = min(h.backlog+tick, fullBacklog)
	} else {
		h.backlog = max(h.backlog-tick, 0)
	}
	switch {
	case h.backlog == fullBacklog && !h.has(overloaded):
		h.faults[overloaded]++
		h.w.log.say("host", "%s is overloaded", h.ID)
	case h.backlog == 0 && h.has(overloaded):
		h.faults[overloaded]--
		h.w.log.say("host", "%s is no longer overloaded", h.ID)
	default:
		return
	}
	h.disturb(0)
	h.refresh()
}
