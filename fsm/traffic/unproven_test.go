package traffic

import (
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAnUnprovenNodeGetsFewClientsOrNoneBesideProvenOnes(t *testing.T) {
	const none, few, full = 0, 10, 100
	// A word of withHistory may begin with untested- for a node that awaits a verifier, or with changed-.
	for words, want := range map[string]uint32{
		"untested-ready ready":              none,
		"untested-ready changed-ready":      none,
		"untested-ready":                    full,
		"untested-ready untested-ready":     full,
		"untested-ready sick":               full,
		"untested-ready down":               full,
		"untested-ready unsteady-ready":     full,
		"untested-ready full-ready":         full,
		"untested-ready@a ready@b":          full,
		"changed-ready ready":               few,
		"changed-ready changed-ready":       full,
		"changed-ready changed-ready ready": full,
		"ready untested-ready":              full,
	} {
		nodes := withHistory(strings.NewReplacer("untested-", "", "changed-", "").Replace(words))
		for i, word := range strings.Fields(words) {
			if untested := strings.HasPrefix(word, "untested-"); untested || strings.HasPrefix(word, "changed-") {
				nodes[i].Unproven = []*v1.Unproven{{Service: "imap", AwaitsTest: untested}}
			}
		}
		rule := New(Cluster{Nodes: nodes})
		got := rule.server(nodes[0], "imap")
		if !got.GetGetsClients() {
			got.Weight = none
		}
		waits := want == none
		if got.GetWeight() != want || got.GetAwaitsTest() != waits || (len(rule.Untested(nodes[0])) > 0) != waits {
			t.Errorf("%s: the first node is %v, want the weight %d", words, got, want)
		}
		if refused := rule.Refused(nodes[0], nodes[0].GetStateChangeTime().AsTime()); len(refused) > 0 {
			t.Errorf("%s: its gate closes for the verifier too", words)
		}
	}
}
