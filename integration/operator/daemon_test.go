package operator

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	filev1 "roster/proto/roster/file/v1"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/loopback"
)

// These environment variables configure the daemon.
const (
	envService = "OPERATOR_DAEMON_SERVICE"
	envAddress = "OPERATOR_DAEMON_ADDRESS"
	envPIDFile = "OPERATOR_DAEMON_PID_FILE"
	envTest    = "OPERATOR_DAEMON_TEST" // process id of the test; the daemon ends with it
)

// daemon sends the greeting of an IMAP or WebDAV server. It closes its port on SIGUSR1
// and opens it on SIGUSR2. Open sessions continue.
type daemon struct {
	service, address string
	mu               sync.Mutex
	listener         net.Listener
}

func serve() error {
	d := &daemon{service: os.Getenv(envService), address: os.Getenv(envAddress)}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	doors := make(chan os.Signal, 8)
	signal.Notify(doors, syscall.SIGUSR1, syscall.SIGUSR2)
	if err := os.WriteFile(os.Getenv(envPIDFile), []byte(strconv.Itoa(os.Getpid())), 0o600); err != nil {
		return err
	}
	if err := d.open(); err != nil {
		return err
	}
	test, err := strconv.Atoi(os.Getenv(envTest))
	if err != nil {
		return err
	}
	look := time.NewTicker(time.Second)
	defer look.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-look.C:
			if errors.Is(syscall.Kill(test, 0), syscall.ESRCH) {
				return nil
			}
		case s := <-doors:
			if s == syscall.SIGUSR1 {
				d.close()
			} else if err := d.open(); err != nil {
				return err
			}
		}
	}
}

func (d *daemon) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.listener != nil {
		_ = d.listener.Close() // no client waits to be accepted
		d.listener = nil
	}
}

func (d *daemon) open() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.listener != nil {
		return nil
	}
	door, err := net.Listen("tcp", d.address)
	if err != nil {
		return err
	}
	d.listener = door
	if d.service == "webdav" {
		server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("DAV", "1") })}
		server.SetKeepAlivesEnabled(false)
		go func() { _ = server.Serve(door) }() // until the port is closed
		return nil
	}
	go func() {
		for {
			conn, err := door.Accept()
			if err != nil {
				return
			}
			go imap(conn)
		}
	}()
	return nil
}

func imap(conn net.Conn) {
	defer func() { _ = conn.Close() }() // the client may have closed it already
	say := func(line string) bool {
		_, err := fmt.Fprintf(conn, "%s\r\n", line)
		return err == nil
	}
	if !say("* OK IMAP4rev1 ready") {
		return
	}
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		tag, command, _ := strings.Cut(lines.Text(), " ")
		if strings.EqualFold(command, "LOGOUT") {
			say("* BYE")
			say(tag + " OK")
			return
		}
		if !say(tag + " OK") {
			return
		}
	}
}

// nodeWithDaemons returns a node whose services are such daemons, so that they continue when
// their agent ends.
func nodeWithDaemons(t *testing.T, dir, id, zone string) cluster.Node {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	node := cluster.Node{ID: id, Region: "a", Zone: zone}
	for i, port := range loopback.Ports(t, 2) {
		service := []string{"imap", "webdav"}[i]
		file := filepath.Join(dir, fmt.Sprintf("%s-%s-%d.pid", id, service, port))
		node.Services = append(node.Services, cluster.Service{
			Name: service, Port: port, Path: map[string]string{"webdav": "/dav"}[service],
			Daemon: &daemons.Instance{Service: service, Port: port, Host: loopback.Host, Dir: file, Command: &filev1.ProcessConfig{
				Argv:      []string{self},
				Env:       map[string]string{envService: service, envAddress: loopback.Address(port), envPIDFile: file, envTest: strconv.Itoa(os.Getpid())},
				Apply:     []string{"/bin/sh", "-c", `if [ -n "$ROSTER_SERVICES" ]; then kill -USR2 "$ROSTER_PID"; else kill -USR1 "$ROSTER_PID"; fi`},
				KillAfter: durationpb.New(5 * time.Second),
			}},
		})
		t.Cleanup(func() {
			if pid := running(file); pid != 0 {
				_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended already
			}
		})
	}
	return node
}

// running returns the process id in a daemon's pid file. 0: no such process runs.
func running(file string) int {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0
	}
	pid, err := strconv.Atoi(string(text))
	if err != nil {
		return 0
	}
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
	if err != nil || !strings.Contains(string(line), envPIDFile+"="+file) {
		return 0
	}
	return pid
}

// pidOf returns the process id of a service on a node.
func pidOf(n cluster.Node, service string) int {
	for _, s := range n.Services {
		if s.Name == service {
			return running(s.Daemon.Dir)
		}
	}
	return 0
}
