package fakestalwart

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// writeMetrics writes the numbers of the process's connections for Prometheus.
func (p *Process) writeMetrics(w io.Writer) {
	connections := map[string]int{"delivery": int(p.sending.Load()), "imap": 0, "smtp": 0, "http": 0, "pop3": 0, "sieve": 0}
	p.mu.Lock()
	for s := range p.sessions {
		connections[strings.TrimPrefix(s.listener.protocol, "manage")]++
	}
	p.mu.Unlock()
	prefix := "stalwart_"
	if p.is016 {
		prefix = ""
	}
	for _, name := range slices.Sorted(maps.Keys(connections)) {
		fmt.Fprintf(w, "# TYPE %s gauge\n%[1]s %d\n", prefix+name+"_active_connections", connections[name])
	}
}
