package measure

import (
	"context"
	"slices"
	"sync"
	"time"

	"roster/agent/config"
	"roster/agent/daemon/sockets"
	"roster/internal/load/metric"
	"roster/internal/mail/background"
	traits "roster/internal/mail/service"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// Run measures until ctx ends.
func (m *Meter) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { m.countClients(ctx) })
	cpu := &CPU{Spec: m.cfg.Spec, Unit: m.cfg.Daemon.GetDriver() == config.DriverSystemd}
	running.Go(func() {
		m.repeat(ctx, Interval, m.cfg.Spec.Names(), func(serving []string) { m.measureCPU(cpu, serving) })
	})
	if m.shared != nil { // less often, since all nodes ask the same database
		running.Go(func() {
			withQueue := slices.DeleteFunc(m.cfg.Spec.Names(), func(name string) bool { return !traits.Of(name).Queues })
			m.repeat(ctx, 2*Interval, withQueue, func(serving []string) { m.countSharedQueue(ctx, serving, m.shared.CountQueue) })
		})
	}
	for _, s := range m.cfg.Spec.Services {
		if q, can := m.shared.(taskQueue); can && s.GetTask() && slices.Contains(background.Queued(), s.GetName()) {
			count := func(ctx context.Context) (uint32, error) { return q.CountTasks(ctx, s.GetName()) }
			running.Go(func() {
				m.repeat(ctx, 2*Interval, []string{s.GetName()}, func(serving []string) { m.countSharedQueue(ctx, serving, count) })
			})
		}
	}
	for _, s := range m.cfg.Daemon.GetServices() {
		for _, own := range s.GetMetrics() {
			running.Go(func() {
				m.repeat(ctx, Interval, []string{s.GetName()}, func([]string) {
					if value, err := Command(ctx, m.cfg.Spec, s.GetName(), own); ctx.Err() == nil {
						m.put(s.GetName(), own.GetName(), measurement{value: value, store: own.GetStore(), err: err})
					}
				})
			})
		}
	}
}

// repeat calls do at an interval with those of the services that serve, if there is one.
func (m *Meter) repeat(ctx context.Context, interval time.Duration, services []string, do func(serving []string)) {
	for wait := time.Duration(0); pause.For(ctx, wait); {
		serving := slices.DeleteFunc(slices.Clone(services), func(name string) bool {
			return m.cfg.StateOf(name) != v1.ServiceState_SERVICE_STATE_SERVING
		})
		if wait = m.cfg.Ticks.Until(time.Second); len(serving) > 0 {
			next := time.Now().Add(m.cfg.Ticks.Until(interval))
			do(serving)
			wait = max(time.Second, time.Until(next))
		}
	}
}

func (m *Meter) pid() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return int(m.seen.PID)
}

func (m *Meter) measureCPU(cpu *CPU, serving []string) {
	var share *float64
	if percent, known := cpu.Share(m.pid()); known {
		share = &percent
	}
	for _, service := range serving {
		m.putMean(service, metric.CPU, share)
	}
}

func (m *Meter) countSharedQueue(ctx context.Context, serving []string, count func(context.Context) (uint32, error)) {
	within, cancel := context.WithTimeout(ctx, CommandWithin)
	defer cancel()
	n, err := count(within)
	for _, service := range serving {
		if ctx.Err() == nil {
			m.put(service, metric.Queue, measurement{value: float64(n), store: m.store(), err: err})
		}
	}
}

// countClients counts the sessions and new connections of the services with ports, until ctx ends.
func (m *Meter) countClients(ctx context.Context) {
	var ports []uint32
	var services []string
	for _, s := range m.cfg.Spec.Services {
		if len(s.GetEndpoints()) > 0 {
			ports, services = append(ports, sockets.Ports(s, m.cfg.Spec.Services)...), append(services, s.GetName())
		}
	}
	if len(ports) == 0 {
		return
	}
	clients, err := WatchClients(ports, m.cfg.Spec.Endpoints(nil))
	if err != nil {
		m.cfg.Log.Warn("new connections cannot be counted", "daemon", m.cfg.Spec.Name, "error", err)
		return
	}
	defer clients.Close()
	m.clients.Store(clients)
	// The operator's command knows better what a session is.
	countsSessions := len(config.Commands(m.cfg.Daemon)["sessions"]) == 0
	m.repeat(ctx, Interval/2, services, func(serving []string) {
		all := m.cfg.Spec.Services
		if m.cfg.Daemon.GetDriver() != config.DriverBuiltin { // that one listens only at its endpoints
			all, _ = sockets.Complete(all, m.pid())
		}
		for _, s := range all {
			if !slices.Contains(serving, s.GetName()) {
				continue
			}
			count := clients.At(s.GetEndpoints())
			m.putLastClient(s.GetName(), count)
			if m.putMean(s.GetName(), metric.Connections, count.Connections); countsSessions {
				m.putMean(s.GetName(), metric.Sessions, count.Sessions)
			}
		}
	})
}
