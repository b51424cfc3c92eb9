package render

import (
	"context"
	"time"

	"roster/internal/render/statsocket"
)

// AgentWeights ends the temporary weights that agents have left in HAProxy. HAProxy keeps the last weight of an
// agent that no longer answers.
type AgentWeights struct {
	// lost has the servers whose agents do not answer.
	lost map[route]lostAgent
}

// lostAgent has not answered since a time. The weight of its server is restored once, so an operator can change it.
type lostAgent struct {
	since    time.Time
	restored bool
}

func lastingWeights(c *Config) map[route]int {
	all := make(map[route]int)
	for _, b := range c.Backends {
		for _, s := range b.Servers {
			if s.AgentPort != 0 {
				all[route{b.Name, s.Node}] = int(s.lasting)
			}
		}
	}
	return all
}

// Act takes one look at the servers of the HAProxy that runs file, and restores the weights that are due.
func (w *AgentWeights) Act(ctx context.Context, file File, servers []statsocket.Server) error {
	for _, at := range w.observe(file, servers, time.Now()) {
		if err := file.socket.SetWeight(ctx, at.backend, at.node, file.lasting[at]); err != nil {
			return err
		}
	}
	return nil
}

// observe returns the servers whose weights must be restored. A weight of 1 stays, since that is also what an agent
// says of a sick service. With 0, the server drains.
func (w *AgentWeights) observe(file File, servers []statsocket.Server, now time.Time) (due []route) {
	lost := make(map[route]lostAgent)
	for _, server := range servers {
		if !server.AgentLost {
			continue
		}
		at := route{server.Backend, server.Name}
		agent, known := w.lost[at]
		if !known {
			agent.since = now
		}
		isLowered := server.Weight > 1 && server.Weight < file.lasting[at]
		if isLowered && !agent.restored && now.Sub(agent.since) >= temporaryFor {
			due, agent.restored = append(due, at), true
		}
		lost[at] = agent
	}
	w.lost = lost
	return due
}
