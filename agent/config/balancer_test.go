package config

import (
	"testing"

	filev1 "roster/proto/roster/file/v1"
)

func TestABadPortForBalancersIsRefused(t *testing.T) {
	for _, c := range []struct {
		listen string
		allow  []string
		faults int
	}{
		{":7403", []string{"10.0.0.1", "fd00::/8"}, 0},
		{"10.0.0.11:7403", nil, 0},
		{"10.0.0.11", []string{"lb.example.org", "10.0.0.0/33"}, 3},
		{":0", []string{"10.0.0.0/8"}, 1},
	} {
		f := &checker{Balancer: &filev1.BalancerConfig{Listen: c.listen, Allow: c.allow}}
		if f.balancer(); len(f.Findings) != c.faults {
			t.Errorf("%+v: %v", c, f.Findings)
		}
	}
}
