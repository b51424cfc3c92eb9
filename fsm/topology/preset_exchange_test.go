package topology

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

func TestAPresetPutsExchangeBesideJMAPIfAllItsNodesOfferIt(t *testing.T) {
	const (
		with    = "services: [imap, jmap, webdav, smtp, exchange]"
		without = "services: [imap, jmap, webdav, smtp]"
		first   = `[{id: "a-[1-5]", region: a, `
		second  = `}, {id: "b-[1-5]", region: b, `
	)
	for list, offered := range map[string]bool{
		first + with + second + with + "}]":                                       true,
		first + with + second + with + "}, {id: c, region: b, services: [smtp]}]": true,
		first + with + second + without + "}]":                                    false,
		first + without + second + without + "}]":                                 false,
		first + "capacity: 100" + second + "capacity: 100}]":                      false,
	} {
		for _, model := range Models() {
			nodes := listedNodes(t, list)
			top, err := Preset(model, nodes)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range top.GetPools() {
				if has := p.GetServices(); slices.Contains(has, "exchange") != (offered && slices.Contains(has, "jmap")) {
					t.Errorf("%s for %s has a pool with %v", model, list, has)
				}
			}
			if got := Model(top); got != model {
				t.Errorf("%s for %s is recognised as %s", model, list, got)
			}
			source, _ := PresetSource(model, nodes, false)
			if read, err := Parse("preset.yaml", source); err != nil || !proto.Equal(read, top) {
				t.Errorf("the file is another topology (%v):\n%s", err, source)
			}
		}
	}
}

func TestExchangeNeedsNoEntryAndNoNewSchema(t *testing.T) {
	top, err := Parse("t.yaml", []byte("{name: t, pools: [{name: phones, services: [exchange], count: 1}]}"))
	if err != nil {
		t.Fatal(err)
	}
	if err := ValidateUnder(schema.First, top); err != nil {
		t.Error(err)
	}
	nodes := listedNodes(t, "[{id: a}]")
	AddTasks(nodes, top)
	if claim := slice.Find(nodes[0].GetClaims().GetServices(), (*v1.ServiceClaim).GetName, "exchange"); claim == nil || claim.GetTask() {
		t.Errorf("a node that can run everything has the claim %v", claim)
	}
}
