package dev

import (
	"maps"
	"math"
	"slices"

	v1 "roster/proto/roster/v1"
)

// crowd has the simulated clients of one service. Like clients in IDLE, they stay on their node until
// their session ends. They then choose a node by its weight, as a balancer does.
type crowd struct {
	total float64
	// sessions and weights are by node. Only the nodes that get new clients have a weight.
	sessions, weights map[string]float64
}

func newCrowd() *crowd { return &crowd{sessions: map[string]float64{}} }

// follow takes the weights of the service's nodes. It moves the clients of those that no longer serve.
func (c *crowd) follow(servers []*v1.BackendServer) {
	c.weights = map[string]float64{}
	keeps := map[string]bool{}
	for _, s := range servers {
		if s.GetGetsClients() {
			c.weights[s.GetNode()] = float64(s.GetWeight())
		}
		// On a busy host, a node is often silent for a moment.
		keeps[s.GetNode()] = s.GetGetsClients() || s.GetVerdict() == v1.Verdict_VERDICT_SILENT
	}
	maps.DeleteFunc(c.sessions, func(node string, _ float64) bool { return !keeps[node] })
	c.connect()
}

// resize lets clients come or leave, until there are so many.
func (c *crowd) resize(total float64) {
	if c.total = math.Round(total); c.total < sum(c.sessions) {
		c.sessions = divide(c.total, c.sessions)
	}
	c.connect()
}

// end ends up to most sessions of a node, and returns their number. Their clients connect again at once.
func (c *crowd) end(node string, most int) int {
	ended := min(float64(most), c.sessions[node])
	c.sessions[node] -= ended
	c.connect()
	return int(ended)
}

// connect gives a node to each client that has none.
func (c *crowd) connect() {
	for node, more := range divide(c.total-sum(c.sessions), c.weights) {
		c.sessions[node] += more
	}
}

// divide divides a whole number into whole parts, in the proportion of weights.
func divide(total float64, weights map[string]float64) map[string]float64 {
	parts, left := map[string]float64{}, sum(weights)
	for _, node := range slices.Sorted(maps.Keys(weights)) {
		if weights[node] > 0 {
			parts[node] = math.Round(total * weights[node] / left)
			total, left = total-parts[node], left-weights[node]
		}
	}
	return parts
}

func sum(values map[string]float64) (total float64) {
	for _, value := range values {
		total += value
	}
	return total
}
