package status

import (
	"slices"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestStoredValuesThatBreakARuleAreNamed(t *testing.T) {
	var got []string
	for _, r := range invalidValues([]*v1.Node{
		{Id: "a", Settings: &v1.NodeSettings{Zone: new("z1 "), Labels: map[string]string{"rack": "r1"}}},
		{Id: "b", Claims: &v1.NodeClaims{Zone: "z1", Services: []*v1.ServiceClaim{{Storage: "Local"}, {Storage: "Local"}, {}}}},
	}) {
		got = append(got, r.GetArgs()["node"]+" "+r.GetArgs()["key"]+" "+r.GetArgs()["value"])
	}
	if want := []string{`a zone "z1 "`, `b storage "Local"`}; !slices.Equal(got, want) {
		t.Errorf("named are %q, want %q", got, want)
	}
}
