package announce

import (
	"slices"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAVerifierNamesTheAddressFromWhichItReachesAPublicName(t *testing.T) {
	routes := map[string]string{"10.0.0.11:25": "10.0.0.8", "mail.example.org:25": "10.0.0.7"}
	h := Host{Source: func(address string) string { return routes[address] }, Via: []string{"mail.example.org"}}
	server := &v1.BackendServer{Endpoints: []*v1.Endpoint{{Host: "10.0.0.11"}}}
	backends := &v1.GetBackendsResponse{Traffic: &v1.Traffic{Backends: []*v1.Backend{{Servers: []*v1.BackendServer{server}}}}}
	if got := h.sources(backends); !slices.Equal(got, []string{"10.0.0.7", "10.0.0.8"}) {
		t.Errorf("the sources are %q", got)
	}
}
