package view

import (
	"strings"
	"testing"

	"roster/internal/maintenance"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAWaitThatNodesShareIsSaidOnce(t *testing.T) {
	shared := reasons.Quote("one cause")
	m := &v1.Maintenance{Settings: &v1.MaintenanceSettings{MaxNodes: 1}}
	for _, id := range []string{"mail-1", "mail-2", "mail-3"} {
		why := reasons.With(reasons.New(reasons.NodeNotTaken, "node", id), shared)
		m.Nodes = append(m.Nodes, &v1.MaintenanceNode{Node: id, Phase: maintenance.Pending, Waiting: why})
	}
	m.Nodes = append(m.Nodes, &v1.MaintenanceNode{Node: "mail-4", Phase: maintenance.Pending, Waiting: reasons.Quote("another cause")})
	if got := Maintenance(Look{}, m, nil); strings.Count(got, "one cause") != 1 || !strings.Contains(got, "another cause") {
		t.Error(got)
	}
}
