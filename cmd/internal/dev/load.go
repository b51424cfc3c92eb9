package dev

import (
	"context"
	_ "embed" // for Elastic
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"roster/client"
	"roster/internal/load/metric"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Elastic is the topology of `roster dev --model elastic`.
//
//go:embed elastic.yaml
var Elastic []byte

// demand is simulated load. It spreads evenly over the nodes on which its service is ready. But the
// sessions of a service that starts with rebalance_sessions are a crowd, so that there is something to even out.
type demand struct {
	mu     sync.Mutex
	totals map[string]map[string]float64 // by service, then metric
	ready  map[string]*v1.ServiceStatus
	// crowds is by service. Its keys never change.
	crowds map[string]*crowd
}

// crowdsOf returns an empty crowd for each service with rebalance_sessions.
func crowdsOf(t *v1.Topology) map[string]*crowd {
	all := map[string]*crowd{}
	for _, s := range slice.Filter(t.GetServices(), (*v1.Service).GetRebalanceSessions) {
		all[s.GetName()] = newCrowd()
	}
	return all
}

// steer lets the crowds follow the weights that a balancer gets. Without an answer, they keep the last ones.
func (d *demand) steer(ctx context.Context, api *client.Client) {
	if len(d.crowds) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	answer, err := v1.NewBackendServiceClient(api).GetBackends(ctx, &v1.GetBackendsRequest{})
	if err != nil {
		return
	}
	servers := map[string][]*v1.BackendServer{}
	for _, b := range answer.GetTraffic().GetBackends() {
		servers[b.GetService()] = append(servers[b.GetService()], b.GetServers()...)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for service, c := range d.crowds {
		c.follow(servers[service])
	}
}

// nodeDemand is the part of the demand that one node has.
type nodeDemand struct {
	*demand
	node string
}

// MadeUpSessions lets the agent count the node's part of a crowd. has is false if the service has no crowd.
func (d nodeDemand) MadeUpSessions(service string) (count int, has bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if c := d.crowds[service]; c != nil && c.total > 0 {
		return int(c.sessions[d.node]), true
	}
	return 0, false
}

// EndMadeUpSessions lets the agent end up to most of these sessions. It returns their number.
func (d nodeDemand) EndMadeUpSessions(service string, most int) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.crowds[service].end(d.node, most)
}

// follow notes on how many nodes each service is ready. status may be nil.
func (d *demand) follow(status *v1.Status) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if status != nil {
		d.ready = status.GetServices()
	}
}

// figures returns the node's part of the load of a service.
func (d nodeDemand) figures(service string) (figures []*v1.Figure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for name, total := range d.totals[service] {
		share := total / float64(max(1, d.ready[service].GetReady()))
		if name == metric.CPU {
			share = min(share, 100)
		}
		if c := d.crowds[service]; c != nil && name == metric.Sessions {
			share = c.sessions[d.node]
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
	if crowd := d.crowds[service]; crowd != nil && name == metric.Sessions {
		crowd.resize(total)
	}
	return nil
}

// SetLoad sets the total of a metric in a running `roster dev`; see Ask.
func SetLoad(ctx context.Context, service, name string, total float64, members []string, clusterID string) error {
	return Ask(ctx, "load", service+"/"+name+"/"+strconv.FormatFloat(total, 'g', -1, 64), members, clusterID)
}
