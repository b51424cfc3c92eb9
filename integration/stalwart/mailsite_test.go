package stalwart

import (
	"bytes"
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/topology"
	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/site"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const (
	// bound is the longest time to wait for anything, even on a busy machine.
	bound = 3 * time.Minute
	// drainTimeout is how long sessions may continue after their service began to
	// drain. In the last tenth of this time, the agent ends the remaining ones.
	drainTimeout = 10 * time.Second
	// drainDelay gives HAProxy enough time to notice a drain. It asks each agent
	// twice a second.
	drainDelay = 2 * time.Second
)

// ports has the port of each service, on the nodes and on HAProxy. smtp-outbound has
// none.
var ports = map[string]int{"smtp-inbound": 25, "imap": 143, "jmap": 8080, "webdav": 8081}

var paths = map[string]string{"jmap": "/jmap/session", "webdav": "/dav/cal"}

// mailSite is a cluster with HAProxy in front of it. Each node runs one Stalwart.
type mailSite struct {
	*site.Site
	t       *testing.T
	servers *mailServers
	like    []*v1.Node // the nodes for which presets are written
	proxy   *haproxy.Proxy
	retries haproxy.Retries
	preset  topology.PresetOptions
	// adjust changes each topology before it is applied. It may be nil.
	adjust func(*v1.Topology)
}

// scenario describes the start of a test.
type scenario struct {
	nodes int
	mode  v1.ChangeMode
	model string
	// as is the version of Stalwart that the test needs. Empty: any, and the fake is the newest.
	as string
	// upgradesStalwart runs a copy of the program, which the test may replace.
	upgradesStalwart bool
	// users are the users who wait for mail in IDLE.
	users []string
	// proxied makes Stalwart expect the PROXY header from HAProxy.
	proxied bool
	// noRetries makes a client fail if HAProxy's first choice refuses it.
	noRetries bool
	// drivers has a driver for each node, if Roster does not own every Stalwart.
	drivers []string
	// preset adds services to each model. With submission, the nodes have that too.
	preset topology.PresetOptions
	// pop3 adds POP3 wherever a model has IMAP.
	pop3 bool
	// defaultLimits leaves the rate limits and the spam filter on.
	defaultLimits bool
	// relays sends all mail for other servers to the remote one.
	relays bool
	// tasks gives the nodes indexing and housekeeping.
	tasks bool
	// purgeEvery makes the fake run housekeeping that often. Do not set it if a stop follows a crash:
	// a task that the crash cuts stays due for an hour, and each stop waits two minutes for it.
	purgeEvery time.Duration
	// settings changes the new database. It may be nil.
	settings func(program.Settings) error
	// release is the version of Roster, if that is not this build.
	release string
	// node changes the config of each node. It may be nil.
	node func(*cluster.Node)
}

// start returns nil in the test's own process, which runs the test again in its own
// network. There, start returns once clients can use the model.
func (o scenario) start(t *testing.T) (*mailSite, *cluster.Status) {
	t.Helper()
	network, inside := netns.Enter(t)
	if !inside {
		return nil, nil
	}
	if o.preset.Submission {
		ports["submission"] = 587 // this process runs no other test
	}
	if o.pop3 {
		ports["pop3"] = 110
	}
	if o.release != "" {
		useRelease(t, o.release)
	}
	s := newMailSite(t, network, o)
	s.begin(o.model)
	status := s.settle(o.model)
	if err := s.servers.addUsers(append(o.users, ann, ben, cem, dora)...); err != nil {
		t.Fatal(err)
	}
	return s, status
}

// newMailSite starts everything except the mail servers, which start when a topology is
// applied.
func newMailSite(t *testing.T, network *netns.Network, o scenario) *mailSite {
	t.Helper()
	like, err := topology.ParseNodes("nodes.yaml", topology.ExampleNodes())
	if err != nil {
		t.Fatal(err)
	}
	s := &mailSite{Site: site.On(t, network, cluster.Options{}), t: t, like: like[:o.nodes], retries: haproxy.Retries(!o.noRetries), preset: o.preset}
	s.servers = newMailServers(t, s.Dir, o)
	s.servers.purgeEvery = o.purgeEvery
	if o.pop3 {
		s.adjust = addPOP3
	}
	header := map[bool]v1.ProxyProtocol{true: v1.ProxyProtocol_PROXY_PROTOCOL_V2}[o.proxied]
	var all []cluster.Node
	for i, l := range s.like {
		node := s.AddHost(l.GetId())
		services := []*filev1.ServiceConfig{{Name: "smtp-outbound"}}
		if o.tasks {
			services = append(services, &filev1.ServiceConfig{Name: "housekeeping"}, &filev1.ServiceConfig{Name: "indexing"})
		}
		for _, name := range slices.Sorted(maps.Keys(ports)) {
			port := ports[name]
			services = append(services, &filev1.ServiceConfig{Name: name, Endpoints: []*filev1.EndpointConfig{
				{Host: node.Host, Port: uint32(port), Path: paths[name], ProxyProtocol: header},
			}})
		}
		node.Region, node.Zone = l.GetClaims().GetRegion(), l.GetClaims().GetZone()
		node.Balancer = &filev1.BalancerConfig{Listen: ":7410", Allow: []string{netns.Hub}}
		node.Daemons = []*filev1.DaemonConfig{{
			Driver: "stalwart", Storage: "postgresql", ChangeMode: o.mode, Services: services, Stalwart: s.servers.config(i + 1),
		}}
		// Most tests create their users with that login. A release has no such key, and needs addAdmin.
		node.Daemons[0].Stalwart.AllowRecoveryAdmin = o.release == ""
		all = append(all, node)
		if o.node != nil {
			o.node(&all[i])
		}
		if o.drivers != nil && o.drivers[i] != "stalwart" {
			s.startForeign(&all[i], o.drivers[i])
		}
	}
	s.Populate(all...)
	return s
}

// begin applies the topology of a model, as an operator does.
func (s *mailSite) begin(model string) {
	s.t.Helper()
	preset, err := s.preset.Preset(model, s.like)
	if err != nil {
		s.t.Fatal(err)
	}
	preset.Services = slices.Insert(preset.Services, 0, &v1.Service{Name: "imap", DrainTimeout: durationpb.New(drainTimeout)})
	preset.Policy = &v1.Policy{MaxMoving: &v1.Percent{Value: 50}, DrainDelay: durationpb.New(drainDelay)}
	if s.adjust != nil {
		s.adjust(preset)
	}
	file := s.File(model+".yaml", string(topology.Format(preset)))
	s.ApplyAccepting(file).OK(s.t)
}

// settle waits until the cluster has settled on a model, and HAProxy has noticed it.
func (s *mailSite) settle(model string) *cluster.Status {
	s.t.Helper()
	status := s.Settled(bound, model)
	if s.proxy == nil {
		render := func(name string, args ...string) *cluster.Process {
			return s.BackgroundOf(cmp.Or(thisBuild, cluster.Binary(s.t)), name, args...)
		}
		s.proxy = haproxy.Follow(s.t, render, s.retries, haproxy.NoHeader, "--allow-plain-passwords", "--bind", netns.Hub,
			"--port", backend("jmap")+"=8080,"+backend("webdav")+"=8081")
	}
	for service := range ports {
		s.proxy.Await(backend(service), status.Services[service].Nodes...)
	}
	return status
}

// backend returns HAProxy's name for a service.
func backend(service string) string {
	if paths[service] != "" && webScheme == "https://" {
		return service + "-tls"
	}
	return service
}

func isIndexer(environment []byte) bool {
	return bytes.Contains(environment, []byte("STALWART_HOSTNAME=indexer."))
}

// processes returns the process ids of the mail servers, by node. It leaves out the indexers, which come
// and go with their service.
func (s *mailSite) processes() map[string][]int {
	s.t.Helper()
	return s.processesWith(func(environment []byte) bool { return !isIndexer(environment) })
}

func (s *mailSite) processesWith(fits func(environment []byte) bool) map[string][]int {
	s.t.Helper()
	all := make(map[string][]int)
	for node, host := range s.Hosts {
		for _, id := range host.Processes() {
			// Before a start, the agent runs helpers with a random administrator.
			env, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(id), "environ"))
			if bytes.Contains(env, []byte("STALWART_RECOVERY_ADMIN=roster-")) || !fits(env) {
				continue
			}
			if program, err := os.Readlink(filepath.Join("/proc", strconv.Itoa(id), "exe")); err == nil && program == s.servers.Path && !netns.AsksVersion(id) {
				all[node] = append(all[node], id)
			}
		}
	}
	return all
}
