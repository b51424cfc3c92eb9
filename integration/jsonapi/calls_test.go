package jsonapi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// needDovecot are the calls that succeed only with Dovecot 2.4 on a shared store. This test gets
// their refusals. The tests of client/jsonform check their answers against the file.
var needDovecot = []string{"UserGroupService/ExplainUser", "UserGroupService/ConfirmFenced"}

// topology has a percentage, label values, durations and enums, which have special forms.
func topology(name, policy string, count int) string {
	return fmt.Sprintf(`# Grüße
name: %s
pools:
  - {name: imap, services: [imap], count: %d, where: {region: [a]}}
  - {name: mx, services: [smtp-inbound], count: 1}
services:
  - {name: imap, floor: 1, drain_timeout: 1m30s}
policy: {max_moving: 100%%, safe_mode_above: 50%%, drain_delay: 0s, down_after: 6s, return_after: 1s, %s}
`, name, count, policy)
}

// story is a cluster of three members and five nodes. node-1 to node-3 can serve imap. node-4 begins
// in observe mode, and has a queue. node-5 takes mail.
type story struct {
	*caller
	agents map[string]*cluster.Agent
	// lastLines has the newest line of each watch, by call. The caller's lock guards it.
	lastLines map[string]answer
}

func TestEveryCallIsAsTheFileDescribesIt(t *testing.T) {
	require.Long(t)
	t.Parallel()
	s := newStory(t)
	s.watchEverything()
	for _, step := range []struct {
		name string
		run  func()
	}{
		{"topologies", s.topologies},
		{"reads", s.reads},
		{"nodes", s.nodes},
		{"queues", s.queues},
		{"rollouts", s.rollouts},
		{"plans", s.plans},
		{"maintenances", s.maintenances},
		{"reports", s.reports},
		{"lost nodes", s.lostNodes},
		{"members", s.members},
		{"refusals", s.refusals},
		{"lost members", s.lostMembers},
		{"an older state", s.olderState},
		{"certificates", s.certificates},
	} {
		began := time.Now()
		step.run()
		t.Logf("%s: %s", step.name, time.Since(began).Round(time.Millisecond))
	}

	if described, public := s.file.Calls(), publicCalls(); !slices.Equal(described, public) {
		t.Errorf("the file has the calls\n%v, and the proto files have\n%v", described, public)
	}
	for _, path := range s.file.Calls() {
		if !s.succeeded[path] && !slices.Contains(needDovecot, strings.TrimPrefix(path, callPrefix)) {
			t.Errorf("%s has never succeeded; fix: call it in a step of this test", path)
		}
	}
	t.Logf("%d of %d calls succeeded; answers and lines by HTTP status: %v", len(s.succeeded), len(s.file.Calls()), s.statuses)
}

// publicCalls returns the paths of all methods that belong on the HTTP port, sorted.
func publicCalls() (paths []string) {
	protoregistry.GlobalFiles.RangeFilesByPackage("roster.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			if service.Name() == "AgentService" || service.Name() == "CertificateService" {
				continue
			}
			for j := range service.Methods().Len() {
				paths = append(paths, fmt.Sprintf("/%s/%s", service.FullName(), service.Methods().Get(j).Name()))
			}
		}
		return true
	})
	slices.Sort(paths)
	return paths
}

func newStory(t *testing.T) *story {
	s := &story{caller: newCaller(t, cluster.New(t, options(3))), agents: map[string]*cluster.Agent{}}
	// No pool has its service, so this daemon never starts, and a move of its queue never ends.
	sender := cluster.Node{ID: "node-4", Region: "b", Zone: "b1", Observe: true, Daemons: []*filev1.DaemonConfig{{
		Driver: "process", Process: &filev1.ProcessConfig{Argv: []string{"/bin/false"}, Queue: []string{"/bin/echo", "1"}},
		Storage: "local", ListQueue: []string{"/bin/true"}, MoveQueue: []string{"/bin/true"},
		Services: []*filev1.ServiceConfig{{Name: "smtp-outbound", Endpoints: []*filev1.EndpointConfig{
			{Host: loopback.Host, Port: uint32(loopback.Ports(t, 1)[0]), Tls: v1.Tls_TLS_NONE},
		}}},
	}}}
	for _, agent := range s.StartAgents(bound,
		cluster.Builtin(t, "node-1", "a", "a1", "imap"), cluster.Builtin(t, "node-2", "a", "a2", "imap"),
		cluster.Builtin(t, "node-3", "a", "a3", "imap"), sender, cluster.Builtin(t, "node-5", "b", "b2", "smtp-inbound"),
	) {
		s.agents[agent.Node.ID] = agent
	}
	return s
}

// watchEverything opens each watch, which then sees all steps until its member is killed.
func (s *story) watchEverything() {
	ctx, cancel := context.WithCancel(s.t.Context())
	var watches sync.WaitGroup
	s.t.Cleanup(func() {
		cancel()
		watches.Wait()
	})
	client := s.clientWith(s.tlsOf(s.Admin()))
	client.Timeout = 0
	s.lastLines = map[string]answer{}
	for _, path := range s.file.Calls() {
		call := strings.TrimPrefix(path, callPrefix)
		if !strings.Contains(call, "/Watch") {
			continue
		}
		watches.Go(func() {
			_ = s.send(ctx, client, call, []byte("{}"), func(line answer) bool { // it ends with a broken connection
				s.mu.Lock()
				defer s.mu.Unlock()
				s.lastLines[call] = line
				return true
			})
		})
	}
}

func (s *story) apply(source string) answer {
	s.t.Helper()
	return s.call("TopologyService/ApplyTopology", object{"source": source, "allow_stop": true}, "revision")
}

func (s *story) settles() {
	s.t.Helper()
	s.until("ClusterService/GetStatus", nil, "is ok and settled", func(a answer) bool {
		return a.at("status.state") == "ok" && a.has("status.settled")
	})
}
