package server

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
	v1 "roster/proto/roster/v1"
)

func (g *group) revoke(as, party string) *v1.RevokeCertificatesResponse {
	g.t.Helper()
	c := g.client(as, g.leader().address)
	answer, err := v1.NewRevocationServiceClient(c).RevokeCertificates(g.within(), &v1.RevokeCertificatesRequest{RequestId: c.RequestID(), Party: party})
	if err != nil {
		g.t.Fatal(err)
	}
	return answer
}

func TestARevokedCertificateIsRefusedOnEveryMemberAndItsStreamsEnd(t *testing.T) {
	t.Parallel() // it waits most of the time
	g := startGroup(t, 3, certificatesOf(t, testCluster))
	session, err := g.session("node-1", g.follower(), "node-1")
	if err != nil {
		t.Fatal(err)
	}
	g.heartbeats(session)
	var watches []v1.NodeService_WatchNodesClient
	for _, r := range g.members {
		watch, err := v1.NewNodeServiceClient(g.client("ann", r.address)).WatchNodes(g.within(), &v1.WatchNodesRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := watch.Recv(); err != nil {
			t.Fatal(err)
		}
		watches = append(watches, watch)
	}
	page := webClient{g, g.follower()}.open("ann", "GET", "/live", "")
	defer func() { _ = page.Body.Close() }()
	if page.StatusCode != http.StatusOK || page.ProtoMajor != 2 {
		t.Fatalf("the page's stream: %s %s", page.Proto, page.Status)
	}
	if code, body := (webClient{g, g.follower()}).as("node-1", "GET", "/live", ""); code != 403 {
		t.Errorf("an agent reads the status: %d %s", code, body)
	}

	_, err = v1.NewRevocationServiceClient(g.client("operator", g.members[0].address)).RevokeCertificates(g.within(), &v1.RevokeCertificatesRequest{Party: "user/ann"})
	denied(t, "an operator revokes", err, "WRONG_ROLE")

	if answer := g.revoke("ben", "user/ann"); len(answer.GetUnconfirmed()) != 0 || answer.GetRevocation().GetActor() != "roster://test/admin/ben" {
		t.Errorf("%v", answer)
	}
	if _, err := io.Copy(io.Discard, page.Body); err == nil || errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the page's stream ended with %v", err)
	}
	for i, r := range g.members {
		for err = nil; err == nil; {
			_, err = watches[i].Recv()
		}
		if status.Code(err) != codes.Unavailable {
			t.Errorf("%s: the open watch ended with %v", r.name, err)
		}
		_, err := v1.NewNodeServiceClient(g.client("ann", r.address)).ListNodes(g.within(), &v1.ListNodesRequest{Stale: true})
		if status.Code(err) != codes.Unauthenticated || client.Reason(err) != "REVOKED" {
			t.Errorf("%s: a new call: %v", r.name, err)
		}
		if code, body := (webClient{g, r}).as("ann", "GET", "/metrics", ""); code != 401 {
			t.Errorf("%s: /metrics: %d %s", r.name, code, body)
		}
		if _, err := v1.NewNodeServiceClient(g.client("ben", r.address)).ListNodes(g.within(), &v1.ListNodesRequest{}); err != nil {
			t.Errorf("%s: another user: %v", r.name, err)
		}
	}

	t.Run("a removed node's certificate", func(t *testing.T) {
		c := g.client("ben", g.members[0].address)
		if _, err := v1.NewNodeServiceClient(c).RemoveNode(g.within(), &v1.RemoveNodeRequest{RequestId: c.RequestID(), Id: "node-1", Force: true}); err != nil {
			t.Fatal(err)
		}
		<-session.Context().Done() // the stream has ended
		g.until("the agent is refused", func() bool {
			_, err := g.session("node-1", g.members[1], "node-1")
			return client.Reason(err) == "REVOKED"
		})
	})

	t.Run("a member that was cut off is named", func(t *testing.T) {
		cut := g.follower()
		g.kill(cut)
		if answer := g.revoke("ben", "user/carl"); !slices.Equal(answer.GetUnconfirmed(), []string{cut.name}) {
			t.Errorf("unconfirmed: %v, want %s", answer.GetUnconfirmed(), cut.name)
		}
	})
}
