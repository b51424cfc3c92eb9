package server

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client/identity"
	v1 "roster/proto/roster/v1"
)

// webClient calls a member's HTTP port with the certificate of name, or without a
// certificate if name is empty.
type webClient struct {
	*group
	to *testMember
}

func (b webClient) as(name, method, path, body string, header ...string) (int, string) {
	b.t.Helper()
	answer := b.open(name, method, path, body, header...)
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

// open returns an answer whose body may be a stream.
func (b webClient) open(name, method, path, body string, header ...string) *http.Response {
	b.t.Helper()
	transport, scheme := &http.Transport{ForceAttemptHTTP2: true}, "http"
	b.t.Cleanup(transport.CloseIdleConnections)
	if b.files != nil {
		config, err := identity.ClientTLS(b.files(cmp.Or(name, "ann")), testCluster)
		if err != nil {
			b.t.Fatal(err)
		}
		if name == "" {
			config.Certificates, config.GetClientCertificate = nil, func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &tls.Certificate{}, nil }
		}
		transport.TLSClientConfig, scheme = config, "https"
	}
	r, err := http.NewRequestWithContext(b.within(), method, fmt.Sprintf("%s://%s%s", scheme, b.to.member.HTTPAddress(), path), strings.NewReader(body))
	if err != nil {
		b.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	answer, err := (&http.Client{Transport: transport}).Do(r)
	if err != nil {
		b.t.Fatalf("%s %s as %q: %v", method, path, name, err)
	}
	return answer
}

func TestTheHTTPPortKnowsWhoCallsAndGivesNobodyMore(t *testing.T) {
	t.Parallel() // it waits most of the time
	g := startGroup(t, 3, certificatesOf(t, testCluster))
	follower := g.follower()
	stream, err := g.session("node-1", follower, "node-1")
	if err != nil {
		t.Fatal(err)
	}
	g.heartbeats(stream)
	b := webClient{g, follower}
	const cordon = "/roster.v1.NodeService/CordonNode"
	request := func() string {
		return fmt.Sprintf(`{"request_id": %q, "id": "node-1", "reason": "a new disk"}`, g.client("ann", follower.address).RequestID())
	}
	forged := "roster://test/admin/ann"

	for _, c := range []struct {
		what, as string
		header   []string
		code     int
		says     string
	}{
		{"nobody", "", nil, 401, "certificate"},
		{"nobody who says to be ann", "", []string{"Roster-Caller", forged, "Grpc-Metadata-Roster-Caller", forged}, 401, "certificate"},
		{"an agent", "node-1", nil, 403, "WRONG_ROLE"},
		{"an agent that says to be ann", "node-1", []string{"Roster-Caller", forged, "Grpc-Metadata-Roster-Caller", forged}, 403, "WRONG_ROLE"},
		{"ann, for another cluster", "ann", []string{"Roster-Cluster-Id", "another"}, 400, "WRONG_CLUSTER"},
	} {
		code, body := b.as(c.as, "POST", cordon, request(), c.header...)
		if code != c.code || !strings.Contains(body, c.says) {
			t.Errorf("%s: %d %s, want %d and %q", c.what, code, body, c.code, c.says)
		}
	}
	node, err := v1.NewNodeServiceClient(g.client("ann", follower.address)).GetNode(g.within(), &v1.GetNodeRequest{Id: "node-1"})
	if err != nil || node.GetNode().GetSettings().GetCordoned() {
		t.Fatalf("after the refusals: %v, %v", node, err)
	}

	if code, body := b.as("ann", "POST", cordon, request()); code != 200 {
		t.Errorf("ann: %d %s", code, body)
	}
	// A follower forwards the call, together with the caller's name.
	code, body := b.as("ann", "POST", "/roster.v1.EventService/ListEvents", `{"kind": "node.cordoned"}`)
	if code != 200 || !strings.Contains(body, `"actor": "roster://test/admin/ann"`) || !strings.Contains(body, "a new disk") {
		t.Errorf("the event: %d %s", code, body)
	}
	const freeze = `{"scope": "all", "duration": "3600s", "reason": "storage is moved"}` // it needs no request id
	if code, body := b.as("ann", "POST", "/roster.v1.FreezeService/CreateFreeze", freeze); code != 200 {
		t.Errorf("a freeze: %d %s", code, body)
	}
	code, body = b.as("ann", "POST", "/roster.v1.FreezeService/ListFreezes", `{}`)
	if code != 200 || !strings.Contains(body, `"code": "QUOTED"`) || !strings.Contains(body, `"text": "storage is moved"`) {
		t.Errorf("the reason of a freeze: %d %s", code, body)
	}
}

func TestTheHTTPPortShowsHealthToAllAndRaftsOwnSeries(t *testing.T) {
	t.Parallel() // it waits most of the time
	g := startGroup(t, 1, certificatesOf(t, testCluster))
	b := webClient{g, g.leader()}
	if code, body := b.as("", "GET", "/healthz", ""); code != 200 {
		t.Errorf("/healthz: %d %s", code, body)
	}
	g.until("the new leader to be ready", func() bool {
		code, _ := b.as("", "GET", "/readyz", "")
		return code == 200
	})
	if code, _ := b.as("", "GET", "/metrics", ""); code != 401 {
		t.Errorf("/metrics without a certificate: %d", code)
	}
	if code, body := b.as("node-1", "GET", "/metrics", ""); code != 403 || !strings.Contains(body, "WRONG_ROLE") {
		t.Errorf("/metrics for an agent: %d %s", code, body)
	}
	g.until("raft's series", func() bool {
		code, body := b.as("viewer", "GET", "/metrics", "")
		return code == 200 && strings.Contains(body, "\nraft_") && strings.Contains(body, "\nroster_leads 1\n")
	})
}

// Each member must show the same in its metrics as in its status, whatever happens.
func TestMetricsSayWhatStatusSays(t *testing.T) {
	t.Parallel() // it waits most of the time
	g := startGroup(t, 3, nil)
	alike := func(state v1.StatusState, silent int) {
		t.Helper()
		word := strings.ToLower(strings.TrimPrefix(state.String(), "STATUS_STATE_"))
		for _, r := range g.members {
			if r.member == nil {
				continue
			}
			g.until(fmt.Sprintf("%s: status and metrics say %s, with %d silent members", r.name, word, silent), func() bool {
				answer, err := v1.NewClusterServiceClient(g.client("", r.address)).GetStatus(g.within(), &v1.GetStatusRequest{})
				if err != nil || answer.GetStatus().GetState() != state {
					return false
				}
				_, body := webClient{g, r}.as("", "GET", "/metrics", "")
				return strings.Contains(body, fmt.Sprintf("roster_status{state=%q} 1\n", word)) &&
					strings.Contains(body, fmt.Sprintf("roster_members{state=\"silent\"} %d\n", silent)) &&
					strings.Contains(body, fmt.Sprintf("roster_members{state=\"up\"} %d\n", len(g.members)-silent))
			})
		}
	}
	alike(v1.StatusState_STATUS_STATE_OK, 0)
	g.kill(g.follower())
	alike(v1.StatusState_STATUS_STATE_DEGRADED, 1)
	asked := g.client("", g.leader().address)
	if _, err := v1.NewFreezeServiceClient(asked).CreateFreeze(g.within(), &v1.CreateFreezeRequest{
		RequestId: asked.RequestID(), Duration: durationpb.New(time.Hour), Reason: "storage is moved",
	}); err != nil {
		t.Fatal(err)
	}
	alike(v1.StatusState_STATUS_STATE_FROZEN, 1)
	g.kill(g.leader())
	alike(v1.StatusState_STATUS_STATE_NO_QUORUM, 2)
}

func TestAMemberWithoutALeaderIsNotReadyAndAnswersAllTheSame(t *testing.T) {
	t.Parallel() // it waits most of the time
	g := startGroup(t, 3, nil)
	alone := g.follower()
	for _, r := range g.members {
		if r != alone {
			g.kill(r)
		}
	}
	b := webClient{g, alone}
	g.until("the member to notice", func() bool {
		code, body := b.as("", "GET", "/readyz", "")
		return code == 503 && strings.Contains(body, "leader")
	})
	if code, body := b.as("", "GET", "/metrics", ""); code != 200 || !strings.Contains(body, `roster_status{state="no_quorum"} 1`) {
		t.Errorf("metrics: %d %s", code, body)
	}
	code, body := b.as("", "POST", "/roster.v1.ClusterService/GetStatus", `{}`)
	if code != 200 || !strings.Contains(body, `"state": "no_quorum"`) {
		t.Errorf("status: %d %s", code, body)
	}
	if code, body := b.as("", "POST", "/roster.v1.NodeService/CordonNode", `{"request_id": "`+g.client("", alone.address).RequestID()+`", "id": "node-1"}`); code != 503 {
		t.Errorf("a write: %d %s", code, body)
	}
}
