package whatif_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAPlanChecksTheZone(t *testing.T) {
	nodes, err := topology.ParseNodes("nodes.yaml", []byte("- {id: direct, region: eu, services: [imap, jmap]}\n- {id: proxied, region: us, services: [imap, jmap]}\n"))
	if err != nil {
		t.Fatal(err)
	}
	for i, n := range nodes {
		for _, s := range n.GetClaims().GetServices() {
			s.Endpoints = []*v1.Endpoint{{Host: fmt.Sprint("10.0.0.", i+1), Port: 143, ProxyProtocol: v1.ProxyProtocol(i)}}
		}
	}
	file := func(services, on, delay, keys string) *v1.Topology {
		parsed, err := topology.Parse("t.yaml", fmt.Appendf(nil,
			"name: t\npools: [{name: p, services: [%s], nodes: [%s], all: true}]\npolicy: {drain_delay: %s}\ndns: {zone: z.test%s}\n", services, on, delay, keys))
		if err != nil {
			t.Fatal(err)
		}
		return parsed
	}
	c, err := whatif.Offline(nodes, file("imap, jmap", "direct", "7s", ""), time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Plan(file("imap, jmap", "proxied", "7s", "")); !errors.Is(err, whatif.ErrDNS) {
		t.Errorf("only PROXY endpoints would serve: %v", err)
	}
	if _, err := c.Plan(file("imap, jmap", "direct", "7s", ", ttl: 6s")); !errors.Is(err, whatif.ErrDNS) {
		t.Errorf("a drain would refuse clients that still have the address: %v", err)
	}
	usual := file("imap, jmap", "direct", "7s", ", ttl: 60s")
	usual.Policy = nil
	if plan, err := c.Plan(usual); err != nil || len(plan.GetNotices()) > 0 {
		t.Errorf("with the default drain_delay: %v, %v", plan.GetNotices(), err)
	}
	for services, ends := range map[string]string{"imap, jmap": "jmap.z.test", "imap": "jmap"} {
		plan, err := c.Plan(file(services, "direct", "7s", ", services: [imap]"))
		if err != nil || !slices.Equal(plan.GetEnds(), []string{ends}) {
			t.Errorf("with %s in the pool and only imap in DNS, it ends %v: %v", services, plan.GetEnds(), err)
		}
	}
	without := file("imap, jmap", "direct", "7s", "")
	without.Dns = nil
	for want, top := range map[string]*v1.Topology{
		reasons.DNSZoneEnds:    without,
		"":                     file("imap, jmap", "proxied", "7s", ", balancers: {us: 192.0.2.1}"),
		reasons.DNSLeavesOut:   file("imap, jmap", "direct, proxied", "7s", ""),
		reasons.DNSRegionEmpty: file("imap, jmap", "direct", "7s", ", balancers: {ue: 192.0.2.1}"),
		reasons.DNSNamesEnd:    file("imap, jmap", "direct", "7s", ", services: [imap]"),
	} {
		plan, err := c.Plan(top)
		if err != nil || (want == "") != (len(plan.GetNotices()) == 0) || slices.ContainsFunc(plan.GetNotices(), func(r *v1.Reason) bool { return r.GetCode() != want }) {
			t.Errorf("want %q: %v, %v", want, reasons.Texts(plan.GetNotices()), err)
		}
	}
}
