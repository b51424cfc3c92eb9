package decide

import (
	"slices"
	"time"

	v1 "roster/proto/roster/v1"
)

// A maintenance can leave the queue on the disk. The daemon then need not empty it. But a stop
// during a delivery can double that message, so the agent waits until none is in progress.

// lastDeliveryWithin is how long after its deadline a drain waits for the deliveries of a daemon that
// stays running. Members wait twice as long.
const lastDeliveryWithin = 5 * time.Second

// MayStopWithMail reports whether the next step depends on the deliveries from a queue that is kept.
func (d Daemon) MayStopWithMail() bool {
	if !d.Goal.KeepsQueue || !d.Seen.Running || !d.mayHaveMail() {
		return false
	}
	staysIdle := !Modes(d.Seen).Runs() && d.staysRunning()
	return !staysIdle && !slices.ContainsFunc(d.Services, func(s Service) bool {
		takesClients := s.Asked.Wanted == v1.Wanted_WANTED_SERVING || d.Now.Before(s.Drain.Closes)
		return s.Claim.GetLocalQueue() && takesClients
	})
}

// staysRunning reports whether the agent leaves the daemon running without a service.
func (d Daemon) staysRunning() bool { return d.Need.Why != "" && !d.Goal.StopsDaemon }

// leavesQueue reports whether the drain does not wait for the queue now.
func (d Daemon) leavesQueue() bool { return d.Goal.KeepsQueue && !d.awaitsDeliveries() }

func (d Daemon) awaitsDeliveries() bool {
	if d.DeliversSince.IsZero() {
		return false
	}
	if !d.staysRunning() {
		return true
	}
	inTime := func(end time.Time) bool { return d.Now.Before(end.Add(lastDeliveryWithin)) }
	return inTime(d.DeliversSince) || slices.ContainsFunc(d.Services, func(s Service) bool { return inTime(s.Drain.Ends) })
}

// LeavesMail reports whether mail may stay in the queue because of a maintenance.
func (d Daemon) LeavesMail() bool { return d.KeptMail && d.leavesQueue() && !d.Unseen }

// HasKeptMail returns the next value of KeptMail. Only a count of 0 ends it, since some daemons
// cannot count while they are stopped.
func (d Daemon) HasKeptMail() bool {
	if d.Seen.Queued != nil && *d.Seen.Queued == 0 {
		return false
	}
	mayHaveMail := d.Seen.Queued != nil || d.mayHaveMail()
	if d.Goal.KeepsQueue && mayHaveMail {
		return true
	}
	return d.KeptMail
}
