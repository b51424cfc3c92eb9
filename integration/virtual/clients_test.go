package virtual

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// answerLasts is how long a balancer keeps the last answer of an agent, as the manual advises.
const answerLasts = 10 * time.Second

// clients returns one client for each service, store and path. The world is locked.
func (w *world) clients() (all []judge.Client) {
	for _, service := range w.story.Cluster.Services {
		if _, placed := w.learnt.demands.Floors[judge.Part{Service: service}]; !placed {
			continue
		}
		stores := w.story.Stores()
		if story.Queues(service) {
			stores = []string{""}
		} else if story.IsTask(service) {
			continue
		}
		for _, store := range stores {
			for _, path := range []judge.Path{judge.Gate, judge.Agent, judge.HAProxy, judge.Nginx, judge.List} {
				all = append(all, judge.Client{Service: service, Store: store, Path: path})
			}
			for _, region := range append([]string{""}, w.story.Regions()...) {
				if w.learnt.written.GetDns() != nil {
					all = append(all, judge.Client{Service: service, Store: store, Path: judge.DNS, Region: region})
				}
			}
		}
	}
	return all
}

// attempts lets each client pick a node. The world is locked.
func (w *world) attempts(look *judge.Observation) {
	known := map[judge.Client]bool{}
	for _, c := range w.clients() {
		a := judge.Attempt{Client: c}
		a.Weights = w.weights(&a)
		a.Targets = slices.Sorted(maps.Keys(a.Weights))
		a.Picked = w.pick(a.Targets, a.Weights)
		known[c] = w.paths.known[c] || w.hasNodeFor(c)
		if !known[c] {
			continue
		}
		look.Attempts = append(look.Attempts, a)
		if look.Works(a) && !w.paths.closed && w.rng.IntN(30) == 0 {
			w.host(a.Picked).daemon(c.Service).connect()
		}
	}
	w.paths.known = known
	w.showFailures(look)
}

// hasNodeFor reports whether a node of a client's store and region works.
func (w *world) hasNodeFor(c judge.Client) bool {
	return slices.ContainsFunc(w.hosts, func(h *host) bool {
		d := h.daemon(c.Service)
		fits := d.store() == c.Store && cmp.Or(c.Region, h.Region) == h.Region
		return fits && d.wants == judge.Serving && d.answers && w.inPool(h, c.Service)
	})
}

func (w *world) pick(nodes []string, weights map[string]int) (picked string) {
	sum := 0
	for _, node := range nodes {
		if sum += weights[node]; w.rng.IntN(sum) < weights[node] {
			picked = node
		}
	}
	return picked
}

// weights returns the nodes among which the path of an attempt chooses.
func (w *world) weights(a *judge.Attempt) map[string]int {
	weights, name := map[string]int{}, a.Service
	if a.Store != "" && len(w.story.Stores()) > 1 {
		name += "-" + a.Store // each store has a pool with its name
	}
	switch a.Path {
	case judge.DNS:
		nodes := w.paths.zone.resolve(strings.TrimSuffix(name+"."+a.Region, "."))
		for _, node := range nodes {
			weights[node] = 1
		}
		a.NoName = len(nodes) == 0
	case judge.HAProxy, judge.Nginx:
		servers := w.paths.files[a.Path].servers[w.balancerPorts()[name]]
		for _, s := range servers {
			weights[s.node] = w.weightInFile(s, a.Service)
		}
		a.NoName = len(servers) == 0
	default:
		for _, h := range w.hosts {
			if h.joined && (a.Store == "" || h.Store == a.Store) {
				weights[h.ID] = w.weightOf(h, a.Client)
			}
		}
	}
	maps.DeleteFunc(weights, func(_ string, weight int) bool { return weight == 0 })
	return weights
}

// weightOf returns the weight of a host on a path for which the operator has listed the hosts of each store.
func (w *world) weightOf(h *host, c judge.Client) int {
	switch last := w.paths.answers[judge.Start{Node: h.ID, Service: c.Service}]; {
	case c.Path == judge.Agent && time.Since(last.at) <= answerLasts:
		return last.weight
	case c.Path == judge.Gate && w.inPool(h, c.Service) && h.daemon(c.Service).accepts():
		return 1
	case c.Path == judge.List && slices.ContainsFunc(w.paths.endpoints[h.ID], func(e *v1.Endpoint) bool {
		return e.GetService() == c.Service && e.GetGetsClients()
	}):
		return 1
	}
	return 0
}

// inPool reports whether an operator would list a host in a balancer: it acts, or a pool has taken it.
func (w *world) inPool(h *host, service string) bool {
	return !h.observes || node.Assignment(w.state().Node(h.ID), service).GetPool() != ""
}

// weightInFile returns the weight of a server. HAProxy ignores an agent that does not answer.
func (w *world) weightInFile(s listed, service string) int {
	if !w.host(s.node).daemon(service).accepts() {
		return 0
	}
	if last, asked := w.paths.answers[judge.Start{Node: s.node, Service: service}]; s.asksAgent && asked {
		return last.weight
	}
	return s.weight
}

// accepts reports whether a daemon passes a balancer's own check, which speaks the protocol.
func (d *mailDaemon) accepts() bool { return d.greets() && !time.Now().Before(d.refusedUntil) }

// showFailures adds a line to the timeline when other clients fail than before.
func (w *world) showFailures(look *judge.Observation) {
	failing := map[judge.Client][]string{}
	var groups []judge.Client
	for _, a := range look.Attempts {
		group := judge.Client{Service: a.Service, Store: a.Store}
		if !slices.Contains(groups, group) {
			groups = append(groups, group)
		}
		if path := string(a.Path); look.Failing(a) > 0 && !slices.Contains(failing[group], path) {
			failing[group] = append(failing[group], path)
		}
	}
	for _, group := range groups {
		text := ""
		if len(failing[group]) > 0 {
			text = "some fail via " + strings.Join(failing[group], ", ")
		}
		if text != w.paths.shown[group] {
			w.log.say("clients", "%s: %s", strings.TrimSuffix(group.Service+" of store "+group.Store, " of store "), cmp.Or(text, "none fail"))
		}
		w.paths.shown[group] = text
	}
}
