package cluster

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/daemons"
	"roster/integration/rig/loopback"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// Node describes one node.
type Node struct {
	ID, Region, Zone string
	// Host is the address on which its services answer. Empty: loopback.
	Host string
	// Observe makes its agent change nothing until the node is activated.
	Observe bool
	// NeverStop are the services that the agent's config never allows to stop.
	NeverStop []string
	// Balancer is the agent's port for load balancers. Nil: it has none.
	Balancer *filev1.BalancerConfig
	// Instance names an additional agent of this node, which has its own data folder.
	// Empty: the first agent.
	Instance string
	// Dir is the folder for its agent's data folder. Empty: the cluster's folder.
	Dir string
	// Within returns the command line that runs a command at the node's place. Nil: no
	// change.
	Within func(argv ...string) []string
	// Services are the services that it can run.
	Services []Service
	// Daemons are additional daemons that it can run.
	Daemons []*filev1.DaemonConfig
}

func (n Node) host() string {
	if n.Host == "" {
		return loopback.Host
	}
	return n.Host
}

// Service is one service of a node.
type Service struct {
	Name string
	Port int
	// Path is the HTTP path for jmap and webdav.
	Path string
	// Daemon is the real daemon that runs the service. Nil: the builtin driver runs it,
	// in one daemon with the other services of the node.
	Daemon *daemons.Instance
}

// Agent is the process of one agent.
type Agent struct {
	*Process
	Node Node
	// Data is its data folder, and Config is its config file.
	Data, Config string
}

// Builtin returns a node whose services the builtin driver runs.
func Builtin(t testing.TB, id, region, zone string, services ...string) Node {
	t.Helper()
	n := Node{ID: id, Region: region, Zone: zone}
	for i, port := range loopback.Ports(t, len(services)) {
		n.Services = append(n.Services, Service{Name: services[i], Port: port, Path: usualPath[services[i]]})
	}
	return n
}

var usualPath = map[string]string{"jmap": "/jmap", "webdav": "/dav"}

// Mailhost returns a node with a real Dovecot and a real Postfix, whose folders are in
// dir.
func Mailhost(t testing.TB, dir, id, region, zone string) Node {
	t.Helper()
	ports := loopback.Ports(t, 2)
	imap, err := daemons.Dovecot(filepath.Join(dir, id+"-imap"), id+"-imap", loopback.Host, ports[0])
	if err != nil {
		t.Fatal(err)
	}
	mx, err := daemons.Postfix(filepath.Join(dir, id+"-mx"), id+"-mx", loopback.Host, ports[1])
	if err != nil {
		t.Fatal(err)
	}
	// Cleanups run in reverse order, so this one runs after the agent's process has
	// ended.
	t.Cleanup(func() {
		for _, i := range []*daemons.Instance{imap, mx} {
			if t.Failed() {
				t.Logf("output of %s:\n%s", i.Name, lastOutput(filepath.Dir(dir), id, i.Service))
			}
			if err := i.Kill(); err != nil {
				t.Errorf("end %s: %v", i.Name, err)
			}
		}
	})
	return Node{ID: id, Region: region, Zone: zone, Services: []Service{
		{Name: imap.Service, Port: imap.Port, Daemon: imap}, {Name: mx.Service, Port: mx.Port, Daemon: mx},
	}}
}

// lastOutput returns the output of a service that the process driver has kept.
func lastOutput(dir, node, service string) string {
	found, err := filepath.Glob(filepath.Join(dir, "*", "data-"+node, "*", service, "*.log"))
	if err != nil || len(found) == 0 {
		return "none found"
	}
	text, err := os.ReadFile(found[0])
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-4<<10):])
}

// AddAgent writes an agent's config and starts nothing.
func (c *Cluster) AddAgent(node Node) *Agent {
	c.t.Helper()
	name := node.ID
	if node.Instance != "" {
		name += "-" + node.Instance
	}
	a := &Agent{Node: node, Data: filepath.Join(cmp.Or(node.Dir, c.Dir), "data-"+name)}
	a.Config = c.File(name+".yaml", string(strictyaml.Format(a.config(c))))
	if c.validity != 0 {
		Run(c.t, "agent", "join", c.Token("agent"), "--config", a.Config).OK(c.t)
	}
	argv := a.argv(c, a.Config)
	if node.Within != nil {
		argv = node.Within(argv...)
	}
	a.Process = newProcess(c.t, "agent-"+name, c.Dir, argv...)
	return a
}

// config returns the agent's config.
func (a *Agent) config(c *Cluster) *filev1.AgentConfig {
	config := &filev1.AgentConfig{
		Node: a.Node.ID, Dir: a.Data, Region: a.Node.Region, Zone: a.Node.Zone,
		ProbeInterval: probeInterval(), NeverStop: a.Node.NeverStop, Balancer: a.Node.Balancer,
	}
	if a.Node.Observe {
		config.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	}
	if c.validity == 0 { // otherwise, the agent gets them when it joins
		config.Members = c.addresses()
	}
	if c.external {
		files := c.Certs("agent", a.Node.ID)
		config.Tls = &filev1.CertificateFiles{Ca: files.CA, Cert: files.Cert, Key: files.Key}
	}
	builtin := &filev1.DaemonConfig{Driver: "builtin"}
	for _, s := range a.Node.Services {
		if s.Daemon != nil {
			real := s.Daemon.Config()
			real.Services[0].Endpoints[0].Path = s.Path
			config.Daemons = append(config.Daemons, real)
			continue
		}
		builtin.Services = append(builtin.Services, &filev1.ServiceConfig{Name: s.Name, Endpoints: []*filev1.EndpointConfig{
			{Host: a.Node.host(), Port: uint32(s.Port), Tls: v1.Tls_TLS_NONE, Path: s.Path},
		}})
	}
	if len(builtin.Services) > 0 {
		config.Daemons = append(config.Daemons, builtin)
	}
	config.Daemons = append(config.Daemons, a.Node.Daemons...)
	return config
}

// StartAgents starts one agent for each node and waits until all nodes are up.
func (c *Cluster) StartAgents(bound time.Duration, nodes ...Node) []*Agent {
	c.t.Helper()
	var agents []*Agent
	for _, n := range nodes {
		a := c.AddAgent(n)
		a.Start()
		agents = append(agents, a)
	}
	c.AwaitAgents(bound, agents...)
	return agents
}

// AwaitAgents waits until the nodes of the agents are up.
func (c *Cluster) AwaitAgents(bound time.Duration, agents ...*Agent) {
	c.t.Helper()
	c.Until(bound, "every agent is up", func(s *Status) error {
		for _, a := range agents {
			if state, ok := s.node(a.Node.ID); !ok || state != "up" {
				return fmt.Errorf("%s is %q", a.Node.ID, state)
			}
		}
		return nil
	})
}

// UseDefaultProbes makes the agents of a test probe as rarely as those of users do. The test must not be parallel.
func UseDefaultProbes(t *testing.T) { t.Setenv(defaultProbes, "1") }

const defaultProbes = "ROSTER_TEST_DEFAULT_PROBES"

func probeInterval() *durationpb.Duration {
	if os.Getenv(defaultProbes) != "" {
		return nil
	}
	return durationpb.New(time.Second)
}
