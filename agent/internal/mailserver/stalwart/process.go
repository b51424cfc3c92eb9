package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"roster/agent/daemon/process"
	"roster/agent/daemon/procfs"
	"roster/internal/host/freeport"
	"roster/proto/pause"
)

// serverProcess is the current process. The zero value means that none runs.
type serverProcess struct{ procfs.ID }

// ours reports whether this driver, or an earlier one, started the process.
func (r serverProcess) ours() bool { return r.Environment(portVariable) != "" }

// executable returns a path of the program that the process runs, also if that file was replaced.
func (r serverProcess) executable() string { return fmt.Sprintf("/proc/%d/exe", r.PID) }

// hostname returns the name under which a process of 0.16 leases its node id and applies rules.
func (r serverProcess) hostname() string {
	system, _ := os.Hostname()
	own, _ := os.Readlink("/proc/self/ns/uts")
	if its, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/uts", r.PID)); err == nil && its != own {
		system = cmp.Or(r.Environment("HOSTNAME"), system) // container engines set it
	}
	return cmp.Or(r.Environment(hostVariable), strings.ToLower(system))
}

func (d *Driver) currentProcess(ctx context.Context) serverProcess {
	if d.process == nil {
		if p := d.foreign.Load(); p != nil && p.Alive() {
			return *p
		}
		return serverProcess{}
	}
	if i := d.process.Serving(); i != nil && i.Alive() {
		return serverProcess{i.ID}
	}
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
		if _, _, err := d.api(r).do(ctx, http.MethodGet, "/healthz/live", nil, nil); !errors.Is(err, syscall.ECONNREFUSED) {
			return true
		}
		if !pause.For(ctx, pause.Doubled(10*time.Millisecond, time.Second, tries)) {
			return true // the next call reports the error
		}
	}
}

// arguments returns the arguments and the environment for a new process.
func (d *Driver) arguments(ctx context.Context, i process.Instance) (argv, env []string, err error) {
	// Check that the port is free. If another program had it, Stalwart would
	// only log that, and the driver would send the password to that program.
	port := strconv.Itoa(d.port(i.Name))
	if _, err := freeport.Check("127.0.0.1:" + port); err != nil {
		return nil, nil, fmt.Errorf("port %s is for Stalwart's management: %w; set `stalwart.management_port` in this agent's config to a free port whose next one is free too", port, err)
	}
	argv, env, err = d.version.arguments(ctx, i)
	d.started.Store(err == nil)
	return argv, slices.Concat(d.environment(), env, []string{portVariable + "=" + port}), err
}

// checkFQDN returns an error for a host name that other servers refuse in EHLO.
func checkFQDN(name, where string) error {
	if strings.Contains(strings.Trim(name, "."), ".") && net.ParseIP(name) == nil {
		return nil
	}
	return fmt.Errorf("%s is %q: write the full domain name of this host there, such as mail-1.example.org; other servers refuse mail from any other name", where, name)
}

// hostname returns the full name of this host.
func (v v016) hostname() (string, error) { return v.hostnameWith(v.variables()) }

func (v v016) hostnameWith(variables map[string]string) (host string, err error) {
	if host = cmp.Or(v.config.GetHostname(), variables[hostVariable]); host == "" {
		if host, err = os.Hostname(); err != nil {
			return "", err
		}
		return host, checkFQDN(host, "this host's name, the default of `stalwart.hostname` in this agent's config,")
	}
	return host, checkFQDN(host, "`stalwart.hostname` in this agent's config")
}

// secondHostname returns the host name of instance b. Stalwart assigns node ids by host
// name, so both instances need different ones.
func secondHostname(host string) string { return "b." + host }
