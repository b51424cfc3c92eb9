package proxyheader

import (
	"net/netip"
	"strings"
	"testing"

	"roster/agent/decide"
	"roster/agent/mailserver"
)

func addresses(text string) []netip.Addr { return singleAddresses(strings.Fields(text)) }

func TestADaemonIsChangedForABalancerThatJoinsOrLeaves(t *testing.T) {
	for name, c := range map[string]struct {
		has, joined, allowed       string
		lacksPorts, unloaded, want bool
	}{
		"a first balancer":               {joined: "10.0.0.8", lacksPorts: true, want: true},
		"a second balancer":              {has: "10.0.0.8", joined: "10.0.0.8 10.0.0.9", want: true},
		"a removed balancer":             {has: "10.0.0.8 10.0.0.9", joined: "10.0.0.9", want: true},
		"the last one is removed":        {has: "10.0.0.8", want: true},
		"a network does not keep it":     {has: "10.0.0.8", allowed: "10.0.0.0/24", want: true},
		"the reload is missing":          {has: "10.0.0.8", joined: "10.0.0.8", unloaded: true, want: true},
		"the agent's config lacks ports": {has: "10.0.0.8", joined: "10.0.0.8", lacksPorts: true, want: true},
		"all is done":                    {has: "10.0.0.7 10.0.0.8", joined: "10.0.0.8", allowed: "10.0.0.7"},
		"only the config names one":      {allowed: "10.0.0.7", lacksPorts: true},
	} {
		p := progress{mailserver.HeaderState{Balancers: addresses(c.has), Unloaded: c.unloaded}, c.lacksPorts}
		if got := p.needsChange(addresses(c.joined), addresses(c.allowed+" "+c.joined)); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestOnlyAnAgentThatMayActChangesADaemon(t *testing.T) {
	goal := func(r decide.Restraint) decide.Goal {
		return decide.Goal{Known: true, Services: map[string]decide.Request{"imap": {}, "pop3": {Blocked: r}}}
	}
	if err := restraintOf(goal(decide.Restraint{}), false); err != nil {
		t.Error(err)
	}
	for name, err := range map[string]error{
		"observe mode":  restraintOf(goal(decide.Restraint{Observe: true}), false),
		"a freeze":      restraintOf(goal(decide.Restraint{Why: "pop3 is frozen", Restarts: true}), false),
		"no rights":     restraintOf(goal(decide.Restraint{}), true),
		"a maintenance": restraintOf(decide.Goal{Known: true, StopsDaemon: true}, false),
	} {
		if err == nil {
			t.Errorf("%s allows a change", name)
		}
	}
}
