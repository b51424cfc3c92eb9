// Package morning tests what an operator reads after a failure, with real members and agents: incidents,
// their webhook, and the archive of `roster debug`.
package morning

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/internal/slice"
)

func TestMain(m *testing.M) { cluster.Main(m) }

const bound = 2 * time.Minute

func start(t *testing.T) (*cluster.Cluster, []*cluster.Agent) {
	c := cluster.New(t, cluster.Options{})
	agents := c.StartAgents(bound, cluster.Builtin(t, "mail-1", "a", "a1", "imap"), cluster.Builtin(t, "mail-2", "a", "a2", "imap"))
	topology := "# secret-in-a-comment\nname: t\npools: [{name: all, services: [imap], all: true}]\n"
	c.CLI("topology", "apply", "--yes", "-f", c.File("t.yaml", topology)).OK(t)
	c.Settled(bound, "t")
	return c, agents
}

// recipe is the page with the script for a webhook.
const recipe = "../../docs/operate/monitoring.md"

// startRecipe runs the script of a page as a viewer, and returns a function that ends it.
func startRecipe(t *testing.T, c *cluster.Cluster, path, dir, webhook string, env ...string) (stop func()) {
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	_, script, _ := strings.Cut(string(page), "```bash\n")
	script, _, _ = strings.Cut(script, "```")
	files := c.Certs("viewer", "chat")
	members := slice.Map(c.Members, func(m *cluster.Member) string { return m.Address })
	cmd := exec.Command("bash", "-c", `roster() { "$PROGRAM" "$@"; }`+"\n"+script)
	cmd.Dir, cmd.Stderr, cmd.SysProcAttr = dir, os.Stderr, &syscall.SysProcAttr{Setpgid: true}
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "PROGRAM=" + cluster.Binary(t), "WEBHOOK=" + webhook,
		"ROSTER_MEMBERS=" + strings.Join(members, ","), "ROSTER_CA=" + files.CA, "ROSTER_CERT=" + files.Cert, "ROSTER_KEY=" + files.Key,
	}
	cmd.Env = append(cmd.Env, env...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	stop = sync.OnceFunc(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // it may have ended
		_ = cmd.Wait()                                      // it was killed
	})
	t.Cleanup(stop)
	return stop
}

// nextPosition waits until the script has stored another position, and returns it.
func nextPosition(t *testing.T, dir, before string) (position string) {
	cluster.Until(t, bound, "the script stores its position", func() error {
		text, _ := os.ReadFile(filepath.Join(dir, "posted"))
		if position = string(text); position == "" || position == before {
			return errors.New("it is the same")
		}
		return nil
	})
	return position
}

func TestTheWebhookGetsTheBeginningAndTheEndOfAnIncident(t *testing.T) {
	require.Long(t)
	require.Daemons(t) // `make setup` installs jq and curl with them
	c, agents := start(t)
	posts, calls := make(chan string, 100), atomic.Int32{}
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var message struct{ Text string }
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil || calls.Add(1) == 1 {
			w.WriteHeader(http.StatusServiceUnavailable) // the script must try again
			return
		}
		posts <- message.Text
	}))
	defer chat.Close()
	dir := t.TempDir()
	stop := startRecipe(t, c, recipe, dir, chat.URL)
	position := nextPosition(t, dir, "")
	// awaitPost skips only posts about a worse effect, since their number depends on the timing.
	awaitPost := func(want string) {
		t.Helper()
		for {
			select {
			case text := <-posts:
				if regexp.MustCompile(want).MatchString(text) {
					return
				}
				if !strings.Contains(text, "got worse") {
					t.Fatalf("the message %q does not match %s", text, want)
				}
			case <-time.After(bound):
				t.Fatalf("no message matches %s", want)
			}
		}
	}

	agents[1].Kill()
	awaitPost("1 began.*mail-2.*imap")
	nextPosition(t, dir, position)
	agents[0].Kill()
	awaitPost("1 got worse.*no node is ready")
	stop()
	leader := c.Leader(bound)
	leader.Stop()
	leader.Start()
	agents[0].Start()
	agents[1].Start()
	startRecipe(t, c, recipe, dir, chat.URL)
	awaitPost("1 is over.*mail-2.*imap")

	screens := c.CLI("incident", "list", "--since", "1h").OK(t).Stdout + c.CLI("incident", "get", "1").OK(t).Stdout
	t.Log("\n" + screens)
}

func TestOnlyAnAdminGetsTheArchiveAndNeedsNoLeader(t *testing.T) {
	require.Long(t)
	c, _ := start(t)
	c.CLI("node", "cordon", "mail-1", "--reason", "see postgres://mail:secret-in-a-reason@db").OK(t)
	archive, operator := filepath.Join(t.TempDir(), "debug.tar.gz"), c.Certs("operator", "bob")
	if r := c.CLI("debug", archive, "--cert", operator.Cert, "--key", operator.Key); r.Code == 0 {
		t.Fatalf("an operator gets %s", r)
	}
	c.Members[0].Kill()
	c.Members[1].Kill()
	cluster.Until(t, bound, "the last member refuses ordinary calls", func() error {
		if r := c.CLI("node", "list"); !strings.Contains(r.Stderr, "revocations") {
			return fmt.Errorf("%s", r)
		}
		return nil
	})
	var list struct{ Incidents []struct{ Kind string } }
	if err := c.JSON(&list, "incident", "list"); err != nil || len(list.Incidents) == 0 || list.Incidents[0].Kind != "unknown" {
		t.Errorf("the incidents are %v: %v", list, err)
	}
	t.Log(c.CLI("debug", archive).OK(t))
	read := func(names ...string) string {
		text, err := exec.Command("tar", append([]string{"xzOf", archive}, names...)...).Output()
		if err != nil {
			t.Errorf("%v: %v", names, err)
		}
		return string(text)
	}
	last := "members/" + c.Members[2].Name
	for name, want := range map[string]string{
		"version.json": "version", "topology.json": "imap", "nodes.json": "mail-2", "events.json": "node.cordoned", "missing.txt": c.Members[0].Name,
		last + "/status.json": "services", last + "/goroutines.txt": "(*Member).relay", last + "/metrics.txt": "roster_sessions",
	} {
		if !strings.Contains(read("roster-debug/"+name), want) {
			t.Errorf("%s lacks %q", name, want)
		}
	}
	if found := regexp.MustCompile(`secret-in|PRIVATE KEY|"source"|\(0x\w+`).FindString(read()); found != "" {
		t.Errorf("the archive has %q", found)
	}
	if r := c.CLI("debug", archive); r.Code == 0 || read() == "" {
		t.Errorf("an existing file gives %s", r)
	}
}
