// Package netns runs a test in its own network: a namespace with a bridge, and further
// namespaces for hosts that can be cut off from the bridge. The package owns the
// namespaces. After the test, it removes them with every process that still runs there.
// It must not know what runs there. All its networks are inside the first namespace, so
// no packet of a test leaves it. A Network belongs to one test.
package netns

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"roster/integration/rig/await"
	"roster/integration/rig/require"
)

// Addresses of the test's own side of the bridge. Every host can reach servers that
// listen there.
const (
	Hub     = "10.77.0.1"
	HubIPv6 = "fd77::1"
)

// inside is set in the environment of a test that already runs in its own network. Its
// value is the beginning of the names of its hosts, which is different for every test.
const inside = "ROSTER_TEST_NETNS"

var lives atomic.Int32

// Network is a bridge with hosts.
type Network struct {
	t     testing.TB
	hosts int
	// parts counts the calls of Part.
	parts int
	// sites counts the calls of Site.
	sites int
}

// Enter runs the test again, as a process in its own network, and reports how that run
// ended. There, Enter returns the network and true. In the first process it returns
// false, and the test must return.
func Enter(t *testing.T) (*Network, bool) {
	t.Helper()
	require.Network(t)
	if os.Getenv(inside) == "" {
		again(t)
		return nil, false
	}
	n := &Network{t: t}
	n.run("ip", "link", "set", "lo", "up")
	// A bridge without its own MAC address takes the lowest one of its ports. A new host could
	// change it, and the others would send to the old one.
	n.run("ip", "link", "add", "hub", "address", "02:00:00:00:00:01", "type", "bridge")
	n.run("ip", "address", "add", Hub+"/24", "dev", "hub")
	n.run("ip", "address", "add", HubIPv6+"/64", "dev", "hub", "nodad")
	n.run("ip", "link", "set", "hub", "up")
	return n, true
}

func again(t *testing.T) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	only := "^" + strings.ReplaceAll(t.Name(), "/", "$/^") + "$" // each level has its own pattern
	// The shell is the init process of the namespace. When it ends, all processes of
	// the test end. It also collects processes that have lost their parent.
	arguments := []string{
		"--net", "--pid", "--fork", "--kill-child", "--mount-proc", "--",
		"sh", "-c", `"$0" "$@"; exit $?`, self, "-test.run", only, "-test.v", "-test.count", "1",
	}
	cmd := exec.Command("unshare", arguments...)
	cmd.Env = append(os.Environ(), fmt.Sprintf("%s=roster-%d-%d", inside, os.Getpid(), lives.Add(1)))
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	printed := streams()
	if printed {
		cmd.Stdout = io.MultiWriter(&out, os.Stderr)
		cmd.Stderr = cmd.Stdout
	}
	err = cmd.Run()
	text := strings.TrimSpace(out.String())
	switch {
	case err != nil && printed:
		t.Fatalf("in its own network: %v", err)
	case err != nil:
		t.Fatalf("in its own network: %v\n%s", err, text)
	case strings.Contains(text, "--- SKIP: "+t.Name()+" "):
		t.Skip(text)
	case !strings.Contains(text, "--- PASS: "+t.Name()):
		t.Fatalf("in its own network it did not run:\n%s", text)
	case !printed:
		t.Log(text)
	}
}

// streams reports whether the test's output is printed while it runs. With `go test -json`
// it is not, since the output would count for another test that runs at the same time.
func streams() bool {
	verbose, _ := flag.Lookup("test.v").Value.(flag.Getter)
	return testing.Verbose() && (verbose == nil || verbose.Get() != "test2json")
}

// Addresses gives further addresses to the test's own side of the bridge. Servers bound
// the connections of each address.
func (n *Network) Addresses(number int) (all []string) {
	n.t.Helper()
	for i := range number {
		all = append(all, fmt.Sprintf("10.77.0.%d", 200+i))
		n.run("ip", "address", "add", all[i]+"/24", "dev", "hub")
	}
	return all
}

// Join gives the test's own side of the bridge an address in a further network, such as 10.0.0.53/24.
func (n *Network) Join(address string) {
	n.t.Helper()
	n.run("ip", "address", "add", address, "dev", "hub")
}

func (n *Network) run(argv ...string) {
	n.t.Helper()
	if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		n.t.Fatalf("%s: %v\n%s", strings.Join(argv, " "), err, out)
	}
}

// Host is a namespace with an IPv4 and an IPv6 address on the bridge.
type Host struct {
	Address string
	IPv6    string

	network *Network
	name    string
	link    string // its port on the bridge
}

// Host adds a host.
func (n *Network) Host() *Host {
	n.t.Helper()
	n.hosts++
	number := n.hosts
	h := &Host{Address: fmt.Sprintf("10.77.0.%d", 10+number), IPv6: fmt.Sprintf("fd77::%d", 10+number), network: n, name: fmt.Sprintf("%s-%d", os.Getenv(inside), number)}
	n.run("ip", "netns", "add", h.name)
	n.t.Cleanup(func() { n.run("ip", "netns", "delete", h.name) })
	h.link = fmt.Sprintf("host%d", number)
	n.run("ip", "link", "add", h.link, "type", "veth", "peer", "name", "eth0", "netns", h.name)
	n.run("ip", "link", "set", h.link, "master", "hub", "up")
	n.run("ip", "-n", h.name, "address", "add", h.Address+"/24", "dev", "eth0")
	n.run("ip", "-n", h.name, "address", "add", h.IPv6+"/64", "dev", "eth0", "nodad")
	n.run("ip", "-n", h.name, "link", "set", "eth0", "up")
	n.run("ip", "-n", h.name, "link", "set", "lo", "up")
	return h
}

// Argv returns the command line that runs a command on the host. The command keeps the
// id of the process that was started.
func (h *Host) Argv(argv ...string) []string {
	return append([]string{"ip", "netns", "exec", h.name}, argv...)
}

// Namespace returns the path of the file that represents the host's network.
func (h *Host) Namespace() string { return "/run/netns/" + h.name }

// Processes returns the ids of all processes that run on the host.
func (h *Host) Processes() []int {
	h.network.t.Helper()
	out, err := exec.Command("ip", "netns", "pids", h.name).Output()
	if err != nil {
		h.network.t.Fatalf("list the processes of %s: %v", h.name, err)
	}
	var ids []int
	for word := range strings.FieldsSeq(string(out)) {
		id, err := strconv.Atoi(word)
		if err != nil {
			h.network.t.Fatal(err)
		}
		ids = append(ids, id)
	}
	return ids
}

// AsksVersion reports whether a process only prints its version for an agent, or has just ended.
func AsksVersion(id int) bool {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", id))
	return len(line) == 0 || strings.HasSuffix(string(line), "\x00--version\x00")
}

// Crash ends all processes of the host at once and deletes its firewall rules, as a
// reboot does.
func (h *Host) Crash() {
	h.network.t.Helper()
	for ids := h.Processes(); len(ids) > 0; ids = h.Processes() {
		for _, id := range ids {
			_ = syscall.Kill(id, syscall.SIGKILL) // it may have ended already
		}
		// The ports of a process stay open until its last thread has ended. The process
		// may not be listed any more at that time.
		for _, id := range ids {
			await.True(h.network.t, time.Minute, "a killed process ends", func() bool {
				threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", id))
				return len(threads) <= 1
			})
		}
	}
	h.Run("nft", "flush", "ruleset")
}

// Run runs a command on the host, which must succeed.
func (h *Host) Run(argv ...string) {
	h.network.t.Helper()
	h.network.run(h.Argv(argv...)...)
}

// Do runs a function in the host's network. Sockets that the function opens belong to
// the host, even after it has returned. Sockets that it opens in another goroutine do
// not.
func (h *Host) Do(do func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == os.Getpid() {
			// This is the first thread of the process. /proc/net shows its namespace,
			// so it must not change. While it waits here, another thread runs the
			// function.
			defer runtime.UnlockOSThread()
			done <- h.Do(do)
			return
		}
		// The thread stays in the host's namespace, so it ends with this goroutine.
		done <- func() error {
			namespace, err := os.Open(h.Namespace())
			if err != nil {
				return err
			}
			defer func() { _ = namespace.Close() }()
			if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
				return err
			}
			return do()
		}()
	}()
	return <-done
}

// Dial connects from the host to a TCP address.
func (h *Host) Dial(address string) (conn net.Conn, err error) {
	err = h.Do(func() error {
		conn, err = net.DialTimeout("tcp", address, time.Minute)
		return err
	})
	return conn, err
}

// Renumber gives the host another IPv4 address.
func (h *Host) Renumber() {
	h.network.t.Helper()
	h.network.hosts++
	address := fmt.Sprintf("10.77.0.%d", 10+h.network.hosts)
	h.network.run("ip", "-n", h.name, "address", "delete", h.Address+"/24", "dev", "eth0")
	h.network.run("ip", "-n", h.name, "address", "add", address+"/24", "dev", "eth0")
	h.Address = address
}
