package maintain

import (
	"context"
	"io"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"roster/internal/maintenance"
	v1 "roster/proto/roster/v1"
)

// undoing grants the work on one node, then its undo, and then stops.
type undoing struct {
	v1.MaintenanceServiceClient

	mu      sync.Mutex
	results []*v1.ReportMaintenanceNodeRequest
}

func (c *undoing) NextMaintenanceNodes(context.Context, *v1.NextMaintenanceNodesRequest, ...grpc.CallOption) (*v1.NextMaintenanceNodesResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	answer := &v1.NextMaintenanceNodesResponse{Maintenance: &v1.Maintenance{State: maintenance.Running}}
	switch len(c.results) {
	case 0:
		answer.Nodes = []string{"n-1"}
	case 1:
		answer.UndoNodes = []string{"n-1"}
	default:
		answer.Maintenance.State = maintenance.Stopped
	}
	return answer, nil
}

func (c *undoing) ReportMaintenanceNode(_ context.Context, r *v1.ReportMaintenanceNodeRequest, _ ...grpc.CallOption) (*v1.ReportMaintenanceNodeResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.results = append(c.results, r)
	return &v1.ReportMaintenanceNodeResponse{}, nil
}

func TestTheUndoRunsOnceAndNoResultRepeatsACommand(t *testing.T) {
	var out strings.Builder
	api, command := &undoing{}, []string{"push {node} --password walnut"}
	_, err := Run{
		API: api, Number: 1, Command: command, Undo: "echo back {node} && echo again", RequestID: func() string { return "id" }, Limit: context.WithCancel,
		Out: &out, Err: io.Discard, Show: func(*v1.Maintenance, error) {},
	}.Follow(t.Context())
	if err != nil || len(api.results) != 2 || out.String() != "back n-1\nagain\n" {
		t.Fatalf("%v; results %v; output %q", err, api.results, &out)
	}
	work, undo := api.results[0], api.results[1]
	if work.GetOutcome() != v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED || undo.GetOutcome() != v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED {
		t.Errorf("results %v", api.results)
	}
	if told := work.GetDetail() + Program(command); strings.Contains(told, "walnut") {
		t.Errorf("the members are told %q", told)
	}
}

func TestAnUndoThatCannotRunIsRefusedAtOnce(t *testing.T) {
	for line, ok := range map[string]bool{"ssh {node} 'a && b'": true, "ssh {node} 'a": false, " ": false} {
		if err := CheckUndo(line); (err == nil) != ok {
			t.Errorf("%q: %v", line, err)
		}
	}
}
