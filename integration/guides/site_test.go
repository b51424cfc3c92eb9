package guides

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/systemd"
)

const (
	bound = 2 * time.Minute
	pace  = 300 * time.Millisecond

	password = "Correct-horse-7-battery"
)

// site is the hosts of a guide, with the names and addresses that the pages use.
type site struct {
	t                *testing.T
	network          *netns.Network
	hosts            map[string]*systemd.Host
	nets             map[string]*netns.Host
	nodes, balancers []string
	// shared is the folder that all hosts see as /shared.
	shared string
	// tokens has the last token of each kind that a command printed.
	tokens map[string]string
	// printed has the lines that commands have printed for pasting, oldest first.
	printed []string
	// output is that of the last block with commands.
	output string
	// changes are pairs of old and new text, for what only this guide substitutes.
	changes []string
	// effort is that of the blocks that were followed so far.
	effort manual.Effort
}

func address(host string) string {
	switch host {
	case "store":
		return "10.0.0.10"
	case "lb":
		return "10.0.0.9"
	case "lb-b":
		return "10.0.0.8"
	case "lb-c":
		return "10.0.0.7"
	case "client":
		return "10.0.0.100"
	}
	return "10.0.0.1" + strings.TrimPrefix(host, "mail-")
}

// boot boots fresh hosts. The client has only a network.
func boot(t *testing.T, network *netns.Network, dir string, g guide) *site {
	t.Helper()
	s := &site{t: t, network: network, shared: t.TempDir(), tokens: map[string]string{}, hosts: map[string]*systemd.Host{}, nets: map[string]*netns.Host{}}
	known := "127.0.0.1 localhost\n"
	for _, name := range append([]string{"client"}, g.hosts...) {
		known += fmt.Sprintf("%s %s.example.org %[2]s\n", address(name), name)
		s.nets[name] = network.Host()
		s.nets[name].Run("ip", "address", "add", address(name)+"/24", "dev", "eth0")
	}
	if err := os.Chmod(s.shared, 0o777); err != nil { // it is the fake's store, and Stalwart has its own user
		t.Fatal(err)
	}
	for _, name := range g.hosts {
		root, units := "debian", []string{"ssh.service"}
		if name == g.debian13 {
			root, units = "trixie", []string{"postfix.service", "dovecot.service"}
		}
		h := systemd.BootSharing(t, filepath.Join(dir, root), s.shared, s.nets[name], map[string]string{"/etc/hosts": known}, units...)
		h.Run("hostname", name)
		h.Run("sh", "-c", `echo 'APT::Get::Assume-Yes "true";' >/etc/apt/apt.conf.d/yes`)
		s.hosts[name] = h
		if strings.HasPrefix(name, "mail-") {
			s.nodes = append(s.nodes, name)
		} else if strings.HasPrefix(name, "lb") {
			s.balancers = append(s.balancers, name)
		}
	}
	return s
}

var (
	printedToken   = regexp.MustCompile(`\broster-(agent|member|viewer|balancer|verifier|backup)-[\w-]{40,}`)
	printedCommand = regexp.MustCompile(`(?m)^  ((?:ROSTER_TOKEN=\S+ )?roster .*)`)
	asks           = regexp.MustCompile(`(?m)^roster (topology apply .*|agent join .*--take-over|agent give-back|agent enable --users)`)
	onlyReads      = regexp.MustCompile(`^roster (status|agent check)\n$`)
	setting        = regexp.MustCompile(`\w+: [\w./@-]+`)
	// refusal matches the errors of programs that exit with 0 all the same: psql and curl.
	refusal = regexp.MustCompile(`(?m)^ERROR:|"notCreated":\{"|"notUpdated":\{"|"errors":\{"|\["error",|"error":|"status":[45]`)
)

// follow does what a block says, on each of its hosts.
func (s *site) follow(b manual.GuideBlock) {
	s.t.Helper()
	hosts := strings.Split(b.Where, " and ")
	switch b.Where {
	case "each node":
		hosts = s.nodes
	case "each other node":
		hosts = s.nodes[1:]
	case "each balancer":
		hosts = s.balancers
	}
	if b.Page != "" {
		s.effort.Add(b, len(hosts))
	}
	// The block is written for the first of its hosts. The others use their own names.
	own := func(host string) string { return ownNames(hosts[0], host).Replace(b.Text) }
	for _, host := range hosts {
		text := s.typed(host, own(host))
		switch {
		case b.Shown:
			file, _ := s.try(host, "cat "+b.File, "")
			for _, want := range setting.FindAllString(text, -1) {
				if !strings.Contains(strings.ReplaceAll(file, `"`, ""), want) {
					s.t.Errorf("%s on %s lacks `%s`:\n%s", b.File, host, want, file)
				}
			}
		case b.File == "":
			s.output = s.sh(host, text, "")
			if host == hosts[0] {
				s.sees(host, b, s.output)
			}
		case b.Add:
			s.sh(host, "cat >>"+b.File, text)
		default:
			s.sh(host, "cat >"+b.File, text)
		}
	}
}

// sees compares the output of a block with the page. A reader is slower than this test, so a
// command that only reads is repeated until it matches.
func (s *site) sees(host string, b manual.GuideBlock, out string) {
	s.t.Helper()
	err := manual.CompareOutput(b.Output, out)
	if err != nil && onlyReads.MatchString(b.Text) {
		err = await.Holds(bound, pace, func() error {
			again, _ := s.try(host, b.Text, "")
			return manual.CompareOutput(b.Output, again)
		})
	}
	if err != nil {
		s.t.Errorf("%s, %q: %v", b.Page, b.Section, err)
	}
}

func ownNames(example, host string) *strings.Replacer {
	from, to := strings.TrimPrefix(example, "mail-"), strings.TrimPrefix(host, "mail-")
	return strings.NewReplacer(example, host, address(example), address(host), "node-id = "+from, "node-id = "+to)
}

// typed fills in the placeholders of a block, and answers the questions of its commands.
func (s *site) typed(host, text string) string {
	// A host of the test has another address before the one of the pages.
	text = strings.ReplaceAll(text, "agent join - ", "agent join - --storage local --host "+address(host)+" ")
	text = strings.ReplaceAll(text, " --agent", " --agent --storage local --host "+address(host))
	text = asks.ReplaceAllString(text, "$0 --yes")
	text = strings.NewReplacer(slices.Concat(s.changes, []string{
		"--bake 5m", "--bake 1s", "-u boss@example.org ", "-u boss@example.org:" + password + " ",
		"DATABASE-PASSWORD", password, "REDIS-PASSWORD", password, "ANNS-PASSWORD", password, "YOUR-PASSWORD", password,
	})...).Replace(text)
	return manual.WithTokens(text, s.tokens)
}

// sh runs commands as root in root's home folder. They must succeed. It returns their output.
func (s *site) sh(host, commands, input string) string {
	s.t.Helper()
	out, err := s.try(host, commands, input)
	if err != nil || refusal.MatchString(out) {
		s.t.Fatalf("on %s: %v\n%s\n%s", host, err, commands, out)
	}
	for _, match := range printedToken.FindAllStringSubmatch(out, -1) {
		s.tokens[match[1]] = match[0]
	}
	for _, match := range printedCommand.FindAllStringSubmatch(out, -1) {
		s.printed = append(s.printed, match[1])
	}
	if (strings.HasPrefix(commands, "roster ") || strings.HasPrefix(commands, "ROSTER_TOKEN=")) && !strings.Contains(commands, "apt install") {
		s.t.Logf("%s# %s%s", host, commands, out)
	}
	return out
}

func (s *site) try(host, commands, input string) (string, error) {
	cmd := s.hosts[host].Command("bash", "-e", "-o", "pipefail", "-c", "cd\n"+commands)
	cmd.Env = []string{"HOME=/root", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive"}
	cmd.Env = append(cmd.Env, stalwartVariable(), "ROSTER_STALWART_PASSWORD="+password)
	cmd.Env = append(cmd.Env, "ROSTER_VERIFY_PASSWORD="+password, "ROSTER_DOVEADM_PASSWORD="+password, "ROSTER_PASSPHRASE="+password)
	cmd.WaitDelay = bound // a block that fails may leave a process in the background
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// stalwartVariable returns what Stalwart needs in its environment: the fake's store, or a larger stack
// for a real program without optimisation.
func stalwartVariable() string {
	if os.Getenv("ROSTER_TEST_STALWART") == "" {
		return "FAKE_STORE=/shared"
	}
	return "RUST_MIN_STACK=67108864"
}

// until waits until the output of commands on a host has a pattern so many times.
func (s *site) until(host, commands, pattern string, times int) {
	s.t.Helper()
	await.Within(s.t, bound, pace, commands, func() error {
		out, _ := s.try(host, commands, "")
		if n := len(regexp.MustCompile(pattern).FindAllString(out, -1)); n != times {
			return fmt.Errorf("%s is there %d times, not %d:\n%s", pattern, n, times, out)
		}
		return nil
	})
}

// serve waits until a node reports so many services as serving.
func (s *site) serve(node string, services int) {
	s.t.Helper()
	s.until("mail-1", "roster node get -o json "+node, `"state":\s*"serving"`, services)
}

// healthy waits until the cluster's status passes its check.
func (s *site) healthy() {
	s.t.Helper()
	s.until("mail-1", "roster status --check && echo passed", "(?m)^passed", 1)
}

// open waits until a client reaches a port on exactly these nodes.
func (s *site) open(port string, want ...string) {
	s.t.Helper()
	await.Within(s.t, bound, pace, "port "+port, func() error {
		var got []string
		for _, node := range s.nodes {
			if conn, err := s.nets["client"].Dial(address(node) + ":" + port); err == nil {
				_ = conn.Close()
				got = append(got, node)
			}
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("it is open on %v, not on %v", got, want)
		}
		return nil
	})
}
