package cluster

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// Status has the keys of `roster status -o json` that tests read. The reference
// promises these keys to scripts. They are written by hand here, so that tests fail if
// a key changes.
type Status struct {
	State    string `json:"state"`
	Topology *struct {
		Name     string `json:"name"`
		Revision uint64 `json:"revision"`
	} `json:"topology"`
	Schema   int  `json:"schema"`
	Settled  bool `json:"settled"`
	Services map[string]struct {
		Ready        int      `json:"ready"`
		Floor        int      `json:"floor"`
		FloorInForce int      `json:"floor_in_force"`
		Nodes        []string `json:"nodes"`
	} `json:"services"`
	Nodes []struct {
		ID       string   `json:"id"`
		Region   string   `json:"region"`
		Zone     string   `json:"zone"`
		State    string   `json:"state"`
		Cordoned bool     `json:"cordoned"`
		Mode     string   `json:"mode"`
		Services []string `json:"services"`
		Draining []string `json:"draining"`
		Drained  bool     `json:"drained"`
	} `json:"nodes"`
	// Listed has the endpoints from `roster endpoint list`. Until and Settled add them.
	Listed    []Endpoint     `json:"-"`
	Members   []StatusMember `json:"members"`
	Sentences Reasons        `json:"sentences"`
}

// Endpoint is the address of a service on a node.
type Endpoint struct {
	Service string `json:"service"`
	Node    string `json:"node"`
	Host    string `json:"host"`
	Port    int    `json:"port"`
	State   string `json:"state"`
}

// Address returns host:port.
func (e Endpoint) Address() string { return net.JoinHostPort(e.Host, strconv.Itoa(e.Port)) }

// StatusMember is one member in a Status.
type StatusMember struct {
	State   string `json:"state"`
	ID      string `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"`
	Leader  bool   `json:"leader"`
	Voter   bool   `json:"voter"`
}

// Ready returns the number of ready nodes by service, without services that have none.
func (s *Status) Ready() map[string]int {
	ready := map[string]int{}
	for name, service := range s.Services {
		if service.Ready > 0 {
			ready[name] = service.Ready
		}
	}
	return ready
}

// settledOn returns nil if the topology with this name is in force and no move is left
// to do.
func (s *Status) settledOn(name string) error {
	switch {
	case s.Topology == nil:
		return fmt.Errorf("no topology; %s", s.line())
	case s.Topology.Name != name:
		return fmt.Errorf("topology %s in force, not %s", s.Topology.Name, name)
	case !s.Settled:
		return fmt.Errorf("not settled; %s", s.line())
	default:
		return nil
	}
}

// leader returns the address of the leader.
func (s *Status) leader() string {
	for _, m := range s.Members {
		if m.Leader {
			return m.Address
		}
	}
	return ""
}

// node returns the state of a node. ok is false if the node does not exist.
func (s *Status) node(id string) (state string, ok bool) {
	for _, n := range s.Nodes {
		if n.ID == id {
			return n.State, true
		}
	}
	return "", false
}

// line returns a summary of the status for failure messages.
func (s *Status) line() string {
	var ready []string
	for name, n := range s.Ready() {
		ready = append(ready, fmt.Sprintf("%s=%d", name, n))
	}
	slices.Sort(ready)
	return fmt.Sprintf("state %s, ready %s: %s", s.State, strings.Join(ready, " "), s.Sentences.String())
}
