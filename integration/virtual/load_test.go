package virtual

import (
	"cmp"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
)

const (
	// overloaded makes the checks of a host fail. It still serves as many clients as it has the capacity for.
	overloaded fault = "overloaded"
	// checksFailAbove is the multiple of its capacity from which a host has that fault.
	checksFailAbove = 1.5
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
// After the last step they stay away. The world is locked.
func (w *world) strain(look *judge.Observation) {
	if w.story.Cluster.Load == 0 {
		return
	}
	if !w.paths.closed {
		look.Load = w.load
	}
	for _, h := range w.hosts {
		load := look.ShareOf(h.ID, "imap") * float64(look.Load)
		is := load > checksFailAbove*float64(h.capacity()) && h.daemon("imap").state() == judge.Works
		if is == h.has(overloaded) {
			continue
		}
		if is {
			h.faults[overloaded] = 1
			w.log.say("host", "%s is overloaded", h.ID)
		} else {
			h.faults[overloaded] = 0
			w.log.say("host", "%s is no longer overloaded", h.ID)
		}
		h.disturb(0)
		h.refresh()
	}
}
