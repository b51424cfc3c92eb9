package http

import (
	"context"
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

type loadAPI struct {
	v1.UnimplementedLoadServiceServer
}

func (loadAPI) ListLoad(context.Context, *v1.ListLoadRequest) (*v1.ListLoadResponse, error) {
	sessions := []*v1.Series{{Metric: "sessions", Value: new(9100.0)}}
	return &v1.ListLoadResponse{Load: &v1.Load{
		Services: []*v1.ServiceLoad{{Service: "imap", Series: sessions}, {Service: "jmap"}},
		Pools: []*v1.PoolLoad{
			{Pool: "mailbox", Size: 5, ReadyNodes: 3, Series: sessions, Scale: &v1.Scale{Metric: "sessions"}, TotalTarget: 6000, NodesWithoutMetric: []string{"old"}},
			{Pool: "web", Size: 2, ReadyNodes: 2},
		},
		NodesWithoutFigures: []string{"old"},
	}}, nil
}

func TestOnlyTheLeaderHasTheSeriesOfLoad(t *testing.T) {
	body := metricsOf(t)
	for _, line := range []string{
		`roster_service_load{metric="sessions",service="imap"} 9100`, `roster_pool_load{metric="sessions",pool="mailbox"} 9100`,
		`roster_pool_load_target{metric="sessions",pool="mailbox"} 6000`, `roster_pool_size{pool="mailbox"} 5`, `roster_pool_ready_nodes{pool="mailbox"} 3`,
		`roster_pool_nodes_without_metric{pool="mailbox"} 1`, `roster_nodes_without_figures 1`,
	} {
		if !strings.Contains(body, line+"\n") {
			t.Errorf("missing: %s", line)
		}
	}
	if strings.Contains(body, `service="jmap"`) || strings.Contains(body, `,pool="web"`) {
		t.Error("an unknown load has a series")
	}
	if code, body := open(t).call(t, "GET", "/metrics", "", ""); code != 200 || strings.Contains(body, "_load{") {
		t.Errorf("a follower: %d %s", code, body)
	}
}
