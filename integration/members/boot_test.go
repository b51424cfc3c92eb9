package members

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	"roster/client/identity"
	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// clientOf returns a Go client that knows only some members.
func clientOf(t *testing.T, c *cluster.Cluster, members ...*cluster.Member) *client.Client {
	t.Helper()
	secure, err := identity.ClientTLS(identity.Files(c.Certs("admin", "ann")), "")
	if err != nil {
		t.Fatal(err)
	}
	config := client.Config{TLS: secure}
	for _, m := range members {
		config.Members = append(config.Members, m.Address)
	}
	api, err := client.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = api.Close() })
	return api
}

// writeLongLog writes almost as many entries as cause a snapshot. A freeze is in force during all of them.
func writeLongLog(ctx context.Context, t *testing.T, api *client.Client) {
	t.Helper()
	const entries, nodesInEntry = 3000, 20
	freezes := v1.NewFreezeServiceClient(api)
	made, err := freezes.CreateFreeze(ctx, &v1.CreateFreezeRequest{RequestId: api.RequestID(), Duration: durationpb.New(time.Hour), Reason: "the past"})
	if err != nil {
		t.Fatal(err)
	}
	for i := range entries {
		var batch v1.UpdateNodesRequest
		for n := range nodesInEntry {
			labels := map[string]string{"note": fmt.Sprint(strings.Repeat("x", 100), i, n)}
			batch.Updates = append(batch.Updates, &v1.UpdateNodeRequest{RequestId: api.RequestID(), Id: "node-4", SetLabels: labels})
		}
		if _, err := v1.NewNodeServiceClient(api).UpdateNodes(ctx, &batch); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := freezes.DeleteFreeze(ctx, &v1.DeleteFreezeRequest{RequestId: api.RequestID(), Id: made.GetFreeze().GetId()}); err != nil {
		t.Fatal(err)
	}
}

func TestStatusShowsNoPastStateWhileMembersBoot(t *testing.T) {
	require.Long(t)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	s := newFixture(t, 3)
	s.apply("first", "node-[1-2]", "node-[3-4]")
	writeLongLog(ctx, t, clientOf(t, s.Cluster, s.Members...))
	present, err := v1.NewClusterServiceClient(clientOf(t, s.Cluster, s.Members...)).GetStatus(ctx, &v1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range s.Members {
		s.untilHealthy("all members are current", "first", 3)
		m.Stop()
		s.leads("the others have a leader")
		m.Start()
		began, answers, passedOn := time.Now(), 0, 0
		api := v1.NewClusterServiceClient(clientOf(t, s.Cluster, m))
		for own := 0; own < 10; answers++ {
			answer, err := api.GetStatus(ctx, &v1.GetStatusRequest{Stale: answers%2 == 1})
			if err != nil {
				t.Fatal(err)
			}
			status := answer.GetStatus()
			if status.GetIndex() < present.GetStatus().GetIndex() || len(status.GetFreezes()) > 0 {
				t.Fatalf("%s shows the state of entry %d, after entry %d: %s", m.Name, status.GetIndex(), present.GetStatus().GetIndex(), status.GetState())
			}
			if status.GetPassedOnTo() == "" {
				own++
			} else {
				passedOn++
			}
		}
		t.Logf("%s caught up in %s, and passed %d of %d calls on", m.Name, time.Since(began).Round(time.Millisecond), passedOn, answers)
	}
}
