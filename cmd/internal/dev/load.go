package dev

import (
	"context"
	_ "embed" // for Elastic
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"roster/internal/load/metric"
	v1 "roster/proto/roster/v1"
)

// Elastic is the topology of `roster dev --model elastic`.
//
//go:embed elastic.yaml
var Elastic []byte

// demand is simulated load. It spreads evenly over the nodes on which its service is ready.
type demand struct {
	mu     sync.Mutex
	totals map[string]map[string]float64 // by service, then metric
	ready  map[string]*v1.ServiceStatus
}

// follow notes on how many nodes each service is ready. status may be nil.
func (d *demand) follow(status *v1.Status) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if status != nil {
		d.ready = status.GetServices()
	}
}

// figures returns one node's share of the load of a service.
func (d *demand) figures(service string) (figures []*v1.Figure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for name, total := range d.totals[service] {
		share := total / float64(max(1, d.ready[service].GetReady()))
		if name == metric.CPU {
			share = min(share, 100)
		}
		figures = append(figures, &v1.Figure{Metric: name, Value: share})
	}
	return figures
}

// setLoad handles `roster dev load`. order is SERVICE/METRIC/VALUE.
func (c *Cluster) setLoad(order string) error {
	service, rest, _ := strings.Cut(order, "/")
	name, number, _ := strings.Cut(rest, "/")
	total, err := strconv.ParseFloat(number, 64)
	switch {
	case err != nil:
		return fmt.Errorf("read the load: %w", err)
	case !slices.Contains(c.services, service):
		return fmt.Errorf("there is no service %q here: %s", service, strings.Join(c.services, ", "))
	}
	d := &c.demand
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.totals == nil {
		d.totals = map[string]map[string]float64{}
	}
	if d.totals[service] == nil {
		d.totals[service] = map[string]float64{}
	}
	d.totals[service][name] = total
	return nil
}

// SetLoad sets the total of a metric in a running `roster dev`; see Ask.
func SetLoad(ctx context.Context, service, name string, total float64, members []string, clusterID string) error {
	return Ask(ctx, "load", service+"/"+name+"/"+strconv.FormatFloat(total, 'g', -1, 64), members, clusterID)
}
