package bench

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/cluster"
	"roster/integration/daemons"
	"roster/integration/loopback"
	"roster/integration/require"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
)

// The agent watches a real Dovecot, with a check every 2 s. The sessions are real connections to
// its port. Their processes are children of Dovecot, but run `cat`, which needs far less memory.
func TestBenchIdleAgent(t *testing.T) {
	require.Long(t)
	sizes := map[string][]int{"short": {10_000}, "full": {10_000, 100_000}, "large": {100_000}}[os.Getenv("ROSTER_BENCH")]
	if sizes == nil {
		t.Skip("it starts thousands of processes: run `make bench`")
	}
	require.Daemons(t)
	require.Network(t)
	for _, sessions := range sizes {
		for _, mode := range []string{"acts", "observes"} {
			t.Run(fmt.Sprint(sessions, "-", mode), func(t *testing.T) {
				if os.Getenv("ROSTER_BENCH_ROOM") == "" {
					runAlone(t)
					return
				}
				processes := min(sessions/2, setting(t, "ROSTER_BENCH_ROOM", 0))
				figures := idleAgent(t, sessions, processes, mode == "observes")
				t.Logf("\n%s\nan idle agent that %s, with %d quiet sessions and %d processes\n\n%s", Machine(), mode, sessions, processes, Table(figures))
			})
		}
	}
}

// runAlone runs a test again in namespaces of its own. So the agent sees only the test's sockets
// and processes, and none of them is left behind.
func runAlone(t *testing.T) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--pid", "--kill-child", "--mount-proc",
		"sh", "-c", `ip link set lo up && "$@"; exit $?`, "-", os.Args[0], "-test.v", "-test.run="+t.Name())
	cmd.Env = append(os.Environ(), "ROSTER_BINARY="+cluster.Binary(t), fmt.Sprint("ROSTER_BENCH_ROOM=", roomForProcesses(t)))
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Fatal(err)
	}
}

// roomForProcesses leaves half of the pids and of the free memory to others.
func roomForProcesses(t *testing.T) int {
	t.Helper()
	const kibOfProcess = 400
	var pids, kib int
	text, _ := os.ReadFile("/proc/sys/kernel/pid_max") // Sscan then fails
	if _, err := fmt.Sscan(string(text)+field("/proc/meminfo", "MemAvailable"), &pids, &kib); err != nil {
		t.Fatal(err)
	}
	return min(pids, kib/kibOfProcess) / 2
}

func idleAgent(t *testing.T, sessions, processes int, observe bool) []Figure {
	t.Helper()
	c := cluster.New(t, cluster.Options{Plain: true, Members: 1})
	config := crowdedDovecot(t, sessions, processes).Config()
	config.Preset, config.Storage, config.Process.Apply = "dovecot", "local", nil
	config.Check = &filev1.CheckConfig{User: "check", PasswordFile: c.File("password", daemons.Password), Interval: durationpb.New(2 * time.Second)}
	agent := c.AddAgent(cluster.Node{ID: "mail-1", Region: "a", Zone: "a1", Observe: observe, Daemons: []*filev1.DaemonConfig{config}})
	c.File("mail-1.yaml", strings.Replace(string(must(os.ReadFile(agent.Config))), "probe_interval:", "# probe_interval:", 1)) // use the default
	agent.Start()
	c.Until(time.Minute, "the node has registered", func(s *cluster.Status) error {
		if len(s.Nodes) == 0 {
			return errors.New("there is no node")
		}
		return nil
	})
	if !observe {
		c.CLI("topology", "apply", "--yes", "-f", c.File("one.yaml", "name: one\npools: [{name: all, services: [imap], count: 1}]\n")).OK(t)
	}
	c.UntilLoad(2*time.Minute, "the agent counts the sessions", func(l *cluster.Load) error {
		return l.Within("imap", "sessions", float64(sessions), float64(sessions+5))
	})
	pause.For(t.Context(), 10*time.Second) // the agent finishes its start
	seconds := setting(t, "ROSTER_BENCH_SECONDS", 60)
	var used usage
	used.observe(t, agent.PID(), seconds)
	c.UntilLoad(time.Minute, "the agent knows Dovecot's processor time", func(l *cluster.Load) error { return l.Within("imap", "cpu", 0, 100) })
	return []Figure{
		newFigure("cpu", "share of one processor", "%.1f %%", 100*used.cpu.Seconds()/float64(seconds), fmt.Sprintf("in %d s", seconds)),
		newFigure("memory", "resident memory", "%.0f MiB", used.mebibytes(), ""),
	}
}

// crowdedDovecot starts TestCrowd as a process. All its children end with their standard input.
func crowdedDovecot(t *testing.T, sessions, processes int) *daemons.Instance {
	t.Helper()
	dovecot, err := daemons.Dovecot(filepath.Join(loopback.Dir(t), "dovecot"), "crowded", "127.0.0.1", loopback.Ports(t, 1)[0])
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestCrowd$")
	cmd.Env = append(os.Environ(), fmt.Sprintf("ROSTER_CROWD=%d %d %d %q", sessions, processes, dovecot.Port, filepath.Join(dovecot.Dir, "dovecot.conf")))
	cmd.Stdout, cmd.SysProcAttr = os.Stdout, &syscall.SysProcAttr{Setsid: true}
	if _, err = cmd.StdinPipe(); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL); _ = cmd.Wait() })
	cluster.Until(t, 5*time.Minute, "Dovecot runs", func() error {
		_, err := os.Stat(filepath.Join(dovecot.Dir, "run", "master.pid"))
		return err
	})
	return dovecot
}

// TestCrowd is not a test. It opens the sessions, gives them to children, and then becomes Dovecot.
func TestCrowd(t *testing.T) {
	var sessions, processes, port int
	var config string
	if _, err := fmt.Sscanf(os.Getenv("ROSTER_CROWD"), "%d %d %d %q", &sessions, &processes, &port, &config); err != nil {
		return
	}
	var lc net.ListenConfig
	lc.SetMultipathTCP(false)
	lc.KeepAlive = -1
	listener := must(lc.Listen(t.Context(), "tcp", "127.0.0.1:"+strconv.Itoa(port)))
	startChild := func(i int) {
		child := exec.Command("cat")
		child.Stdin, child.Env = os.Stdin, []string{}
		for n := i; n < sessions; n += processes {
			// One address has too few ports for all clients. These leave the ephemeral ports free.
			dialer := net.Dialer{KeepAlive: -1, LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 77, byte(n/250%4), byte(1+n%250)), Port: 61000 + n/1000}}
			client := must(dialer.Dial("tcp", listener.Addr().String()))
			child.ExtraFiles = append(child.ExtraFiles, fileOf(client), fileOf(must(listener.Accept())))
		}
		_ = must(child, child.Start()).Process.Release()
		for _, file := range child.ExtraFiles {
			_ = file.Close() // the child has it
		}
	}
	var starting errgroup.Group
	starting.SetLimit(16)
	for i := range processes {
		starting.Go(func() error { startChild(i); return nil })
	}
	_ = starting.Wait() // a failure panics
	t.Fatal(syscall.Exec(must(exec.LookPath("dovecot")), []string{"dovecot", "-F", "-c", config}, os.Environ()))
}

// fileOf turns a connection into a file that leaves nothing behind when it is closed.
func fileOf(conn net.Conn) *os.File {
	tcp := conn.(*net.TCPConn)
	defer func() { _ = tcp.Close() }() // the file stays open
	return must(must(tcp, tcp.SetLinger(0)).File())
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
