package announce

import (
	"slices"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestABalancerWaitsOnlyForNodesThatCanBecomeReady(t *testing.T) {
	both := &v1.AddressTrust{AdmittedBalancers: []string{"10.0.0.9", "fd00::9"}}
	server := func(node string, trust *v1.AddressTrust, change func(*v1.BackendServer)) *v1.BackendServer {
		s := &v1.BackendServer{
			Node: node, Software: "dovecot", AgentCapability: reportsAdmission, GetsClients: true, Trust: trust,
			Endpoints: []*v1.Endpoint{{Host: "10.0.0.11", Port: 143}},
		}
		if change != nil {
			change(s)
		}
		return s
	}
	withHeader := func(s *v1.BackendServer) { s.Endpoints[0].ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V2 }
	result := Result{Addresses: both.GetAdmittedBalancers(), Traffic: &v1.Traffic{Backends: []*v1.Backend{{Service: "imap", Servers: []*v1.BackendServer{
		server("ready", both, withHeader),
		server("one-address", &v1.AddressTrust{AdmittedBalancers: []string{"10.0.0.9"}}, withHeader),
		server("just-started", nil, nil),
		server("frozen", &v1.AddressTrust{AdmissionObstacle: "frozen"}, nil),
		server("old-agent", nil, func(s *v1.BackendServer) { s.AgentCapability-- }),
		server("silent", nil, func(s *v1.BackendServer) { s.Verdict = v1.Verdict_VERDICT_SILENT }),
		server("other-daemon", nil, func(s *v1.BackendServer) { s.Software = "cyrus" }),
	}}}}}
	want := []Unready{{Node: "one-address", LosesClients: true}, {Node: "just-started"}, {Node: "frozen", Obstacle: "frozen"}}
	if got := result.Unready(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
