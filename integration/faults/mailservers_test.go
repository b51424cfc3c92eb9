package faults

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/site"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const gate = v1.ChangeMode_CHANGE_MODE_GATE

// mailServers are the Stalwart processes of a testbed, one on each node.
type mailServers struct {
	program string
	store   *fakestalwart.Store
}

const password = "correct horse"

// runStalwart gives each node a Stalwart instead of the builtin servers. dir is for the
// program, its store and its configuration. The checker watches only IMAP, since
// Stalwart refuses SMTP clients that connect so often.
func (s *testbed) runStalwart(dir string, nodes []cluster.Node, mode v1.ChangeMode) (run, watched []cluster.Node) {
	s.t.Helper()
	found, err := program.Find(dir)
	if err != nil {
		s.t.Fatal(err)
	}
	if found.Real() {
		s.t.Skip("only the fake's store can be away")
	}
	s.program = found.Path
	store := filepath.Join(dir, "store")
	if s.store, err = fakestalwart.OpenStore(store); err != nil {
		s.t.Fatal(err)
	}
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			s.t.Fatal(err)
		}
		return path
	}
	secret, config := file("password", password), file("config.json", program.Stores{}.Config())
	run, watched = slices.Clone(nodes), slices.Clone(nodes)
	for i, n := range nodes {
		s.t.Cleanup(s.hosts[n.ID].Crash) // mail servers outlive their agents
		var services []*filev1.ServiceConfig
		for _, service := range n.Services {
			services = append(services, &filev1.ServiceConfig{Name: service.Name, Endpoints: []*filev1.EndpointConfig{{Host: n.Host, Port: uint32(service.Port)}}})
		}
		watched[i].Services = n.Services[:1]
		run[i].Services = nil
		run[i].Daemons = []*filev1.DaemonConfig{{
			Driver: "stalwart", Storage: "postgresql", ChangeMode: mode, Services: services,
			Check: &filev1.CheckConfig{Interval: durationpb.New(time.Second)},
			Stalwart: &filev1.StalwartConfig{
				Program: s.program, Config: config, Hostname: n.ID + ".example.test",
				Admin: "admin", PasswordFile: secret, Env: map[string]string{"FAKE_STORE": store}, AllowRecoveryAdmin: true,
			},
		}}
	}
	return run, watched
}

// serving returns the nodes that serve imap.
func (s *testbed) serving() []string {
	s.t.Helper()
	return site.NodesServing(s.MustAssignments(), "imap")
}

// free returns a node that serves nothing.
func (s *testbed) free() string {
	s.t.Helper()
	serving := s.serving()
	for _, id := range slices.Sorted(maps.Keys(s.Agents)) {
		if !slices.Contains(serving, id) {
			return id
		}
	}
	s.t.Fatalf("every node serves: %q", serving)
	return ""
}

// servers returns the process ids of the mail servers, by node.
func (s *testbed) servers() map[string][]int {
	s.t.Helper()
	all := make(map[string][]int)
	for node := range s.Agents {
		for _, id := range s.hosts[node].Processes() {
			if program, err := os.Readlink(filepath.Join("/proc", strconv.Itoa(id), "exe")); err == nil && program == s.program && !netns.AsksVersion(id) {
				all[node] = append(all[node], id)
			}
		}
	}
	return all
}

// onlyChanged fails the test if the mail server of any other node was replaced.
func (s *testbed) onlyChanged(before map[string][]int, when string, nodes ...string) {
	s.t.Helper()
	now := s.servers()
	for id := range s.Agents {
		if !slices.Contains(nodes, id) && !slices.Equal(before[id], now[id]) {
			s.t.Errorf("%s, the mail server of %s was %v and is %v", when, id, before[id], now[id])
		}
	}
}

// untilReason waits until status has one sentence with this code and all these values.
func (s *testbed) untilReason(code string, values ...string) {
	s.t.Helper()
	status := s.Until(site.Bound, fmt.Sprintf("status says %s %q", code, values), func(now *cluster.Status) error {
		if !now.Sentences.Include(code, values...) {
			return fmt.Errorf("%s: %v", now.State, now.Sentences)
		}
		return nil
	})
	s.t.Logf("%s: %s", status.State, strings.ReplaceAll(status.Sentences.String(), " / ", "\n  "))
}

// settled waits until as many nodes serve as at the start, and no move is left to do.
// It returns these nodes.
func (s *testbed) settled(when string) []string {
	s.t.Helper()
	s.Until(site.Bound, when+", all is well", site.ReadyAgain(s.ready))
	return s.serving()
}
