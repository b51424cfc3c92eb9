package morning

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// The agents know these secrets. Each text that a test must not find has the word "hidden".
const (
	firstPassword  = "hidden/first+pw"
	secondPassword = `hidden "2nd" pw`
	token          = "hidden-t0ken"
	logLine        = "queued from=<hidden.anna@example.org> to=hidden.bob@example.net with " + token
)

const (
	// unknownSecrets are in the output of a check, and in no file that an agent reads.
	unknownSecrets = "bind_pw = unknown1 -punknown2 a LOGIN probe unknown3 (unknown4)"
	markup         = "<!channel> <https://example.org|here> @all [here](https://example.org) &lt;"
)

// privateDaemons have a check that prints a file, a login, and a process that logs a line before it ends.
const privateDaemons = `daemons:
  - name: store
    driver: builtin
    services: [{name: imap, endpoints: [{host: HOST, port: PORT1}]}]
    check: {interval: 1s, command: [sh, -c, '! cat DIR/output 2>/dev/null']}
  - name: unused
    driver: builtin
    services: [{name: pop3, endpoints: [{host: HOST, port: PORT2}]}]
    check: {user: probe@example.org, password_file: DIR/password}
  - name: sender
    driver: process
    storage: shared
    services: [{name: smtp-outbound}]
    process:
      argv: [sh, -c, 'until cat DIR/log 2>/dev/null; do [ -d DIR ] || exit; sleep 0.2; done; exit 1']
      env: {API_TOKEN: ` + token + `}
`

// host is a node with privateDaemons.
type host struct {
	t     *testing.T
	dir   string
	agent *cluster.Agent
}

func addHost(t *testing.T, c *cluster.Cluster, id, zone string) host {
	h, ports := host{t: t, dir: t.TempDir()}, loopback.Ports(t, 2)
	h.write("password", firstPassword)
	text := strings.NewReplacer("HOST", loopback.Host, "PORT1", fmt.Sprint(ports[0]), "PORT2", fmt.Sprint(ports[1]), "DIR", h.dir).Replace(privateDaemons)
	var config filev1.AgentConfig
	if err := new(strictyaml.Schema).Read("agent.yaml", []byte(text), &config).Err(); err != nil {
		t.Fatal(err)
	}
	h.agent = c.AddAgent(cluster.Node{ID: id, Region: "a", Zone: zone, Daemons: config.GetDaemons()})
	return h
}

// write replaces a file of the host at once.
func (h host) write(name, line string) {
	path := filepath.Join(h.dir, name)
	if err := os.WriteFile(path+".new", []byte(line+"\n"), 0o600); err != nil {
		h.t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		h.t.Fatal(err)
	}
}

// startHosts starts two hosts, and returns the first. Its agent runs a program.
func startHosts(t *testing.T, program string) (*cluster.Cluster, host) {
	c := cluster.New(t, cluster.Options{Members: 1})
	first, second := addHost(t, c, "mail-1", "a1"), addHost(t, c, "mail-2", "a2")
	first.agent.Replace(program)
	second.agent.Start()
	c.AwaitAgents(bound, first.agent, second.agent)
	topology := "name: t\npools: [{name: all, services: [imap, smtp-outbound], all: true}]\n"
	c.CLI("topology", "apply", "--yes", "-f", c.File("t.yaml", topology)).OK(t)
	c.Settled(bound, "t")
	return c, first
}

// startChat runs a recipe against a mock. The result waits for a message with a text, and returns all messages.
func startChat(t *testing.T, c *cluster.Cluster, page string, env ...string) (await func(text string) string) {
	var mu sync.Mutex
	var all string
	chat := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message struct{ Text string }
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			t.Error(err)
		}
		mu.Lock()
		defer mu.Unlock()
		all += message.Text + "\n"
	}))
	t.Cleanup(chat.Close)
	dir := t.TempDir()
	startRecipe(t, c, page, dir, chat.URL, env...)
	nextPosition(t, dir, "")
	return func(text string) string {
		return awaitText(t, "the chat", text, func() string {
			mu.Lock()
			defer mu.Unlock()
			return all
		})
	}
}

func awaitText(t *testing.T, place, text string, read func() string) (whole string) {
	t.Helper()
	cluster.Until(t, bound, place+" has "+text, func() error {
		if whole = read(); !strings.Contains(whole, text) {
			return fmt.Errorf("it has %s", whole)
		}
		return nil
	})
	return whole
}

func awaitScreen(t *testing.T, c *cluster.Cluster, text string, args ...string) string {
	t.Helper()
	return awaitText(t, strings.Join(args, " "), text, func() string { return c.CLI(args...).Stdout })
}

// archiveOf returns the text of all files of `roster debug`.
func archiveOf(t *testing.T, c *cluster.Cluster, flags ...string) string {
	path := filepath.Join(t.TempDir(), "debug.tar.gz")
	if r := c.CLI(append([]string{"debug", path}, flags...)...); r.Code != 0 {
		t.Error(r)
	}
	text, err := exec.Command("tar", "xzOf", path).Output()
	if err != nil {
		t.Error(err)
	}
	return string(text)
}

func lacks(t *testing.T, place, text, pattern string) {
	t.Helper()
	if found := regexp.MustCompile(`.{0,60}(` + pattern + `).{0,60}`).FindString(text); found != "" {
		t.Errorf("%s has %s", place, found)
	}
}

func has(t *testing.T, place, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s lacks %q: %.600s", place, part, text)
		}
	}
}

func TestOutputReachesTheArchiveAndTheWebhookOnlyOnRequest(t *testing.T) {
	require.Long(t)
	require.Daemons(t) // `make setup` installs jq and curl with them
	c, h := startHosts(t, cluster.Binary(t))
	plain, asking := startChat(t, c, recipe), startChat(t, c, recipe, "WITH_OUTPUT=1")
	h.write("output", markup+" "+unknownSecrets+"; fix: try unknown5")

	posts := plain("exit status 1")
	lacks(t, "the chat", posts, `unknown\d`)
	has(t, "the chat", posts, "mail-1", "output left out", "roster incident get")
	posts = asking("unknown4")
	// Slack reads <…>. Mattermost also reads mentions and Markdown. Both show entities as characters.
	lacks(t, "the chat that asks", posts, `[<>]|@\w|\]\(`)
	has(t, "the chat that asks", strings.ReplaceAll(html.UnescapeString(posts), "\u200b", ""), markup)

	for _, args := range [][]string{{"node", "get", "mail-1"}, {"status"}, {"status", "-o", "json"}, {"incident", "get", "1"}, {"event", "list", "-o", "json"}} {
		awaitScreen(t, c, "unknown4", args...)
	}
	archive := archiveOf(t, c)
	lacks(t, "the archive", archive, `unknown\d`)
	has(t, "the archive", archive, "exit status 1", "output left out", "--with-output")
	has(t, "the archive that asks", archiveOf(t, c, "--with-output"), "unknown4")
}

func TestKnownSecretsAndAddressesDoNotLeaveTheAgent(t *testing.T) {
	require.Long(t)
	c, h := startHosts(t, cluster.Binary(t))
	plainLogin := base64.StdEncoding.EncodeToString([]byte("\x00probe@example.org\x00" + firstPassword))
	h.write("password", secondPassword)
	// The agent keeps only the end of this output, and cuts it within the first password.
	end := fmt.Sprintf(" %s (%s) [%s] {%s} the-end", plainLogin, url.QueryEscape(firstPassword), secondPassword, token)
	h.write("output", strings.Repeat("x", 300)+firstPassword+strings.Repeat(".", 200-len(end)-len("first+pw"))+end)
	awaitScreen(t, c, "the-end", "incident", "list", "-o", "json")
	h.write("log", logLine)
	awaitScreen(t, c, "queued", "event", "list", "-o", "json")

	private := `hidden|first\+|2nd|` + plainLogin[len(plainLogin)-16:]
	for _, args := range [][]string{{"status"}, {"node", "list"}, {"event", "list"}, {"incident", "list"}} {
		lacks(t, args[0], c.CLI(append(args, "-o", "json")...).Stdout, private)
	}
	archive := archiveOf(t, c, "--with-output")
	lacks(t, "the archive that asks", archive, private)
	has(t, "the archive that asks", archive, "the-end", "queued")

	// This process has never read the first password.
	h.write("output", "with "+secondPassword+" and "+token)
	for _, format := range []string{"table", "json"} {
		r := cluster.Run(t, "agent", "check", "--config", h.agent.Config, "-o", format)
		lacks(t, "agent check", r.Stdout+r.Stderr, private)
		has(t, "agent check", r.Stdout, "API_TOKEN", "exit status 1")
	}
}
