package topology

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

const (
	bothOnEachHost = `[{id: "a-[1-3]", region: a, services: [imap, smtp]}, {id: "b-[1-3]", region: b, services: [imap, smtp]}]`
	separateHosts  = `[{id: "d-[1-4]", region: a, services: [imap]}, {id: "p-[1-2]", region: b, services: [smtp]}]`
	withoutSMTP    = `[{id: "a-[1-3]", region: a, services: [imap, jmap, webdav]}, {id: "b-[1-3]", region: b, services: [imap, jmap, webdav]}]`
	onlyPOP3       = `[{id: "a-[1-4]", region: a, services: [pop3]}, {id: "b-[1-4]", region: b, services: [pop3]}]`
)

func TestAPresetLeavesOutWhatNoNodeCanRun(t *testing.T) {
	const smtp = "smtp-inbound smtp-outbound"
	comments := map[string]string{bothOnEachHost: "jmap, webdav", separateHosts: "jmap, webdav", withoutSMTP: "smtp-inbound, smtp-outbound"}
	for _, c := range []struct{ nodes, model, want string }{
		{bothOnEachHost, unified, "everything(imap " + smtp + ") all"},
		{bothOnEachHost, serviceSpecific, "imap(imap) 2, mx(smtp-inbound) 2, relay(smtp-outbound) 2"},
		{bothOnEachHost, weighted, "imap(imap) weight 4, mail(" + smtp + ") weight 4"},
		{bothOnEachHost, paired, "mailbox(imap) 3, mail(" + smtp + ") 3"},
		{bothOnEachHost, geographic, "a-imap(imap) 1, a-mx(smtp-inbound) 2, b-mailbox(imap) 1, b-relay(smtp-outbound) 1, b-mail(" + smtp + ") 1"},
		{separateHosts, serviceSpecific, "imap(imap) 4, mx(smtp-inbound) 1, relay(smtp-outbound) 1"},
		{separateHosts, weighted, "imap(imap) weight 4, mail(" + smtp + ") weight 4"},
		{separateHosts, paired, "mailbox(imap) 4, mail(" + smtp + ") 2"},
		{withoutSMTP, unified, "everything(imap jmap webdav) all"},
		{withoutSMTP, serviceSpecific, "imap(imap) 2, jmap(jmap) 2, webdav(webdav) 2"},
		{withoutSMTP, weighted, "imap(imap) weight 4, web(jmap webdav) weight 2"},
		{withoutSMTP, paired, "mailbox(imap jmap) 4, files(webdav) 2"},
		{withoutSMTP, geographic, "a-imap(imap) 3, b-mailbox(imap jmap) 1, b-files(webdav) 1, b-jmap(jmap) 1"},
	} {
		nodes := listedNodes(t, c.nodes)
		top, err := Preset(c.model, nodes)
		if got := describePools(top); err != nil || got != c.want {
			t.Errorf("%s for %s: %s (%v)\n  wanted: %s", c.model, c.nodes, got, err, c.want)
		}
		if got := Model(top); got != c.model {
			t.Errorf("%s for %s is recognised as %s", c.model, c.nodes, got)
		}
		source, _ := PresetSource(c.model, nodes, false)
		if !strings.Contains(string(source), "# Left out, because no node can run them: "+comments[c.nodes]+".\n") {
			t.Errorf("the file does not say what it left out:\n%s", source)
		}
	}
}

func TestAModelThatCannotFitHasAFixThatWorks(t *testing.T) {
	const oneOfEach = `[{id: d, services: [imap]}, {id: p, services: [smtp]}]`
	for _, c := range []struct{ nodes, model, fix, added string }{
		{
			separateHosts, unified,
			"choose the model service-specific, weighted or paired; or add a node that runs imap, smtp-inbound and smtp-outbound",
			`[{id: new, services: [imap, smtp]}]`,
		},
		{
			separateHosts, geographic,
			"choose the model service-specific, weighted or paired; or add a node in region a that runs smtp-inbound, and a node in region b that runs imap",
			`[{id: new-a, region: a, services: [smtp-inbound]}, {id: new-b, region: b, services: [imap]}]`,
		},
		{
			oneOfEach, serviceSpecific,
			"choose the model weighted or paired; or add a node that runs smtp-outbound",
			`[{id: new, services: [smtp-outbound]}]`,
		},
		{
			onlyPOP3, paired,
			"add one of these services to a node, or write your own pools",
			`[{id: new, services: [imap]}]`,
		},
	} {
		nodes := listedNodes(t, c.nodes)
		_, err := Preset(c.model, nodes)
		if !errors.Is(err, ErrTooFewNodes) || !strings.HasSuffix(err.Error(), "\n  fix: "+c.fix) {
			t.Errorf("%s for %s: %v\n  wanted: %s", c.model, c.nodes, err, c.fix)
		}
		if _, err := Preset(c.model, append(nodes, listedNodes(t, c.added)...)); err != nil {
			t.Errorf("%s after the fix: %v", c.model, err)
		}
	}
}

func TestNodesWithoutAUsableServiceHaveNoPreset(t *testing.T) {
	for _, model := range Models() {
		_, err := PresetOptions{Tasks: true}.Preset(model, listedNodes(t, onlyPOP3))
		if !errors.Is(err, ErrTooFewNodes) || !strings.Contains(err.Error(), "no node can run imap, jmap, webdav, smtp-inbound or smtp-outbound") {
			t.Errorf("%s: %v", model, err)
		}
	}
}

func TestEachSetOfServicesGivesAValidPresetThatReadsBack(t *testing.T) {
	with := PresetOptions{Submission: true, Tasks: true, RebalanceSessions: true}
	all := with.poolServices()
	for set := 1; set < 1<<len(all); set++ {
		var claims []*v1.ServiceClaim
		for i, service := range all {
			if set&(1<<i) != 0 {
				claims = append(claims, &v1.ServiceClaim{Name: service})
			}
		}
		nodes := SampleNodes(10)
		for _, n := range nodes {
			n.Claims.Services = claims
		}
		for _, model := range Models() {
			what := fmt.Sprint(model, " for ", claims)
			top, err := with.Preset(model, nodes)
			if err != nil {
				t.Fatalf("%s: %v", what, err)
			}
			source, _ := with.Source(model, nodes, false)
			if back, err := Parse("preset.yaml", source); err != nil || !proto.Equal(back, top) {
				t.Fatalf("%s: %v\n%s", what, err, source)
			}
			for i, service := range all {
				if slices.Contains(Placed(top), service) != (set&(1<<i) != 0) {
					t.Errorf("%s places %v", what, Placed(top))
				}
			}
			// A geographic topology is mixed if its regions no longer differ. Without a main service, no model applies.
			if got := Model(top); got != model && model != geographic && slices.ContainsFunc(Placed(top), isMain) {
				t.Errorf("%s is recognised as %s", what, got)
			}
		}
	}
}

func TestAPresetNamesARegionThatHasNoPoolLeft(t *testing.T) {
	nodes := listedNodes(t, `[{id: a, region: a, services: [imap]}, {id: b, region: b, services: [imap]}, {id: c, region: c, services: [imap]}]`)
	source, err := PresetSource(geographic, nodes, false)
	if err != nil || !strings.Contains(string(source), "# All pools of region c are left out.") {
		t.Errorf("%v\n%s", err, source)
	}
}

func TestPoolsThatLackServicesHaveAModelOnlyUnderItsName(t *testing.T) {
	pools := []*v1.Pool{{Name: "dovecot", Services: []string{"imap"}}, {Name: "postfix", Services: []string{"smtp"}}}
	for name, want := range map[string]string{weighted: weighted, paired: paired, unified: MixedModel, geographic: MixedModel, "mail": MixedModel} {
		if got := Model(&v1.Topology{Name: name, Pools: pools}); got != want {
			t.Errorf("the topology %s is %s, wanted %s", name, got, want)
		}
	}
}
