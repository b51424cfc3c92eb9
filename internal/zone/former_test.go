package zone_test

import (
	"fmt"
	"strings"
	"testing"

	"roster/internal/zone"
	v1 "roster/proto/roster/v1"
)

// mta makes a node deliver into a store, as it did before the upgrade if kept is true.
func mta(store string, kept bool) change {
	return func(n *v1.Node) {
		serving("smtp-inbound", &v1.Endpoint{Port: 25})(n)
		claim := n.Claims.Services[0]
		if store != "relay" {
			claim.DeliversTo = store
		}
		if store == "local" {
			claim.Storage = store
		}
		if kept {
			n.KeptServices = []string{"smtp-inbound"}
		}
	}
}

func TestANameKeepsTheMTAsThatItHadBeforeTheUpgrade(t *testing.T) {
	const one, both = "[10.0.0.1]", "[10.0.0.1 10.0.0.2]"
	for _, c := range []struct {
		stores, keys, want string
		kept, isFault      bool
	}{
		{stores: "local local", want: one},
		{stores: "local local", kept: true, want: both, isFault: true},
		{stores: "nfs-1 nfs-2", want: one},
		{stores: "nfs-1 nfs-2", kept: true, want: both, isFault: true},
		{stores: "nfs-1 nfs-1", kept: true, want: both},
		{stores: "local relay", kept: true, want: both},
		{stores: "relay relay", kept: true, want: both},
		{stores: "local local", kept: true, keys: ", services: [imap]", want: "[]"},
		{stores: "local local", kept: true, keys: ", balancers: {eu: 192.0.2.1}", want: "[192.0.2.1]"},
	} {
		var nodes []*v1.Node
		for i, store := range strings.Fields(c.stores) {
			nodes = append(nodes, node(fmt.Sprint("10.0.0.", i+1), "eu", mta(store, c.kept)))
		}
		state := cluster(t, c.keys, nodes...)
		got, fault := zone.Build(answer(state)).Addresses["smtp-inbound.z.test."], state.Traffic(nil).MixedNames()
		if fmt.Sprint(got) != c.want || (fault != nil) != c.isFault {
			t.Errorf("%+v: got %v, %v", c, got, fault)
		}
	}
}
