package rpc

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/proto/enum"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/traffic/backends"
)

// threeServe returns the endpoint service of a cluster in which a, b and c serve imap.
func threeServe(t *testing.T) (*Endpoints, *fixture.Log) {
	log := fixture.New(t)
	log.Apply("name: all\npools: [{name: all, services: [imap], all: true}]\n")
	for _, id := range []string{"a", "b", "c"} {
		log.Register(id, "imap")
		log.Move(id, v1.Action_ACTION_START, "all", "test", "imap")
		log.Obey(id)
	}
	return &Endpoints{Machine: log.Machine, Backends: new(backends.Source)}, log
}

func failCheck(log *fixture.Log, id string) {
	n := log.Machine.State().Node(id)
	reports := fixture.Reports(n)
	reports[0].CheckFailed = true
	log.Must(fsm.Command(&storev1.ReportNode{Id: id, Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration(), Reports: reports}))
}

func verdictOf(s interface {
	GetVerdict() v1.Verdict
	GetGetsClients() bool
},
) string {
	return enum.Word(s.GetVerdict()) + map[bool]string{true: "+", false: "-"}[s.GetGetsClients()]
}

func TestAWatchOfEndpointsSendsANodeWhoseClientsDependOnAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, log := threeServe(t)
		failCheck(log, "a")
		seen, from := map[string]string{}, &v1.WatchEndpointsRequest{}
		watch := func(s grpc.ServerStreamingServer[v1.WatchEndpointsResponse]) error { return e.WatchEndpoints(from, s) }
		want := func(messages []*v1.WatchEndpointsResponse, a, b string) {
			t.Helper()
			for _, m := range messages {
				for _, n := range m.GetNodes() {
					seen[n.GetNode()] = verdictOf(n.GetEndpoints()[0])
				}
				from = &v1.WatchEndpointsRequest{AfterIndex: m.GetIndex(), Epoch: m.GetEpoch()}
			}
			if !maps.Equal(seen, map[string]string{"a": a, "b": b, "c": "ready+"}) {
				t.Errorf("the watcher sees %v, want %s and %s", seen, a, b)
			}
		}
		_ = watching(t, watch, func(next func() []*v1.WatchEndpointsResponse) { // it ends with its context
			want(next(), "sick-", "ready+")
			failCheck(log, "b")
			want(next(), "sick+", "sick+")
		})
		log.Obey("b") // while the watcher is away
		_ = watching(t, watch, func(next func() []*v1.WatchEndpointsResponse) { want(next(), "sick-", "ready+") })
	})
}

func TestAWatchOfBackendsSendsEachNewAnswerAndNoOlderOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, log := threeServe(t)
		state := log.Machine.State()
		from := &v1.WatchBackendsRequest{AfterIndex: state.Index() + 1, Epoch: state.Cluster().GetEpoch()}
		watch := func(s grpc.ServerStreamingServer[v1.WatchBackendsResponse]) error {
			return (&backendServer{Member: e.Member}).WatchBackends(from, s)
		}
		_ = watching(t, watch, func(next func() []*v1.WatchBackendsResponse) { // it ends with its context
			for i, step := range []struct {
				do   func()
				want string
			}{
				{func() {}, "[]"},
				{func() { failCheck(log, "a") }, "[sick- ready+ ready+]"},
				{func() { log.Register("d", "pop3") }, "[]"},
				{func() { log.SetState("b", v1.NodeState_NODE_STATE_DOWN) }, "[sick- silent- ready+]"},
			} {
				step.do()
				time.Sleep(time.Second)
				var got []string
				for _, m := range next() {
					for _, s := range m.GetTraffic().GetBackends()[0].GetServers() {
						got = append(got, verdictOf(s))
					}
				}
				if fmt.Sprint(got) != step.want {
					t.Errorf("step %d: %s, want %s", i, strings.Join(got, " "), step.want)
				}
			}
		})
	})
}
