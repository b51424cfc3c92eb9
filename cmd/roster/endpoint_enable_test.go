package main

import (
	"slices"
	"testing"
)

func TestANewHAProxyThatEndsTLSUsesItToTheNodes(t *testing.T) {
	for _, c := range []struct {
		program string
		own     []string
		want    bool
	}{
		{"haproxy", []string{"--https-cert", "/site.pem"}, true},
		{"haproxy", []string{"--https-cert", "/site.pem", "--node-tls=false"}, false},
		{"haproxy", nil, false},
		{"nginx", []string{"--https-cert", "/site.pem"}, false},
	} {
		r, flags, err := enableFlags(&shell{}, c.program, c.own)
		if err != nil {
			t.Fatal(err)
		}
		if slices.Contains(flags, "--node-tls") != c.want || r.useNodeTLS != c.want {
			t.Errorf("%s %q: the unit gets %q", c.program, c.own, flags)
		}
	}
}
