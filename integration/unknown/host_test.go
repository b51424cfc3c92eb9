package unknown

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/builtin"
	"roster/agent/host/procfs"
	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	v1 "roster/proto/roster/v1"
)

const bound = 2 * time.Minute

var (
	fakeDir      string
	fakeStalwart = sync.OnceValues(func() (program.Program, error) { return program.Find(fakeDir) })
)

func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == "serve" {
		serve(os.Args[2], os.Args[3])
	}
	var err error
	if fakeDir, err = os.MkdirTemp("", "roster-unknown"); err != nil {
		panic(err)
	}
	cluster.Main(m, func() { _ = os.RemoveAll(fakeDir) })
}

// serve makes this program a daemon with one service. It never returns.
func serve(service, port string) {
	number, _ := strconv.Atoi(port)
	d, err := builtin.New(daemon.Spec{Services: []*v1.ServiceClaim{
		{Name: service, Endpoints: []*v1.Endpoint{{Service: service, Host: loopback.Host, Port: uint32(number)}}},
	}})
	if err == nil {
		err = d.Set(context.Background(), daemon.Set{service: daemon.Open})
	}
	if err != nil {
		panic(err)
	}
	time.Sleep(10 * time.Minute) // it ends by itself if its test was killed
	os.Exit(1)
}

// tools are the programs that the agent finds first on a host. "fails NAME" succeeds while
// the test has broken NAME.
var tools = map[string]string{
	"fails":  `test -e @dir/broken-$1`,
	"count":  `! fails $1 && { cat @dir/count-$1 2>/dev/null || echo 0; }`,
	"health": `! fails health || exit 2`,
	"serve":  `echo $$ >@dir/pid; exec @self serve @service @port`,
	"start":  `serve >/dev/null 2>&1 & until status >/dev/null; do sleep 0.05; done`,
	"stop":   `kill $(cat @dir/pid); rm @dir/pid`,
	"status": `fails unit && exit 4; cat @dir/pid 2>/dev/null || exit 3`,
	"systemctl": `case $1 in show) fails unit && exit 1
  echo LoadState=loaded; pid=$(status) && printf 'ActiveState=active\nMainPID=%s\n' $pid || echo ActiveState=inactive;;
start|stop) $1;; esac`,
	"journalctl": `true`,
	"doveadm":    `exit 67`,
	"doveconf":   `! fails health && echo base_dir = @dir`,
	"postconf": `case $* in
*-xh\ queue_directory) ! fails queue && echo @dir/spool;;
*) ! fails health && echo queue_directory = @dir/spool;; esac`,
}

// mailHost is a cluster with the node "mail", whose daemon is under test, and a healthy node.
type mailHost struct {
	*cluster.Cluster
	t     *testing.T
	dir   string
	agent *cluster.Agent
	fill  *strings.Replacer
}

func (h *mailHost) write(name, text string) {
	h.t.Helper()
	path := filepath.Join(h.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		h.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(h.fill.Replace(text)), 0o700); err != nil {
		h.t.Fatal(err)
	}
}

func (h *mailHost) path() string { return "PATH=" + h.dir + "/bin:" + os.Getenv("PATH") }

const password = "gondola 7 quartz xylem"

// newMailHost prepares the host. Its agent does not run yet.
func newMailHost(t *testing.T, d subject) *mailHost {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	h := &mailHost{Cluster: cluster.New(t, cluster.Options{Members: 1, Plain: true, Heartbeat: time.Second / 2}), t: t, dir: loopback.Dir(t)}
	port := loopback.Range(t, 3)
	words := []string{"@dir", h.dir, "@self", self, "@service", d.service, "@port", fmt.Sprint(port), "@manage", fmt.Sprint(port + 1)}
	if strings.Contains(d.config, "stalwart: ") {
		stalwart, err := fakeStalwart()
		if err != nil {
			t.Fatal(err)
		}
		if stalwart.Real() {
			t.Skip("this host has no database for the real Stalwart")
		}
		words = append(words, "@stalwart", stalwart.Path)
	}
	h.fill = strings.NewReplacer(words...)
	for name, script := range tools {
		h.write("bin/"+name, "#!/bin/sh\n"+script+"\n")
	}
	for _, folder := range []string{"maildrop", "deferred", "incoming", "active"} {
		if err := os.MkdirAll(filepath.Join(h.dir, "spool", folder), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range d.files {
		h.write(name, text)
	}
	h.answerLookups()
	t.Cleanup(h.endDaemons)
	h.agent = h.AddAgent(cluster.Node{ID: "mail", Within: func(argv ...string) []string { return append([]string{"env", h.path()}, argv...) }})
	return h
}

// answerLookups stands in for Dovecot's auth process.
func (h *mailHost) answerLookups() {
	listener, err := net.Listen("unix", h.dir+"/auth-userdb")
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			answer := "NOTFOUND"
			if _, err := os.Stat(h.dir + "/broken-health"); err == nil {
				answer = "FAIL"
			}
			_, _ = conn.Read(make([]byte, 1024))
			_, _ = fmt.Fprintf(conn, "%s\t1\n", answer)
			_ = conn.Close()
		}
	}()
}

// configure writes the agent's config. endpoint has further keys of the daemon's endpoint.
func (h *mailHost) configure(d subject, endpoint string) {
	text := fmt.Sprintf("node: mail\ndir: %s\nmembers: [%s]\nprobe_interval: 1s\ndaemons:\n  - {%s,\n"+
		"     services: [{name: @service, endpoints: [{host: 127.0.0.1, port: @port%s}]}%s]}\n",
		h.agent.Data, h.Members[0].Address, d.config, endpoint, d.more)
	if err := os.WriteFile(h.agent.Config, []byte(h.fill.Replace(text)), 0o600); err != nil {
		h.t.Fatal(err)
	}
}

// endDaemons ends the processes that the agent has left. They run in its data folder.
func (h *mailHost) endDaemons() {
	for _, id := range procfs.All() {
		if dir, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", id.PID)); strings.HasPrefix(dir, h.Dir+"/") {
			_ = syscall.Kill(id.PID, syscall.SIGKILL)
		}
	}
}
