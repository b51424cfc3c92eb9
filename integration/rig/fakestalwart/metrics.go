package fakestalwart

import (
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"sync"
	"time"
)

// metrics are the counters and histograms of a process. Each is missing until its first event.
type metrics struct {
	mu       sync.Mutex
	counters map[string]int
	times    map[string]histogram
}

// histogram has times in milliseconds. The last bucket has no upper bound.
type histogram struct {
	count, sum int64
	buckets    [12]int
}

// bounds returns the upper bounds of a histogram's buckets.
func bounds(name string) []time.Duration {
	const s, m, h = time.Second, time.Minute, time.Hour
	if name == "delivery_total_time" {
		return []time.Duration{s, 30 * s, 5 * m, 10 * m, 30 * m, h, 4 * h, 8 * h, 12 * h, 24 * h, 7 * 24 * h}
	}
	return []time.Duration{s / 4, s / 2, s, 5 * s, 10 * s, m, 5 * m, 10 * m, 30 * m, h, 5 * h}
}

// count raises a counter.
func (m *metrics) count(name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.counters == nil {
		m.counters = map[string]int{}
	}
	m.counters[name]++
}

// measure adds the time since began to a histogram.
func (m *metrics) measure(name string, began time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.times == nil {
		m.times = map[string]histogram{}
	}
	h, took := m.times[name], time.Since(began)
	bucket, _ := slices.BinarySearch(bounds(name), took)
	h.buckets[bucket]++
	h.count, h.sum = h.count+1, h.sum+took.Milliseconds()
	m.times[name] = h
}

// write writes the metrics for Prometheus. As in Stalwart, the buckets are not cumulative.
func (m *metrics) write(w io.Writer) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(m.counters)) {
		fmt.Fprintf(w, "# TYPE %s counter\n%[1]s %d\n", name, m.counters[name])
	}
	for _, name := range slices.Sorted(maps.Keys(m.times)) {
		h := m.times[name]
		fmt.Fprintf(w, "# TYPE %s histogram\n", name)
		for i, n := range h.buckets {
			bound := "inf"
			if all := bounds(name); i < len(all) {
				bound = fmt.Sprint(all[i].Milliseconds())
			}
			fmt.Fprintf(w, "%s_bucket{le=%q} %d\n", name, bound, n)
		}
		fmt.Fprintf(w, "%s_sum %d\n%[1]s_count %[3]d\n", name, h.sum, h.count)
	}
}

// metricPrefix returns how the names of a protocol's metrics begin.
func metricPrefix(protocol string) string {
	if protocol == "managesieve" {
		return "sieve"
	}
	return protocol
}

// writeMetrics writes all metrics of the process.
func (p *Process) writeMetrics(w io.Writer) {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	gauges := map[string]uint64{"server_memory": memory.Sys, "delivery_active_connections": uint64(p.sending.Load())}
	for _, protocol := range []string{"imap", "smtp", "http", "pop3", "sieve"} {
		gauges[protocol+"_active_connections"] = 0
	}
	p.mu.Lock()
	for s := range p.sessions {
		gauges[metricPrefix(s.listener.protocol)+"_active_connections"]++
	}
	p.mu.Unlock()
	if queued, err := p.Store.Queued(); err == nil && !p.v16 {
		gauges["queue_count"] = uint64(len(queued))
	}
	for _, name := range slices.Sorted(maps.Keys(gauges)) {
		fmt.Fprintf(w, "# TYPE %s gauge\n%[1]s %d\n", name, gauges[name])
	}
	p.write(w)
}
