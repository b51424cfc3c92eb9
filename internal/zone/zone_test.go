package zone_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	miekg "github.com/miekg/dns"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/zone"
	"roster/proto/naming"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

type change func(*v1.Node)

func down(n *v1.Node)     { n.State = v1.NodeState_NODE_STATE_DOWN }
func draining(n *v1.Node) { n.Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING }
func starting(n *v1.Node) { n.Reports[0].State = v1.ServiceState_SERVICE_STATE_STARTING }
func sick(n *v1.Node) {
	n.Reports[0].CheckFailed, n.Assignments[0].UnreadyTime = true, timestamppb.Now()
}
func spare(n *v1.Node) { n.Assignments, n.Reports = nil, nil }
func proxied(n *v1.Node) {
	n.Claims.Services[0].Endpoints[0].ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V2
}

func stored(pool, store string) change {
	return func(n *v1.Node) { n.Assignments[0].Pool, n.Claims.Services[0].Storage = pool, store }
}

// serving replaces the node's service. Endpoints get the node's host.
func serving(service string, endpoints ...*v1.Endpoint) change {
	return func(n *v1.Node) {
		for _, e := range endpoints {
			e.Host = n.GetId()
		}
		n.Assignments[0].Service, n.Reports[0].Service = service, service
		n.Claims.Services[0].Name, n.Claims.Services[0].Endpoints = service, endpoints
	}
}

// node returns a node on which imap is ready. Its id is its host.
func node(host, region string, changes ...change) *v1.Node {
	n := &v1.Node{
		Id: host, Region: region, State: v1.NodeState_NODE_STATE_UP, Capacity: 100,
		Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{{Host: host, Port: 143}}}}},
		Assignments: []*v1.Assignment{{Service: "imap", Pool: "one", Wanted: v1.Wanted_WANTED_SERVING}},
		Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
	}
	for _, c := range changes {
		c(n)
	}
	return n
}

// cluster returns a cluster with the zone z.test. keys are further keys of `dns`.
func cluster(t testing.TB, keys string, nodes ...*v1.Node) *whatif.Cluster {
	t.Helper()
	parsed, err := topology.Parse("t.yaml", []byte("name: t\npools: [{name: one, services: [imap], count: 1}, {name: two, services: [imap], count: 1}]\n"+
		"dns: {zone: Z.test., name_servers: [ns.test]"+keys+"}\n"))
	if err != nil {
		t.Fatal(err)
	}
	return &whatif.Cluster{Nodes: nodes, Topology: topology.Effective(parsed)}
}

func answer(c *whatif.Cluster, members ...string) *v1.Traffic {
	a := c.Traffic(nil).Answer()
	a.Members, a.DnsSerial = members, 1
	return a
}

func codes(all []*v1.Reason) string {
	var words []string
	for _, r := range all {
		words = append(words, strings.TrimSpace(r.GetCode()+" "+r.GetArgs()["why"]))
	}
	return strings.Join(words, ", ")
}

func TestWhereNamesLead(t *testing.T) {
	const a, b, c, lb = "10.0.0.1", "10.0.0.2", "10.0.0.3", "192.0.2.1"
	type names = map[string][]string
	for name, test := range map[string]struct {
		nodes            []*v1.Node
		keys             string
		safeMode         bool
		want             names
		faults, warnings string
	}{
		"ready nodes":          {nodes: []*v1.Node{node(a, "eu"), node("2001:db8::1", "us"), node("::ffff:"+b, "")}, want: names{"imap": {a, b, "2001:db8::1"}, "imap.eu": {a}, "imap.us": {"2001:db8::1"}}},
		"no others":            {nodes: []*v1.Node{node(a, ""), node(b, "", draining), node(c, "", starting), node("10.0.0.4", "", down), node("10.0.0.5", "", spare)}, want: names{"imap": {a}}},
		"a sick node":          {nodes: []*v1.Node{node(a, ""), node(b, "", sick)}, want: names{"imap": {a}}},
		"most are sick":        {nodes: []*v1.Node{node(a, ""), node(b, "", sick), node(c, "", sick)}, want: names{"imap": {a, b, c}}},
		"a lost region":        {nodes: []*v1.Node{node(a, "eu", down), node(b, "us")}, want: names{"imap": {b}, "imap.eu": {b}, "imap.us": {b}}},
		"a region without it":  {nodes: []*v1.Node{node(a, "eu", spare), node(b, "us")}, want: names{"imap": {b}, "imap.eu": {b}, "imap.us": {b}}},
		"none is ready":        {nodes: []*v1.Node{node(a, "eu", down), node(b, "", starting), node(c, "", spare)}, want: names{"imap": {a}, "imap.eu": {a}}},
		"all are gone":         {nodes: []*v1.Node{node(b, "", starting), node(c, "", spare)}, want: names{"imap": {b}}},
		"none is assigned":     {nodes: []*v1.Node{node(a, "", spare)}, want: names{"imap": {a}}},
		"safe mode":            {nodes: []*v1.Node{node(a, "", down), node(b, ""), node(c, "", down, draining)}, safeMode: true, want: names{"imap": {a, b}}},
		"a balancer":           {nodes: []*v1.Node{node(a, "eu", proxied), node(b, "eu"), node(c, "us")}, keys: ", balancers: {eu: " + lb + "}", want: names{"imap": {c, lb}, "imap.eu": {lb}, "imap.us": {c}}},
		"an idle balancer":     {nodes: []*v1.Node{node(a, "eu", down), node(c, "us")}, keys: ", balancers: {eu: " + lb + "}", want: names{"imap": {c}, "imap.eu": {c}, "imap.us": {c}}},
		"PROXY as last resort": {nodes: []*v1.Node{node(a, "", proxied), node(b, "", down)}, want: names{"imap": {b}}, warnings: "DNS_LEAVES_OUT proxy"},
		"only PROXY":           {nodes: []*v1.Node{node(a, "eu", proxied)}, want: names{}, faults: "DNS_NO_ADDRESS proxy"},
		"only names":           {nodes: []*v1.Node{node("mail.example.org", "")}, want: names{}, faults: "DNS_NO_ADDRESS name"},
		"useless addresses":    {nodes: []*v1.Node{node(a, ""), node("127.0.0.1", ""), node("0.0.0.0", ""), node("fe80::1%eth0", "")}, want: names{"imap": {a}}, warnings: "DNS_LEAVES_OUT unreachable"},
		"a cluster for tests":  {nodes: []*v1.Node{node("127.0.0.1", "")}, want: names{"imap": {"127.0.0.1"}}, warnings: reasons.DNSLoopback},
		"no endpoints":         {nodes: []*v1.Node{node(a, ""), node(b, "", serving("smtp-outbound"))}, want: names{"imap": {a}}},
		"chosen services":      {nodes: []*v1.Node{node(a, ""), node(b, "", serving("lmtp", &v1.Endpoint{}))}, keys: ", services: [imap]", want: names{"imap": {a}}},
		"an odd region":        {nodes: []*v1.Node{node(a, "EU West.1")}, want: names{"imap": {a}, "imap.eu-west-1": {a}}},
		"two stores": {
			nodes: []*v1.Node{node(a, "eu", stored("one", "nfs"), down), node(b, "eu", stored("two", "sql"))},
			want:  names{"imap": {a}, "imap.eu": {a}, "imap-one": {a}, "imap-one.eu": {a}, "imap-two": {b}, "imap-two.eu": {b}},
		},
		"one node with another store": {
			nodes: []*v1.Node{node(a, "", stored("one", "typo")), node(b, "", stored("one", "nfs")), node(c, "", stored("one", "nfs"))},
			want:  names{"imap": {b, c}, "imap-nfs": {b, c}, "imap-typo": {a}},
		},
		"a second node with local mailboxes": {
			nodes: []*v1.Node{node(a, "", stored("one", "local"), func(n *v1.Node) { n.RegisterTime = timestamppb.Now() }), node(b, "", stored("one", "local"))},
			want:  names{"imap": {b}, "imap-10-0-0-1": {a}, "imap-10-0-0-2": {b}},
		},
		"one name for two": {
			nodes: []*v1.Node{node(a, "", stored("one", "nfs")), node(b, "", stored("two", "sql")), node(c, "", serving("imap-two", &v1.Endpoint{}))},
			want:  names{"imap": {a}, "imap-one": {a}, "imap-two": {b}}, faults: reasons.DNSNameTaken,
		},
	} {
		t.Run(name, func(t *testing.T) {
			in := cluster(t, test.keys, test.nodes...)
			if test.safeMode {
				in.Restraints.SafeMode = &v1.SafeMode{}
			}
			have := names{}
			for name, addresses := range zone.Build(answer(in)).Addresses {
				have[strings.TrimSuffix(name, ".z.test.")] = strings.Fields(strings.Trim(fmt.Sprint(addresses), "[]"))
			}
			if diff := cmp.Diff(test.want, have); diff != "" {
				t.Errorf("-want +have\n%s", diff)
			}
			if faults, warnings := zone.Check(answer(in)); codes(faults) != test.faults || codes(warnings) != test.warnings {
				t.Errorf("faults %v, warnings %v", reasons.Texts(faults), reasons.Texts(warnings))
			}
		})
	}
}

func TestARegionOfTheTopologyKeepsItsNamesWithoutNodes(t *testing.T) {
	in := cluster(t, "", node("10.0.0.1", "us"))
	in.Topology.Pools[1].Where = map[string]*v1.LabelValues{"region": {Values: []string{"eu"}}}
	if have := fmt.Sprint(zone.Build(answer(in)).Addresses["imap.eu.z.test."]); have != "[10.0.0.1]" {
		t.Error(have)
	}
}

func TestAPlanSaysWhichOfSeveralStoresKeepsTheName(t *testing.T) {
	old := node("10.0.0.1", "", stored("two", "nfs"))
	one, two := cluster(t, "", old), cluster(t, "", old, node("10.0.0.2", "", stored("one", "sql")))
	for _, c := range []struct {
		before, after *whatif.Cluster
		warns         bool
	}{{one, one, false}, {one, two, true}, {two, two, false}, {two, one, true}} {
		if _, warnings := zone.CheckPlanned(answer(c.before), answer(c.after)); strings.Contains(codes(warnings), reasons.DNSOneStore) != c.warns {
			t.Errorf("from %d to %d stores: %v", len(c.before.Nodes), len(c.after.Nodes), reasons.Texts(warnings))
		}
	}
}

func TestANameEndsIfItLeadsToAnotherStore(t *testing.T) {
	old, added := node("10.0.0.1", "", stored("two", "nfs")), node("10.0.0.2", "", stored("one", "sql"))
	one, two := answer(cluster(t, "", old)), answer(cluster(t, "", old, added))
	if ended := zone.EndedNames(one, two, []string{"imap"}); !slices.Contains(ended, "imap.z.test") {
		t.Errorf("the first pool gets another store, and these end: %v", ended)
	}
	if ended := zone.EndedNames(two, two, []string{"imap"}); len(ended) > 0 {
		t.Errorf("nothing changes, and these end: %v", ended)
	}
}

func TestALargeNameHasAddressesOfEveryRegion(t *testing.T) {
	in := cluster(t, "")
	for i := range 5000 {
		in.Nodes = append(in.Nodes, node(fmt.Sprintf("10.%d.%d.%d", i/1000, i%1000/200, 1+i%200), fmt.Sprint("r", i/1000)))
	}
	z, regions := zone.Build(answer(in)), map[byte]int{}
	for _, ip := range z.Addresses["imap.z.test."] {
		regions[ip.As4()[1]]++
	}
	for region := range byte(5) {
		own := z.Addresses[fmt.Sprintf("imap.r%d.z.test.", region)]
		if regions[region] < 10 || len(own) != zone.MostAddresses || slices.ContainsFunc(own, func(ip netip.Addr) bool { return ip.As4()[1] != region }) {
			t.Errorf("region %d has %d addresses in the common name, and its own has %v", region, regions[region], own)
		}
	}
}

func TestTheMembersAreTheDefaultNameServers(t *testing.T) {
	in := cluster(t, "")
	in.Topology.Dns.NameServers = nil
	z := zone.Build(answer(in, "10.0.0.2:7401", "M1.example.org:7401", "10.0.0.1:7401", "m.z.test:7401"))
	if have := fmt.Sprint(z.NameServers, z.Addresses); have != "[m1.example.org. roster-members.z.test.] map[roster-members.z.test.:[10.0.0.1 10.0.0.2]]" {
		t.Error(have)
	}
}

func TestALargeNameKeepsItsAddressesWhenANodeLeaves(t *testing.T) {
	in := cluster(t, "")
	for i := range 300 {
		in.Nodes = append(in.Nodes, node(fmt.Sprintf("10.0.%d.%d", i/200, 1+i%200), ""))
	}
	before := zone.Build(answer(in)).Addresses["imap.z.test."]
	down(in.Nodes[slices.IndexFunc(in.Nodes, func(n *v1.Node) bool { return n.GetId() == before[0].String() })])
	after := zone.Build(answer(in)).Addresses["imap.z.test."]
	gone := slices.DeleteFunc(slices.Clone(before), func(ip netip.Addr) bool { return slices.Contains(after, ip) })
	if _, warnings := zone.Check(answer(in)); len(after) != zone.MostAddresses || !slices.Equal(gone, before[:1]) || codes(warnings) != reasons.DNSTooMany {
		t.Errorf("%d addresses, gone are %v, warnings %v", len(after), gone, warnings)
	}
}

// parse returns the records of a master file, as text.
func parse(t *testing.T, text []byte) (records []string) {
	t.Helper()
	parser := miekg.NewZoneParser(strings.NewReader(string(text)), "", "")
	for r, ok := parser.Next(); ok; r, ok = parser.Next() {
		records = append(records, strings.Join(strings.Fields(r.String()), " "))
	}
	if parser.Err() != nil {
		t.Fatalf("%v\n%s", parser.Err(), text)
	}
	return records
}

func TestTheRecordsOfAMailDomain(t *testing.T) {
	const implicit = v1.Tls_TLS_IMPLICIT
	in := cluster(t, ", balancers: {eu: 192.0.2.1}",
		node("10.0.0.1", "", serving("imap", &v1.Endpoint{Port: 1143}, &v1.Endpoint{Port: 993, Tls: implicit}, &v1.Endpoint{Port: 143, ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V1})),
		node("10.0.0.2", "", serving("smtp-inbound", &v1.Endpoint{Port: 25}, &v1.Endpoint{Port: 465, Tls: implicit})),
		node("10.0.0.3", "", serving("jmap", &v1.Endpoint{Port: 8443, Tls: implicit})),
		node("10.0.0.4", "eu", serving("webdav", &v1.Endpoint{Port: 8081, Path: "/dav/"}), proxied),
		node("10.0.0.5", "", serving("pop3", &v1.Endpoint{Port: 110}), stored("one", "nfs")),
		node("10.0.0.6", "", serving("pop3", &v1.Endpoint{Port: 110}), stored("two", "sql")))
	want := []string{
		"_imaps._tcp.example.org. 3600 IN SRV 0 1 993 imap.z.test.",
		"_imap._tcp.example.org. 3600 IN SRV 10 1 1143 imap.z.test.",
		"_jmap._tcp.example.org. 3600 IN SRV 0 1 8443 jmap.z.test.",
		"example.org. 3600 IN MX 10 smtp-inbound.z.test.",
		"_submissions._tcp.example.org. 3600 IN SRV 0 1 465 smtp-inbound.z.test.",
		"_caldavs._tcp.example.org. 3600 IN SRV 0 1 443 webdav.z.test.",
		`_caldavs._tcp.example.org. 3600 IN TXT "path=/dav/"`,
		"_carddavs._tcp.example.org. 3600 IN SRV 0 1 443 webdav.z.test.",
		`_carddavs._tcp.example.org. 3600 IN TXT "path=/dav/"`,
	}
	if diff := cmp.Diff(want, parse(t, zone.Records(answer(in), "Example.org"))); diff != "" {
		t.Errorf("-want +have\n%s", diff)
	}
}

func TestApacheGetsNoRecordsForCalendars(t *testing.T) {
	for _, test := range []struct {
		daemon, software string
		records          int
	}{{"web", "apache", 0}, {"apache", "", 0}, {"web", "radicale", 4}} {
		n := node("10.0.0.1", "", serving("webdav", &v1.Endpoint{Port: 443, Tls: v1.Tls_TLS_IMPLICIT}))
		n.Claims.Services[0].Daemon, n.Daemons = test.daemon, []*v1.DaemonReport{{Name: test.daemon, Software: test.software}}
		if have := parse(t, zone.Records(answer(cluster(t, "", n)), "example.org")); len(have) != test.records {
			t.Errorf("%v: %q", test, have)
		}
	}
}

// Text from nodes adds no record to a file, and makes no invalid name.
func FuzzTextFromNodesStaysText(f *testing.F) {
	f.Add("eu", "nfs", "/dav", "10.0.0.9")
	f.Add("a\n@ IN A 10.6.6.6", "x.y;(", "\"\n@ IN MX 1 evil.\\", "$INCLUDE none")
	f.Add("東京", strings.Repeat("s", 80), strings.Repeat("\"", 250), "::1%\n")
	base := cluster(f, "")
	f.Fuzz(func(t *testing.T, region, store, path, host string) {
		in := base
		in.Nodes = []*v1.Node{
			node("10.0.0.1", region, serving("webdav", &v1.Endpoint{Port: 443, Path: path})),
			node("10.0.0.2", "", stored("one", store)), node(host, region, stored("one", store+"2")),
		}
		z, want := zone.Build(answer(in, host+":1")), 1
		for name, addresses := range z.Addresses {
			if fault, _ := naming.Domain(name); fault != "" || !z.Has(name) || len(addresses) == 0 {
				t.Errorf("%q has %v: %s", name, addresses, fault)
			}
			want += len(addresses)
		}
		if have := parse(t, z.Text()); len(have) != want+len(z.NameServers) {
			t.Errorf("zone: %q", have)
		}
		if have := slices.DeleteFunc(parse(t, zone.Records(answer(in), "example.org")), func(r string) bool { return strings.HasPrefix(r, "_imap.") }); len(have) != 4 {
			t.Errorf("records: %q", have)
		}
	})
}
