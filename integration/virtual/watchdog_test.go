package virtual

import (
	"context"
	"fmt"
	"time"

	"roster/agent/daemon"
	"roster/agent/health/check"
)

// watchdog is the state of an operator's check that starts its stopped daemon.
type watchdog struct {
	// stray is true while the check has started the process, and the agent has not taken it over.
	stray bool
	// caught is true once the agent has taken such a process over without a service for it.
	caught bool
}

// lateStart is how long the check's background job takes with `watchdog=later`.
const lateStart = 3 * time.Second

// checkAndStart is the idle check with `watchdog`.
func (d *mailDaemon) checkAndStart(context.Context) error {
	w := d.h.w
	alive := d.h.enter()
	defer w.mu.Unlock()
	switch {
	case !alive:
	case d.watchdog.caught:
		w.log.breaks("consent/check-starts-again", "%s runs the check of %s, which has started that daemon before", d.h.ID, d.service)
	case w.story.Cluster.Watchdog == "later":
		boots := d.h.boots
		d.after(lateStart, func() {
			if d.h.boots == boots {
				d.startAsStray()
			}
		})
	default:
		d.startAsStray()
	}
	return fmt.Errorf("%w: the daemon did not run", check.ErrUnhealthy)
}

func (d *mailDaemon) startAsStray() {
	if d.running || d.h.down || d.h.has(frozen) || d.suffers(exits) {
		return
	}
	d.start()
	d.watchdog.stray = true
	d.h.w.log.happens("stray", d.h.ID, d.service)
}

// takeStray is the first step of a driver's Set. It reports whether nothing else is left to do.
func (d *mailDaemon) takeStray(want daemon.Set) (done bool) {
	if !d.watchdog.stray {
		return want[daemon.Idle] == daemon.Open // the process has ended meanwhile
	}
	if want.Runs() {
		d.watchdog = watchdog{caught: want[daemon.Idle] == daemon.Open}
	}
	return want[daemon.Idle] == daemon.Open || !want.Runs()
}
