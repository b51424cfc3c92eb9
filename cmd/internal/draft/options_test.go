package draft_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"roster/cmd/internal/draft"
	"roster/fsm/topology"
	"roster/integration/rig/golden"
	v1 "roster/proto/roster/v1"
)

// adopted returns a node with a Stalwart that Roster has not started. Its service push does not run.
func adopted(id, store string) *v1.Node {
	n := observing(id, "housekeeping", "indexing", "smtp-outbound", "imap", "jmap", "pop3")
	n.Claims.Services = append(n.Claims.Services, &v1.ServiceClaim{Name: "push", Task: true})
	for i, claim := range n.GetClaims().GetServices() {
		claim.Storage, claim.Task = store, claim.GetTask() || i < 3
	}
	return n
}

func TestEachSharedStoreGetsPoolsForItsTasks(t *testing.T) {
	for name, nodes := range map[string][]*v1.Node{
		"one-store": {adopted("a-1", "a"), adopted("a-2", "a"), adopted("a-3", "a"), observing("mx", "smtp-inbound")},
		"stores":    {adopted("a-1", "a"), adopted("a-2", "a"), adopted("b-1", "b"), adopted("alone", "local"), observing("own", "push")},
	} {
		text, err := draft.Options{Tasks: true, DrainIdle: 30 * time.Second}.From(name, &v1.Status{Schema: 4}, nodes)
		if err == nil {
			_, err = topology.Parse(name, text)
		}
		if err != nil {
			t.Fatal(err)
		}
		golden.Compare(t, "testdata/"+name+".yaml", string(text))
	}
}

func TestRebalanceSessionsGoesOnlyToServicesThatCanHaveIt(t *testing.T) {
	keepsUsers := observing("a-1", "imap")
	keepsUsers.Claims.Services[0].Daemon, keepsUsers.UserGroups = "dovecot", 256
	keepsUsers.Daemons = []*v1.DaemonReport{{Name: "dovecot", Users: &v1.UserReport{Grouping: v1.Grouping_GROUPING_BY_NAME}}}
	for _, c := range []struct {
		idle time.Duration
		node *v1.Node
		want []string
	}{
		{0, observing("a-1", "imap", "jmap", "managesieve", "pop3", "smtp-inbound"), []string{"imap 30s true", "managesieve 30s true"}},
		{time.Minute, observing("a-1", "imap", "jmap"), []string{"imap 1m0s true", "jmap 1m0s false"}},
		{0, keepsUsers, nil},
	} {
		text, err := draft.Options{RebalanceSessions: true, DrainIdle: c.idle}.From("t", &v1.Status{Schema: 5}, []*v1.Node{c.node})
		if err != nil {
			t.Fatal(err)
		}
		top, err := topology.Parse("t", text)
		var got []string
		for _, s := range top.GetServices() {
			got = append(got, fmt.Sprintf("%s %s %t", s.GetName(), s.GetDrainIdle().AsDuration(), s.GetRebalanceSessions()))
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("got %q, %v; want %q", got, err, c.want)
		}
	}
}

func TestDomainsGoOnlyToOutboundSMTP(t *testing.T) {
	domains := []string{"example.org"}
	text, err := draft.Options{Domains: domains}.From("t", &v1.Status{Schema: 4}, []*v1.Node{observing("mx", "smtp-inbound", "smtp-outbound")})
	if err != nil {
		t.Fatal(err)
	}
	drafted, err := topology.Parse("t", text)
	services := drafted.GetServices()
	if err != nil || len(services) != 1 || services[0].GetName() != "smtp-outbound" || !slices.Equal(services[0].GetDomains(), domains) {
		t.Errorf("%v:\n%s", err, text)
	}
}
