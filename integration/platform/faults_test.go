package platform

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
)

const (
	// quietTime is how long a test shows that Roster does not react. Each check runs within it.
	quietTime = 40 * time.Second
	// workEvery is the pace of the clients of each host.
	workEvery = 3 * time.Second
)

// Each fault gets a new platform, since Roster distrusts a check that has failed a short time ago.
func TestRosterAgreesWithClientsOnEachFault(t *testing.T) {
	require.Slow(t)
	for _, r := range table {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			if p := start(t, r.options); p != nil {
				r.compare(t, p, p.Hosts[0])
			}
		})
	}
}

func TestRosterAgreesWithClientsOnThreeFaults(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := start(t, withLDAP)
	if p == nil {
		return
	}
	for i, name := range []string{"milter-is-dead", "queue-is-full", "ldap-refuses"} {
		r := table[slices.IndexFunc(table, func(r row) bool { return r.name == name })]
		r.compare(t, p, p.Hosts[i%len(p.Hosts)])
	}
}

// trial is a platform with one fault.
type trial struct {
	row
	t *testing.T
	p *fixture
	// broken are the hosts whose clients must fail.
	broken  []*platform.Host
	clients map[*platform.Host]*clients
	began   time.Time
}

// compare causes the fault, compares clients with Roster, and repairs it.
func (r row) compare(t *testing.T, p *fixture, first *platform.Host) {
	await.Within(t, platform.Bound, time.Second, r.name+": all works before the fault", p.allWorks)
	reader := p.NextUser()
	p.Must(p.Client().Save(reader))

	tr := trial{row: r, t: t, p: p, broken: r.breaks(p, first), clients: map[*platform.Host]*clients{}}
	var repairs []func()
	for _, h := range p.Hosts {
		if h == first || r.on == eachHost {
			repairs = append(repairs, r.fault(h))
		}
	}
	tr.began = time.Now()
	for _, h := range p.Hosts {
		tr.clients[h] = startClients(t, tr.clientOf(h))
	}
	tr.judge()
	if r.usersRead {
		tr.until("users can read", func() error { return p.ClientOf(first.Net.Address).Read(reader) })
	}

	for _, c := range tr.clients {
		c.stop()
	}
	for _, repair := range repairs {
		repair()
	}
	repaired := time.Now()
	await.Within(t, platform.Bound, time.Second, r.name+": all works after the repair", func() error {
		// Postfix avoids a destination for five minutes, also if an attempt from before the repair fails only now.
		for _, h := range tr.broken {
			h.Sh("postqueue -f")
		}
		return p.allWorks()
	})
	t.Logf("%s: all works %.0f s after the repair", r.name, time.Since(repaired).Seconds())
}

func (r row) breaks(p *fixture, first *platform.Host) []*platform.Host {
	switch {
	case r.want == harmless:
		return nil
	case r.on == oneHost:
		return []*platform.Host{first}
	}
	return p.Hosts
}

// clientOf runs the client of a host that Roster may close on that host. So it fails by the fault, not by the gate.
func (tr trial) clientOf(h *platform.Host) platform.Client {
	c := tr.p.ClientOf(h.Net.Address)
	if slices.Contains(tr.broken, h) && tr.want != unseen && !tr.onlyRemote {
		return c.From(h)
	}
	return c
}

func (tr trial) judge() {
	seen := tr.want == avoided || tr.want == reported
	if seen {
		tr.until("status is not OK", tr.statusNotOK)
	} else {
		tr.until("each check has run", func() error { return unless(time.Since(tr.began) > quietTime, "it is too early") })
	}
	for _, h := range tr.broken {
		tr.until("clients of "+h.Name+" fail", func() error { return unless(tr.clients[h].failure() != nil, "they work") })
		tr.t.Logf("%s: clients get %q", tr.name, tr.clients[h].failure())
	}
	if tr.want == avoided {
		tr.until("the balancer's clients work", tr.p.balancedClientsWork)
	}
	if tr.on != oneHost {
		tr.until("a shared fault closes no node", tr.p.noneClosed)
	}
	tr.t.Logf("%s: closed: %v; status: %v", tr.name, tr.p.Closed(), tr.p.StatusOK())
	if seen && tr.p.StatusOK() == nil {
		tr.t.Errorf("%s: status is OK again before the repair", tr.name)
	}
	if err := tr.p.StatusOK(); tr.want == harmless && err != nil {
		tr.t.Errorf("%s: clients work, but status is %v", tr.name, err)
	}
}

// until waits for a condition. Meanwhile, each host that is not broken must stay open, and serve its clients.
func (tr trial) until(what string, condition func() error) {
	tr.t.Helper()
	await.Within(tr.t, platform.Bound, time.Second, tr.name+": "+what, func() error {
		closed := tr.p.Closed()
		for h, c := range tr.clients {
			serves := c.failure() == nil && closed[h.Name] == nil
			if !serves && !slices.Contains(tr.broken, h) {
				tr.t.Fatalf("%s: %s has closed %v; its clients: %v; status: %v", tr.name, h.Name, closed[h.Name], c.failure(), tr.p.StatusOK())
			}
		}
		return condition()
	})
	tr.t.Logf("%s: after %.0f s, %s", tr.name, time.Since(tr.began).Seconds(), what)
}

func (tr trial) statusNotOK() error {
	return unless(tr.p.StatusOK() != nil, fmt.Sprint("it is OK; clients: ", tr.clients[tr.broken[0]].failure()))
}

func unless(holds bool, text string) error {
	if holds {
		return nil
	}
	return errors.New(text)
}

func (p *fixture) noneClosed() error {
	closed := p.Closed()
	return unless(len(closed) == 0, fmt.Sprint("closed: ", closed))
}

// balancedClientsWork waits until the balancer leaves out what Roster has closed, and then tries enough clients for all nodes.
func (p *fixture) balancedClientsWork() error {
	closed := p.Closed()
	if len(closed) == 0 {
		return errors.New("no node is closed")
	}
	for _, service := range platform.Services() {
		open := slices.DeleteFunc(p.Names(), func(node string) bool { return slices.Contains(closed[node], service) })
		if err := p.Balancer.Sends(service, open...); err != nil {
			return fmt.Errorf("the balancer of %s: %w", service, err)
		}
	}
	for range 2 * len(p.Hosts) {
		if err := p.Client().Work(); err != nil {
			return err
		}
	}
	return nil
}

func (p *fixture) allWorks() error {
	if err := p.noneClosed(); err != nil {
		return errors.Join(err, p.StatusOK())
	}
	for _, h := range p.Hosts {
		if err := p.ClientOf(h.Net.Address).Work(); err != nil {
			return fmt.Errorf("%s: %w", h.Name, err)
		}
	}
	return p.StatusOK()
}

// clients begins work at an even pace, however much of it hangs.
type clients struct {
	stop func()

	mu   sync.Mutex
	last error
}

func startClients(t *testing.T, client platform.Client) *clients {
	stopped := make(chan struct{})
	c := &clients{stop: sync.OnceFunc(func() { close(stopped) })}
	t.Cleanup(c.stop)
	go func() {
		for {
			go c.work(client) // it ends within the client's time limits
			select {
			case <-stopped:
				return
			case <-time.After(workEvery):
			}
		}
	}()
	return c
}

func (c *clients) work(client platform.Client) {
	if err := client.Work(); err != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.last = err
	}
}

// failure returns the last failure, or nil if there was none.
func (c *clients) failure() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}
