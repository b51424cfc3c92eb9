package rpc

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"roster/integration/rig/fixture"
	v1 "roster/proto/roster/v1"

	"roster/client"
)

func TestPagesHaveEveryNodeOnceWhileNodesComeAndGo(t *testing.T) {
	l := serve(t)
	for i := range 20 {
		l.log.Register(fmt.Sprintf("n-%02d", i), "imap")
	}
	var got []string
	request := &v1.ListNodesRequest{PageSize: 6}
	for {
		answer, err := l.nodes().ListNodes(t.Context(), request)
		l.must(err)
		for _, n := range answer.GetNodes() {
			got = append(got, n.GetId())
		}
		if len(answer.GetNodes()) > 6 {
			t.Fatalf("%d nodes in a page of 6", len(answer.GetNodes()))
		}
		if request.PageToken = answer.GetNextPageToken(); request.PageToken == "" {
			break
		}
		l.log.Register(fmt.Sprintf("m-%02d", len(got)), "imap") // sorts before all that is left
	}
	if len(got) != 20 || !slices.IsSorted(got) || got[0] != "n-00" {
		t.Errorf("nodes in pages: %v", got)
	}
	_, err := l.nodes().ListNodes(t.Context(), &v1.ListNodesRequest{PageToken: "?"})
	l.refuse(err, want{codes.InvalidArgument, "INVALID", "page_token"})
}

// Standard gRPC clients refuse answers of more than 4 MiB.
func TestNoPageIsTooLargeForStockClients(t *testing.T) {
	l := serve(t)
	claims := &v1.NodeClaims{Labels: map[string]string{}}
	for i := range 60 {
		claims.Labels[fmt.Sprintf("label-%02d", i)] = strings.Repeat("x", 120)
	}
	const nodes = 300
	for i := range nodes {
		id := fmt.Sprintf("n-%03d", i)
		l.log.RegisterAs(id, fixture.Instance(id), claims)
	}
	pages, largest := 0, 0
	answer, err := client.ListAll(t.Context(), func(ctx context.Context, r *v1.ListNodesRequest, options ...grpc.CallOption) (*v1.ListNodesResponse, error) {
		page, err := l.nodes().ListNodes(ctx, r, options...)
		pages, largest = pages+1, max(largest, proto.Size(page))
		return page, err
	}, &v1.ListNodesRequest{})
	l.must(err)
	if len(answer.GetNodes()) != nodes || pages < 2 || largest > 4<<20 {
		t.Errorf("%d nodes in %d pages, the largest of %d bytes", len(answer.GetNodes()), pages, largest)
	}
}
