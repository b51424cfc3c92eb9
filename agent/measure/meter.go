package measure

import (
	"context"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/host/tick"
	"roster/internal/load/metric"
	traits "roster/internal/mail/service"
	"roster/proto/readable"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// measuredFor is how long a measurement is used if the next one does not come.
const measuredFor = 3 * Interval

// sharedQueue is a driver whose daemon may keep its queue in a store that other nodes reach too.
type sharedQueue interface {
	SharesQueue() bool
	CountQueue(context.Context) (uint32, error)
}

// taskQueue is a driver that counts the work that waits for a task.
type taskQueue interface {
	CountTasks(ctx context.Context, service string) (uint32, error)
}

// MeterConfig describes the daemon of a Meter.
type MeterConfig struct {
	Daemon *filev1.DaemonConfig
	Spec   daemon.Spec
	// Driver is the one inside any gate.
	Driver daemon.Driver
	// StateOf returns the state in which the worker last found a service.
	StateOf func(service string) v1.ServiceState
	// ProbeInterval is the longest pause between two observations.
	ProbeInterval time.Duration
	Ticks         *tick.Clock
	Log           *slog.Logger
}

// Meter measures the load of one daemon. It runs beside the worker, so that a slow measurement
// delays no probe and no change.
type Meter struct {
	cfg MeterConfig
	// shared is nil unless the driver counts a shared queue.
	shared  sharedQueue
	clients atomic.Pointer[Clients]

	mu sync.Mutex
	// seen is the worker's last observation.
	seen     daemon.Observation
	seenTime time.Time
	measured map[figureKey]measurement
	// lastClients has, for each service whose clients can be counted, its last Count.Newest.
	lastClients map[string]time.Time
	// progress has, by service, what the agent has done to even out its sessions.
	progress map[string]*v1.SessionProgress
}

type figureKey struct{ service, metric string }

// measurement is a figure, or the error that explains why there is none.
type measurement struct {
	value float64
	store string
	at    time.Time
	err   error
}

// NewMeter returns the meter of a daemon. It starts nothing.
func NewMeter(cfg MeterConfig) *Meter {
	m := &Meter{
		cfg: cfg, measured: make(map[figureKey]measurement), lastClients: make(map[string]time.Time), progress: make(map[string]*v1.SessionProgress),
	}
	if q, can := cfg.Driver.(sharedQueue); can && q.SharesQueue() {
		m.shared = q
	}
	return m
}

// Crowd is Clients.Crowd for the daemon's ports.
func (m *Meter) Crowd() (sockets.Sessions, bool) { return m.clients.Load().Crowd() }

// LastClient is checkpart.Attempt.LastClient.
func (m *Meter) LastClient(service string) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if at, counted := m.lastClients[service]; counted {
		return at
	}
	return time.Now()
}

func (m *Meter) putLastClient(service string, count Count) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if last, counted := m.lastClients[service]; count.Connections == nil {
		delete(m.lastClients, service)
	} else if !counted || count.Newest.After(last) {
		m.lastClients[service] = count.Newest
	}
}

// PutProgress sets what goes with the figure `sessions` of a service. p may be nil, and must not change later.
func (m *Meter) PutProgress(service string, p *v1.SessionProgress) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.progress[service] = p
}

// progressFor returns the progress that goes with a figure, or nil.
func (m *Meter) progressFor(service, name string) *v1.SessionProgress {
	if name != metric.Sessions {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.progress[service]
}

// Observed takes the counts from a driver's observation.
func (m *Meter) Observed(seen daemon.Observation) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.seen, m.seenTime = daemon.Observation{PID: seen.PID, Queued: seen.Queued, Services: maps.Clone(seen.Services)}, time.Now()
}

// figures returns what is known about a service. If a metric has two figures, the first is better.
func (m *Meter) figures(service string) (all []*v1.Figure) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, one := range m.measured {
		if key.service == service && one.err == nil && time.Since(one.at) <= measuredFor {
			all = append(all, &v1.Figure{Metric: key.metric, Value: one.value, Store: one.store})
		}
	}
	if time.Since(m.seenTime) <= m.cfg.ProbeInterval+measuredFor {
		if n := m.seen.Services[service].Sessions; n != nil {
			all = append(all, &v1.Figure{Metric: metric.Sessions, Value: float64(*n)})
		}
		if n := m.seen.Queued; n != nil && traits.Of(service).Queues && m.shared == nil {
			all = append(all, &v1.Figure{Metric: metric.Queue, Value: float64(*n), Store: m.store()})
		}
	}
	slices.SortStableFunc(all, func(a, b *v1.Figure) int { return metric.Compare(a.GetMetric(), b.GetMetric()) })
	return all
}

// store returns the name of the shared store with the daemon's queue, or "".
func (m *Meter) store() string {
	switch storage := m.cfg.Daemon.GetStorage(); {
	case config.IsSharedStorage(storage):
		return readable.Line(storage, metric.MaxStore)
	case m.shared != nil:
		return config.SoftwareName(m.cfg.Daemon)
	}
	return ""
}

// put stores a measurement. It logs an error once, until the figure is known again.
func (m *Meter) put(service, name string, one measurement) {
	m.mu.Lock()
	defer m.mu.Unlock()
	key := figureKey{service, name}
	if one.at = time.Now(); one.err != nil && m.measured[key].err == nil {
		m.cfg.Log.Warn("a figure cannot be measured", "service", service, "metric", name, "error", one.err)
	}
	m.measured[key] = one
}

// putMean stores a mean with two decimals. It forgets the last one if value is nil.
func (m *Meter) putMean(service, name string, value *float64) {
	if value != nil {
		m.put(service, name, measurement{value: math.Round(100**value) / 100})
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.measured, figureKey{service, name})
}
