package queue

import (
	"cmp"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/mailserver"
	"roster/agent/watch"
	v1 "roster/proto/roster/v1"
)

// Kind keeps the queue of a daemon that has one on this host.
var Kind = watch.Kind{Open: open}

// Provider is a mail server that can move its queue without a command of the operator.
type Provider interface {
	// Queue adds what the server knows to the agent's part of the config.
	Queue(Config) Config
}

type watcher struct{ *Keeper }

var _ interface {
	watch.Runner
	watch.Listener
	watch.ConfigChanger
	watch.Deliverer
	watch.Follower
} = watcher{}

func open(d watch.Daemon) watch.Watcher {
	if !watch.HasLocalQueue(d.Spec) {
		return nil
	}
	c := Config{Runner: d.Runner(), Ticks: d.Host.Ticks, Logger: d.Log()}
	c.ChangedConfig = func() string { return d.Health.Report().GetChangedConfig() }
	if d.Separate {
		c.Flush, c.List, c.Move = d.Config.GetFlushQueue(), d.Config.GetListQueue(), d.Config.GetMoveQueue()
	}
	if own, has := mailserver.As[Provider](d.Server); has {
		c = own.Queue(c)
	}
	stopsSafely := d.Software.AwaitsDeliveries || d.Builtin
	if len(c.List) == 0 && !stopsSafely {
		d.Health.PutReport(func(r *v1.DaemonReport) { r.DeliveriesUnknown = true })
	}
	if !d.Separate && len(c.List) == 0 {
		return nil
	}
	c.Report = func(s *v1.QueueSummary, p *v1.QueueMoveProgress) {
		d.Health.PutReport(func(r *v1.DaemonReport) { r.Queue, r.Move = s, p })
	}
	c.ReportFlow = func(f *v1.MailFlow) {
		d.Health.PutReport(func(r *v1.DaemonReport) { r.Flow = f })
	}
	c.ReportEntry = func(h *v1.QueueHandover) {
		d.Health.PutReport(func(r *v1.DaemonReport) { r.Handover = h })
	}
	keeper := New(c)
	d.Health.PutReport(func(r *v1.DaemonReport) { r.MovesQueue = keeper.Moves() })
	return watcher{keeper}
}

func (w watcher) ChangesConfig() bool { return w.Changing() }

// Follow tells the keeper what the daemon does.
func (w watcher) Follow(d decide.Daemon, all decide.Choices) {
	s := State{Running: d.Seen.Running, Queued: d.Seen.Queued, Kept: d.Goal.KeepsQueue, MayAct: d.Goal.Known}
	for _, one := range d.Services {
		if c := all[one.Name]; one.Claim.GetLocalQueue() {
			s.Drains = s.Drains || c.Drains
			s.Open = s.Open || c.Mode == daemon.Open
			s.Serves = s.Serves || c.Accepts() && one.Asked.Blocked.Why == ""
			s.Frozen = cmp.Or(s.Frozen, one.Asked.Blocked.Why)
			s.MayAct = s.MayAct && one.Asked.Blocked == decide.Restraint{}
		}
	}
	s.Drains = s.Drains && !s.Serves
	w.Observe(s)
}
