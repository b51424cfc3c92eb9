package platform

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
)

// Services returns the services of each mail host that have clients.
func Services() []string { return []string{"imap", "smtp-inbound", "submission"} }

// Agent is the agent of a host.
type Agent struct {
	// Program is this build of roster. A test may name a release before Adopt or Start.
	Program string

	host *Host
}

// Start starts the agent, which must not be running.
func (a *Agent) Start() {
	a.host.Platform.T.Helper()
	a.host.Sh(`setsid "$ROSTER" agent >>/var/log/agent.log 2>&1 & echo $! >/run/agent.pid`)
}

// Stop ends the agent, and waits for its end.
func (a *Agent) Stop() {
	a.host.Platform.T.Helper()
	a.host.stop("/run/agent.pid")
}

// Upgrade replaces the running agent by this build.
func (a *Agent) Upgrade() {
	a.host.Platform.T.Helper()
	a.Stop()
	a.Program = a.host.Platform.current
	a.Start()
}

// UpgradeMember replaces the member and the command line by this build. The member gets some further flags.
func (p *Platform) UpgradeMember(flags ...string) {
	p.T.Helper()
	p.useProgram(p.current)
	p.Members[0].Replace(p.current, flags...)
}

// useProgram chooses the program of later commands. The test has its own process, so no other one notices.
func (p *Platform) useProgram(path string) { p.Must(os.Setenv("ROSTER_BINARY", path)) }

// Names returns the names of the mail hosts.
func (p *Platform) Names() []string {
	var names []string
	for _, h := range p.Hosts {
		names = append(names, h.Name)
	}
	return names
}

// Adopt joins the mail hosts as the manual says, and starts their agents, which then observe.
// The only edit of the discovered config is `user_proxy`, which a shared store needs without `users`.
func (p *Platform) Adopt() {
	p.T.Helper()
	p.AdoptWith(`sed -i -E 's/^( *)- preset: dovecot.*/&\n\1  user_proxy: true/' /etc/roster/agent.yaml`)
}

// AdoptWith is like Adopt, with another edit. That command runs on each host between
// `agent join` and the start of its agent.
func (p *Platform) AdoptWith(edit string) {
	p.T.Helper()
	token := p.Token("agent", "--uses", strconv.Itoa(len(p.Hosts)))
	join := `"$ROSTER" agent join ` + token + ` --node "$NAME" --storage nfs-1`
	if !p.options.NoBalancer {
		join += ` --balancer "$BALANCER"`
	}
	if p.options.Header {
		join += " --yes"
	}
	for _, h := range p.Hosts {
		h.Sh(join)
		h.Sh(edit)
		h.Agent.Start()
	}
	p.Until(Bound, "all nodes have registered", func(s *cluster.Status) error {
		if len(s.Nodes) < len(p.Hosts) {
			return fmt.Errorf("%d have", len(s.Nodes))
		}
		return nil
	})
}

// Serve is like Activate, and waits until status is OK.
func (p *Platform) Serve() {
	p.T.Helper()
	p.Activate()
	cluster.Until(p.T, Bound, "status is OK", p.StatusOK)
}

// Activate gives all services to all nodes, and activates them.
func (p *Platform) Activate() {
	p.T.Helper()
	file := p.File("platform.yaml", "name: platform\npools: [{name: mail, all: true, services: [smtp-outbound, "+strings.Join(Services(), ", ")+"]}]\n")
	p.Order(Bound, "topology", "apply", "--yes", "-f", file)
	p.Order(Bound, append([]string{"node", "activate"}, p.Names()...)...)
	p.Settled(Bound, "platform")
}

// Balance starts HAProxy with the rendered config, and waits until it uses all nodes. The flags are
// further ones for the renderer. Unless Options.Header is set, the renderer accepts that the daemons see one address.
func (p *Platform) Balance(flags ...string) {
	p.T.Helper()
	if !p.options.Header {
		flags = append([]string{haproxy.NoHeader}, flags...)
	}
	p.Balancer = haproxy.Follow(p.T, p.Background, haproxy.AsRendered, append([]string{"--bind", netns.Hub, "--name", "lb"}, flags...)...)
	for _, service := range Services() {
		p.Balancer.Await(service, p.Names()...)
	}
}

// StatusOK returns what status says, unless it is OK. The test fails if there is no status.
func (p *Platform) StatusOK() error {
	p.T.Helper()
	status, err := p.Status()
	p.Must(err)
	if status.State != "ok" {
		return fmt.Errorf("%s: %s", status.State, status.Sentences)
	}
	return nil
}

// Closed returns, for each node that has any, the services that get no clients.
func (p *Platform) Closed() map[string][]string {
	p.T.Helper()
	var list struct {
		Endpoints []struct {
			Node, Service string
			GetsClients   bool `json:"gets_clients"`
		}
	}
	p.Must(p.JSON(&list, "endpoint", "list"))
	open := map[string][]string{}
	for _, e := range list.Endpoints {
		if e.GetsClients {
			open[e.Node] = append(open[e.Node], e.Service)
		}
	}
	closed := map[string][]string{}
	for _, node := range p.Names() {
		for _, service := range Services() {
			if !slices.Contains(open[node], service) {
				closed[node] = append(closed[node], service)
			}
		}
	}
	return closed
}
