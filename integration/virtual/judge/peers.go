package judge

// works reports whether a node works for a client.
func (o *Observation) works(c Client, node string) bool {
	h := o.Hosts[node]
	return h.Services[c.Service].State == Works && h.serves(c)
}

// serves reports whether a host has the mailboxes of a client.
func (h Host) serves(c Client) bool { return c.Store == "" || h.Store == c.Store }

// Works reports whether the client got a node that works.
func (o *Observation) Works(a Attempt) bool { return o.works(a.Client, a.Picked) }

// Failing returns the share of such clients that fail, if all targets had the same weight.
func (o *Observation) Failing(a Attempt) float64 {
	good := 0
	for _, node := range a.Targets {
		if o.works(a.Client, node) {
			good++
		}
	}
	return 1 - float64(good)/float64(max(1, len(a.Targets)))
}

// offers reports whether a node works for a client, and is told to serve.
func (o *Observation) offers(c Client, node string) bool {
	h := o.Hosts[node]
	return o.works(c, node) && h.Services[c.Service].Wants == Serving && h.placed(c.Service)
}

// ready reports whether a node works for a client, and the cluster must know that.
func (o *Observation) ready(c Client, node string) bool {
	h := o.Hosts[node]
	i := h.Services[c.Service]
	return o.offers(c, node) && h.Heard && !i.Told && !i.WrongCheck
}

// peers returns the nodes with a client's store that serve or drain its service.
func (o *Observation) peers(c Client) (nodes []string) {
	for _, node := range sortedKeys(o.Hosts) {
		if h := o.Hosts[node]; h.serves(c) && h.Services[c.Service].Wants != Nothing {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// peerCount counts the nodes that should serve a client, without the starts that never worked.
type peerCount struct{ all, working, ready int }

func (o *Observation) count(c Client) (count peerCount) {
	for node, h := range o.Hosts {
		i := h.Services[c.Service]
		if h.serves(c) && h.placed(c.Service) && i.Wants == Serving && i.State != NeverWorked {
			count.all++
		}
		if o.offers(c, node) {
			count.working++
		}
		if o.ready(c, node) {
			count.ready++
		}
	}
	return count
}

// readyIn counts the ready nodes of a part.
func (o *Observation) readyIn(p Part) (nodes int) {
	for node, h := range o.Hosts {
		if p.has(h) && o.ready(Client{Service: p.Service}, node) {
			nodes++
		}
	}
	return nodes
}

func (o *Observation) attempt(c Client) (_ Attempt, tried bool) {
	for _, a := range o.Attempts {
		if a.Client == c {
			return a, true
		}
	}
	return Attempt{Client: c}, false
}

// working returns how many nodes of a pool work.
func (o *Observation) working(p Pool) int { return len(o.workers(p)) }

func (o *Observation) workers(p Pool) (nodes []string) {
	for node, h := range o.Hosts {
		if i := h.Services[p.Services[0]]; i.State == Works && i.Pool == p.Name {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
