package users

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

// fixture is a cluster with Dovecots on one store. Members, balancer and clients are at netns.Hub.
type fixture struct {
	*site.Site
	demand
	t *testing.T
	// shared is the folder that all hosts see as /shared.
	shared  string
	nodes   []*host
	watcher *watcher
	load    *load
	proxy   *haproxy.Proxy
	// excused has the attempts of LMTP that got no answer in an outage.
	excused []string
	// current is the program of this build, if the site has begun with a release.
	current string
}

// newFixture returns nil in the test's own process, which runs the test again in its own network.
// prepare runs before the member starts.
func newFixture(t *testing.T, d demand, prepare ...func(*fixture)) *fixture {
	t.Helper()
	require.HAProxy(t)
	require.Daemons(t)
	network, inside := netns.Enter(t)
	if !inside {
		return nil
	}
	s := &fixture{demand: d, t: t, watcher: &watcher{visits: map[string][]*visit{}}}
	for _, step := range prepare {
		step(s)
	}
	s.Site = site.On(t, network, site.OwnAuthority())
	s.shared = filepath.Join(s.Dir, "shared")
	self, err := os.Executable()
	must(t, err)
	site.Exec(s.t, "install", "-D", self, s.shared+"/bin/console")
	site.Exec(s.t, "install", cluster.Binary(t), s.shared+"/bin/roster")
	site.Exec(s.t, "install", "-d", "-m", "777", s.shared+"/mail", s.shared+"/log")
	must(t, accounts.WriteSQLite(s.shared, "/shared"))
	// On a disk, each fsync would wait for the writes of other tests.
	site.Exec(s.t, "mount", "-t", "tmpfs", "-o", "mode=777", "none", s.shared+"/mail")
	t.Cleanup(func() {
		site.Exec(s.t, "umount", "--lazy", s.shared+"/mail")
		if t.Failed() {
			out, _ := exec.Command("sh", "-c", `cd "$0"/log; for f in *; do grep -Hv Info: $f | tail -n 12; done`, s.shared).Output()
			t.Logf("ends of the logs in %s:\n%s", s.shared, out)
		}
	})
	return s
}

func (s *fixture) nextName() string { return fmt.Sprintf("mail-%d", len(s.nodes)+1) }

// watch adds a host to the nodes, and lets the watcher look at it.
func (s *fixture) watch(h *host, pause time.Duration) {
	s.nodes = append(s.nodes, h)
	var running sync.WaitGroup
	running.Go(func() { s.watcher.watch(s.t.Context(), h, pause) })
	s.t.Cleanup(running.Wait)
}

// must repeats a command until it succeeds, since the report that it needs may still be on its way.
func (s *fixture) must(args ...string) {
	s.t.Helper()
	s.Order(patience, args...)
}

// topology returns the command that applies a pool of all nodes so far. users may be empty.
func (s *fixture) topology(users string) []string {
	if users != "" {
		users = ", users: " + users
	}
	file := s.File("mail.yaml", fmt.Sprintf(`name: mail
pools: [{name: mailbox, services: [imap, pop3, lmtp], count: %d%s}]
services: [{name: imap, drain_timeout: 30s}]
policy: {drain_delay: 2s, return_after: 10s}
`, len(s.nodes), users))
	return []string{"topology", "apply", "-f", file, "--yes"}
}

func (s *fixture) apply(users string) {
	s.t.Helper()
	s.must(s.topology(users)...)
	s.Settled(bound, "mail")
}

// balance starts HAProxy with the rendered config.
func (s *fixture) balance() {
	s.t.Helper()
	s.proxy = haproxy.Follow(s.t, s.Background, haproxy.AsRendered, haproxy.NoHeader, "--bind", netns.Hub, "--port", "lmtp=24")
	s.proxy.Await("imap", names(s.nodes)...)
	s.proxy.Await("lmtp", names(s.nodes)...)
}

func names(hosts []*host) (all []string) {
	for _, h := range hosts {
		all = append(all, h.name)
	}
	return all
}

// status has the keys of `roster status -o json` that these tests read.
type status struct {
	State    string `json:"state"`
	Settled  bool   `json:"settled"`
	Offline  int    `json:"offline_user_groups"`
	Schema   int    `json:"schema"`
	SafeMode any    `json:"safe_mode"`
	Survival struct {
		AnyNode bool `json:"any_node"`
	} `json:"survival"`
	// groups has `user_groups` of `roster node list`, and down the nodes that are down there.
	groups map[string]int
	down   map[string]bool
}

func (s *fixture) status() (st status, err error) {
	var list struct {
		Nodes []struct {
			ID, State string
			Groups    int `json:"user_groups"`
		}
	}
	if err := s.JSON(&list, "node", "list"); err != nil {
		return st, err
	}
	st.groups, st.down = map[string]int{}, map[string]bool{}
	for _, n := range list.Nodes {
		st.groups[n.ID], st.down[n.ID] = n.Groups, n.State == "down"
	}
	err = s.JSON(&st, "status")
	return st, err
}

func (s *fixture) await(what string, holds func(status) bool) {
	s.t.Helper()
	err := await.Holds(bound, time.Second, func() error {
		st, err := s.status()
		if err == nil && !holds(st) {
			return fmt.Errorf("%+v", st)
		}
		return err
	})
	if err != nil {
		s.t.Fatalf("%s: still not after %v: %v\n%s", what, bound, err, s.CLI("status"))
	}
}

// awaitOwners waits until these nodes share all groups evenly.
func (s *fixture) awaitOwners(owners ...*host) {
	s.t.Helper()
	s.await(fmt.Sprint(names(owners), " have all groups"), func(st status) bool {
		sum := 0
		for _, h := range owners {
			if st.groups[h.name] < 256/len(owners) {
				return false
			}
			sum += st.groups[h.name]
		}
		return sum == 256 && st.Offline == 0
	})
}

// long runs a command that takes minutes.
func (s *fixture) long(args ...string) {
	s.t.Helper()
	p := s.Background(args[0], args...)
	await.True(s.t, 3*bound, strings.Join(args, " "), func() bool { return !p.Running() })
	if p.ExitCode() != 0 {
		s.t.Fatalf("%s\n%s", p.Output(), s.CLI("status"))
	}
}

// powerSwitch stands for the management boards of the nodes.
type powerSwitch struct {
	// broken makes every call fail.
	broken atomic.Bool
	// calls does not count tests.
	calls atomic.Int32
}

// switchOff is a script that powers off the node whose name is in its arguments. With the word status, it only asks.
const switchOff = `#!/bin/bash
[[ $* =~ mail-[0-9] ]] && exec 3<>/dev/tcp/` + netns.Hub + `/623 || exit
path=$BASH_REMATCH
[[ $* != *status* ]] || path=status
printf 'POST /%s HTTP/1.0\r\n\r\n' "$path" >&3
grep -q '200 OK' <&3 || { echo 'the switch refuses'; exit 1; }
`

func (h *host) installSwitch(path string) {
	h.write(path, switchOff)
	h.sh("chmod +x " + path)
}

// powerSwitch serves switchOff for the nodes so far, and installs that script on them.
func (s *fixture) powerSwitch(path string) *powerSwitch {
	s.t.Helper()
	p, nodes := &powerSwitch{}, slices.Clone(s.nodes)
	mux := http.NewServeMux()
	mux.HandleFunc("/status", func(w http.ResponseWriter, _ *http.Request) {
		if p.broken.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	for _, h := range nodes {
		h.installSwitch(path)
		mux.HandleFunc("/"+h.name, func(w http.ResponseWriter, _ *http.Request) {
			defer p.calls.Add(1)
			if p.broken.Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			h.powerOff()
		})
	}
	listener, err := net.Listen("tcp", netns.Hub+":623")
	must(s.t, err)
	go func() { _ = http.Serve(listener, mux) }()
	s.t.Cleanup(func() { _ = listener.Close() })
	return p
}
