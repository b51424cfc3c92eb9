package stalwart

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"roster/agent/daemon/process"
	"roster/agent/daemon/procfs"
	"roster/agent/daemon/sockets"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// serverProcess is the current process. The zero value means that none runs.
type serverProcess struct{ procfs.ID }

// ours reports whether this driver, or an earlier one, started the process.
func (r serverProcess) ours() bool { return r.Environment(portVariable) != "" }

func (d *Driver) currentProcess(ctx context.Context) serverProcess {
	o, err := d.process.Observe(ctx)
	if err != nil {
		return serverProcess{}
	}
	return findProcess(o.PID)
}

func findProcess(pid int64) serverProcess {
	id, err := procfs.Find(int(pid))
	if err != nil {
		return serverProcess{}
	}
	return serverProcess{id}
}

// port returns the management port of an instance.
func (d *Driver) port(instance string) int {
	port := int(d.config.GetManagementPort())
	if instance == "b" {
		port++
	}
	return port
}

// api returns the client for the management API of a process. If the driver did
// not start the process, the API is at the ports for JMAP and WebDAV, or at
// 8080, the default port of a new Stalwart.
func (d *Driver) api(r serverProcess) api {
	a := api{"http://127.0.0.1:8080", d.login}
	if port := r.Environment(portVariable); port != "" {
		a.base = "http://127.0.0.1:" + port
		return a
	}
	for _, s := range d.spec.Services {
		if protocols[s.GetName()] != "http" || len(s.GetEndpoints()) == 0 {
			continue
		}
		e := s.GetEndpoints()[0]
		scheme := "http://"
		if e.GetTls() == v1.Tls_TLS_IMPLICIT {
			scheme = "https://"
		}
		a.base = scheme + net.JoinHostPort(e.GetHost(), strconv.Itoa(int(e.GetPort())))
		break
	}
	return a
}

// awaitAPI waits until a new process answers at its management API. It returns
// false if the process has ended.
func (d *Driver) awaitAPI(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for tries := 0; ; tries++ {
		r := d.currentProcess(ctx)
		if r.PID == 0 {
			return false
		}
		if _, err := d.api(r).gauges(ctx); !errors.Is(err, syscall.ECONNREFUSED) {
			return true
		}
		if !pause.For(ctx, pause.Doubled(10*time.Millisecond, time.Second, tries)) {
			return true // the next call reports the error
		}
	}
}

// environment returns the variables from this driver's config.
func (d *Driver) environment() []string {
	var env []string
	for key, value := range d.config.GetEnv() {
		env = append(env, key+"="+value)
	}
	if d.config.GetUser() != "" {
		env = append(env, "RUN_AS_USER="+d.config.GetUser())
		if d.config.GetGroup() != "" {
			env = append(env, "RUN_AS_GROUP="+d.config.GetGroup())
		}
	}
	return env
}

// arguments returns the arguments and the environment for a new process.
func (d *Driver) arguments(ctx context.Context, i process.Instance) (argv, env []string, err error) {
	// Check that the port is free. If another program had it, Stalwart would
	// only log that, and the driver would send the password to that program.
	port := strconv.Itoa(d.port(i.Name))
	l, err := net.Listen("tcp", "127.0.0.1:"+port)
	if err != nil {
		return nil, nil, fmt.Errorf("port %s is for Stalwart's management: %w; set `stalwart.management_port` in this agent's config to a free port whose next one is free too", port, err)
	}
	_ = l.Close()
	argv, env, err = d.version.arguments(ctx, i)
	d.started.Store(err == nil)
	return argv, slices.Concat(d.environment(), env, []string{portVariable + "=" + port}), err
}

// deliveries is Stalwart's metric for connections to other servers.
const deliveries = "delivery_active_connections"

// settleWithin is how long settle waits for connections and deliveries to finish.
const settleWithin = 10 * time.Second

// settle waits, for a limited time, until a process has no SMTP or HTTP connection and no
// delivery. When Stalwart shuts down, it refuses the messages that it is still receiving.
func (d *Driver) settle(ctx context.Context, i process.Instance) error {
	within, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	id, err := procfs.Find(i.PID)
	if err != nil {
		return nil // it has ended
	}
	a := d.api(serverProcess{id})
	var endpoints []*v1.Endpoint
	for _, s := range d.spec.Services {
		if p := protocols[s.GetName()]; p == "smtp" || p == "lmtp" || p == "http" {
			endpoints = append(endpoints, s.GetEndpoints()...)
		}
	}
	for tries := 0; ; tries++ {
		open, err := sockets.At(sockets.Established, endpoints)
		busy := len(open) > 0 && sockets.Held(id.PID, open)
		metrics, err2 := a.gauges(within)
		if errors.Join(err, err2) == nil && !busy && metrics[deliveries] == 0 || !id.Alive() {
			return nil
		}
		if !pause.For(within, pause.Doubled(50*time.Millisecond, time.Second, tries)) {
			return ctx.Err()
		}
	}
}

// checkFQDN returns an error for a host name that other servers refuse in EHLO.
func checkFQDN(name, where string) error {
	if strings.Contains(strings.Trim(name, "."), ".") && net.ParseIP(name) == nil {
		return nil
	}
	return fmt.Errorf("%s is %q: write the full domain name of this host there, such as mail-1.example.org; other servers refuse mail from any other name", where, name)
}

// hostname returns the full name of this host.
func (v v016) hostname() (host string, err error) {
	if host = v.config.GetHostname(); host == "" {
		if host, err = os.Hostname(); err != nil {
			return "", err
		}
	}
	return host, checkFQDN(host, "`stalwart.hostname` in this agent's config")
}

// secondHostname returns the host name of instance b. Stalwart assigns node ids by host
// name, so both instances need different ones.
func secondHostname(host string) string { return "b." + host }
