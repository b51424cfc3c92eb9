package virtual

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/client"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/render"
	v1 "roster/proto/roster/v1"
)

// paths has what each path to the nodes knows. Each one learns it as the real program would: through
// the network, and late.
type paths struct {
	// answers are those of the agents' ports.
	answers map[judge.Start]answer
	// endpoints are those of the watch, by node.
	endpoints map[string][]*v1.Endpoint
	files     map[judge.Path]*file
	zone      zone
	// known has the clients for which a node has once worked. Before that, nobody uses their service.
	known map[judge.Client]bool
	// shown is what the timeline has said last of each service and store.
	shown map[judge.Client]string
	// closed is true if no new client comes.
	closed bool
}

// answer is what an agent has told a balancer. A weight of 0 means no clients.
type answer struct {
	weight int
	at     time.Time
}

// file is a rendered config.
type file struct {
	// servers has the servers by the port of the balancer.
	servers map[uint16][]listed
	// version counts the reloads.
	version int
}

// listed is a server in a file.
type listed struct {
	backend, node string
	weight        int
	// asksAgent is true if the agent's answer replaces the weight.
	asksAgent bool
}

// followPaths starts the programs that keep the paths current.
func (w *world) followPaths() {
	w.paths = paths{
		answers: map[judge.Start]answer{}, endpoints: map[string][]*v1.Endpoint{}, known: map[judge.Client]bool{}, shown: map[judge.Client]string{},
		files: map[judge.Path]*file{judge.HAProxy: {}, judge.Nginx: {}},
	}
	api := w.client(w.outside)
	w.running.Go(func() { w.followEndpoints(api) })
	for path, f := range w.paths.files {
		w.running.Go(func() { w.followFile(api, path, f) })
	}
	w.serveSecondary()
	w.every(tick, w.transferZone)
	w.every(tick, w.askAgents)
}

// askAgents asks each agent about each service, as HAProxy's agent-check does.
func (w *world) askAgents() {
	for _, h := range w.hosts {
		var silent bool
		if w.locked(func() { silent = h.agent == nil || h.has(frozen) }); silent {
			continue
		}
		for _, d := range h.daemons {
			if weight, err := w.askAgent(h, d.service); err == nil {
				w.locked(func() { w.paths.answers[judge.Start{Node: h.ID, Service: d.service}] = answer{weight, time.Now()} })
			}
		}
	}
}

func (w *world) askAgent(h *host, service string) (weight int, _ error) {
	conn, err := w.outside.Dial(w.ctx, h.wire.Address(balancerPort))
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(tick / 2)); err != nil {
		return 0, err
	}
	if _, err := io.WriteString(conn, service+" weight\n"); err != nil {
		return 0, err
	}
	text, err := bufio.NewReaderSize(conn, 64).ReadString('\n')
	if percent, ready := strings.CutPrefix(text, "up "); ready {
		return strconv.Atoi(strings.TrimSuffix(percent, "%\n"))
	}
	return 0, err
}

func (w *world) followEndpoints(api *client.Client) {
	err := client.Watch(w.ctx, "endpoints", v1.NewEndpointServiceClient(api).WatchEndpoints, &v1.WatchEndpointsRequest{}, func(m *v1.WatchEndpointsResponse) error {
		w.locked(func() {
			if m.GetReset_() {
				clear(w.paths.endpoints)
			}
			for _, id := range m.GetRemoved() {
				delete(w.paths.endpoints, id)
			}
			for _, n := range m.GetNodes() {
				w.paths.endpoints[n.GetNode()] = n.GetEndpoints()
			}
		})
		return nil
	})
	if w.ctx.Err() == nil {
		w.log.breaks("crash/watch", "the watch of the endpoints ends with: %v", err)
	}
}

// balancerPorts returns the ports that clients dial, by the name that the operator has for the backend.
func (w *world) balancerPorts() map[string]uint16 {
	ports, stores := map[string]uint16{}, w.story.Stores()
	for i, service := range w.story.Cluster.Services {
		if story.IsTask(service) {
			continue
		}
		if len(stores) < 2 || story.Queues(service) {
			ports[service] = uint16(10000 + 100*i)
			continue
		}
		for j, store := range stores {
			ports[service+"-"+store] = uint16(10000 + 100*i + j)
		}
	}
	if ports["imap"] != 0 {
		ports["imap"] = 143
	}
	return ports
}

// followFile does what `roster endpoint render --watch` does.
func (w *world) followFile(api *client.Client, path judge.Path, f *file) {
	ports := w.balancerPorts()
	delete(ports, "imap") // one backend has its usual port
	r := render.Renderer{Format: render.Named(string(path)), Options: render.Options{Ports: ports, AllowOneAddress: true, AllowPlainPasswords: true}, Limit: limitCall}
	r.Watch(w.ctx, api, func(rendered render.File, err error) {
		w.locked(func() {
			if err == nil {
				f.load(path, parseServers(string(rendered.Text)))
			} else if rendered.Fallback != nil {
				f.load(path, parseServers(string(rendered.Fallback.Text)))
			}
		})
	})
}

// load takes the servers of a new file. An HAProxy that asks the agents needs no reload for a new weight.
func (f *file) load(path judge.Path, servers map[uint16][]listed) {
	isSame := func(a, b listed) bool { return a.node == b.node && (a.weight == b.weight || path == judge.HAProxy) }
	if !maps.EqualFunc(servers, f.servers, func(a, b []listed) bool { return slices.EqualFunc(a, b, isSame) }) {
		f.version++
	}
	f.servers = servers
}

// parseServers reads the servers of each port from a config of HAProxy or nginx.
func parseServers(config string) map[uint16][]listed {
	backends, leadsTo := map[string][]listed{}, map[uint16]string{}
	var name string
	var port uint16
	for text := range strings.Lines(config) {
		words := append(strings.Fields(text), "", "")
		switch words[0] {
		case "backend", "upstream":
			name = words[1]
		case "bind", "listen":
			_, _ = fmt.Sscanf(words[1], "0.0.0.0:%d", &port) // without a number, no client finds it
		case "default_backend", "proxy_pass":
			leadsTo[port] = strings.TrimPrefix(strings.TrimSuffix(words[1], ";"), "http://")
		case "server":
			if words[1] != "{" {
				backends[name] = append(backends[name], parseServer(name, words))
			}
		}
	}
	servers := map[uint16][]listed{}
	for port, name := range leadsTo {
		servers[port] = backends[name]
	}
	return servers
}

func parseServer(backend string, words []string) listed {
	s := listed{backend: backend, node: words[1]}
	for i, word := range words {
		switch word {
		case "weight":
			s.weight, _ = strconv.Atoi(words[i+1])
		case "agent-check":
			s.asksAgent = true
		case "down;":
			s.weight = 0
		case "#":
			s.node = words[i+1]
		default:
			if strings.HasPrefix(word, "weight=") {
				_, _ = fmt.Sscanf(word, "weight=%d", &s.weight) // without a number, it gets no clients
			}
		}
	}
	return s
}
