package fsm

import (
	"strings"
	"testing"

	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// Apply has its own limits, because they are part of the schema. They must be those of
// package naming, which files, agents and the API use.
func TestApplyHasTheLimitsOfPackageNaming(t *testing.T) {
	if maxCapacity != naming.MaxCapacity || maxLabels != naming.MaxLabels || maxServices != naming.MaxServices || maxEndpoints != naming.MaxEndpoints {
		t.Error("a number differs")
	}
	for name, c := range map[string]struct {
		rule func(string) (message, fix string)
		set  func(c *v1.NodeClaims, value string)
	}{
		"region":      {naming.Region, func(c *v1.NodeClaims, v string) { c.Region = v }},
		"zone":        {naming.Zone, func(c *v1.NodeClaims, v string) { c.Zone = v }},
		"label key":   {naming.NodeLabelKey, func(c *v1.NodeClaims, v string) { c.Labels = map[string]string{v: "x"} }},
		"label value": {naming.NodeLabelValue, func(c *v1.NodeClaims, v string) { c.Labels = map[string]string{"x": v} }},
		"storage":     {naming.Storage, func(c *v1.NodeClaims, v string) { c.Services[0].Storage = v }},
		"host":        {naming.Host, func(c *v1.NodeClaims, v string) { c.Services[0].Endpoints[0].Host = v }},
		"path":        {naming.Path, func(c *v1.NodeClaims, v string) { c.Services[0].Endpoints[0].Path = v }},
	} {
		values := []string{"", "a/b", "zone", "Zone", "a\tb"}
		for length := range maxPath + 2 {
			values = append(values, strings.Repeat("a", length), strings.Repeat("ä", length))
		}
		for _, value := range values {
			claims := &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{{Port: 143}}}}}
			c.set(claims, value)
			message, _ := c.rule(value)
			if _, err := normalizeClaims(claims); (err == nil) != (message == "") {
				t.Errorf("%s %.20q of %d bytes: Apply says %v, the rule says %q", name, value, len(value), err, message)
			}
		}
	}
}
