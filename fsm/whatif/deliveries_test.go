package whatif_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// mtas returns a cluster with a node for each word, which is the store into which it delivers, or "relay".
// The nodes are a, b and so on.
func mtas(t *testing.T, words, pools string) *whatif.Cluster {
	var nodes []*v1.Node
	for i, store := range strings.Fields(words) {
		one, err := topology.ParseNodes("nodes.yaml", fmt.Appendf(nil, "[{id: %c}]", 'a'+i))
		if err != nil {
			t.Fatal(err)
		}
		claim := &v1.ServiceClaim{Name: "smtp-inbound", LocalQueue: true}
		if store != "relay" {
			claim.DeliversTo = store
		}
		if store == "local" {
			claim.Storage = store
		}
		one[0].Claims.Services = []*v1.ServiceClaim{claim}
		nodes = append(nodes, one[0])
	}
	top, err := topology.Parse("t.yaml", []byte("name: t\npools: ["+strings.ReplaceAll(pools, "{", "{services: [smtp-inbound], ")+"]\n"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := whatif.Offline(nodes, top, time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestAnMTAStandsInOnlyIfItsMailReachesTheSameStore(t *testing.T) {
	const onlyA = "{name: mx, count: 1, nodes: [a]}"
	for words, want := range map[string]string{
		"local local": "", "relay local": "", "nfs-1 nfs-2": "", "nfs-1 local": "",
		"nfs-1 nfs-1": "b", "nfs-1 relay": "b", "relay nfs-1": "b", "relay local relay": "c",
	} {
		if got := strings.Join(startsAfterLoss(t, mtas(t, words, onlyA), "a"), " "); got != want {
			t.Errorf("%s: %q stands in", words, got)
		}
	}
}

func TestRelaysKeepTheirFailoverBesideLocalMailboxes(t *testing.T) {
	c := mtas(t, "local relay relay", "{name: box, count: 1, nodes: [a]}, {name: mx, count: 1, nodes: [b, c]}")
	if starts := startsAfterLoss(t, c, "b"); !slices.Equal(starts, []string{"c"}) {
		t.Errorf("%v stand in", starts)
	}
}

func TestABackendHasOnlyMTAsThatDeliverIntoOneStore(t *testing.T) {
	for words, want := range map[string]string{"local local": "a b", "nfs-1 nfs-2 nfs-1": "a+c b", "nfs-1 relay": "a+b"} {
		got := slice.Map(mtas(t, words, "{name: mx, all: true}").Traffic(nil).Answer().GetBackends(), func(b *v1.Backend) string {
			return strings.Join(slice.Map(b.GetServers(), (*v1.BackendServer).GetNode), "+")
		})
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q", words, got)
		}
	}
}
