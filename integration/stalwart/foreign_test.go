package stalwart

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"roster/integration/rig/cluster"
	"roster/integration/rig/program"
	"roster/integration/rig/systemd"
	filev1 "roster/proto/roster/file/v1"
)

// control is an operator's script for a command line. It keeps the pid and the log beside itself.
const control = `runs() { [ -s "$0.pid" ] && [ -e "/proc/$(cat "$0.pid")/exe" ]; }
case $1 in
start) runs || { setsid %s >>"$0.log" 2>&1 </dev/null & echo $! >"$0.pid"; } ;;
stop) ! runs || kill "$(cat "$0.pid")"; while runs; do sleep 0.1; done ;;
status) runs || exit 3; cat "$0.pid" ;;
esac
`

// takenOver stands for the driver stalwart with a process that Roster did not start.
const takenOver = "taken over"

// startForeign starts Stalwart on a node without Roster, and waits until it listens. It
// changes the node's config, so that its agent adopts the process with this driver.
func (s *mailSite) startForeign(n *cluster.Node, driver string) {
	s.t.Helper()
	d, host := n.Daemons[0], s.Hosts[n.ID]
	c := d.GetStalwart()
	d.Driver, d.Stalwart = driver, &filev1.StalwartConfig{Admin: c.GetAdmin(), PasswordFile: c.GetPasswordFile(), Program: c.GetProgram()}
	env := []string{"STALWART_HOSTNAME=" + c.GetHostname()}
	for key, value := range c.GetEnv() {
		env = append(env, key+"="+value)
	}
	if err := s.servers.Prepare(c.GetConfig(), password, env, addListeners); err != nil {
		s.t.Fatal(err)
	}
	line := fmt.Sprintf("/usr/bin/env %s 'STALWART_RECOVERY_ADMIN=admin:%s' %s --config %s", strings.Join(env, " "), password, c.GetProgram(), c.GetConfig())
	script := s.File(n.ID+".sh", fmt.Sprintf(control, line))
	switch driver {
	case "systemd":
		d.Systemd = &filev1.SystemdConfig{Unit: "stalwart.service"}
		h := systemd.BootSharing(s.t, "/", s.Dir, host, map[string]string{"/etc/systemd/system/stalwart.service": "[Service]\nExecStart=" + line + "\n"})
		s.share(h, cluster.Binary(s.t), c.GetProgram())
		h.Run("systemctl", "start", "stalwart.service")
		n.Within = func(argv ...string) []string { return h.Command(argv...).Args }
	case takenOver:
		d.Driver, d.Stalwart = "stalwart", c
		host.Run("sh", script, "start")
	case "exec":
		d.Exec = &filev1.ExecConfig{Start: []string{"sh", script, "start"}, Stop: []string{"sh", script, "stop"}, Status: []string{"sh", script, "status"}}
		fallthrough
	default:
		host.Run("sh", script, "start")
	}
	cluster.Until(s.t, bound, "Stalwart listens", func() error { return dial(host, 143) })
}

// share makes the cluster's folder and programs appear on a booted host, at the same paths.
func (s *mailSite) share(h *systemd.Host, programs ...string) {
	s.t.Helper()
	h.Run("mount", "--mkdir", "--bind", "/shared", s.Dir)
	for _, path := range programs {
		shared := filepath.Join(s.Dir, "shared-"+filepath.Base(path))
		if os.Link(path, shared) != nil { // another file system
			if out, err := exec.Command("cp", path, shared).CombinedOutput(); err != nil {
				s.t.Fatalf("%v: %s", err, out)
			}
		}
		h.Run("sh", "-c", `[ -e "$1" ] || { install -D /dev/null "$1" && mount --bind "$0" "$1"; }`, shared, path)
	}
}

// addListeners creates the listeners of all services, unless the database has some.
func addListeners(now program.Settings) error {
	have, err := now.List("x:NetworkListener")
	for name, port := range ports {
		if protocol := map[int]string{25: "smtp", 143: "imap", 8080: "http", 8081: "http"}[port]; err == nil && len(have) == 0 {
			_, err = now.Create("x:NetworkListener", program.Object{"name": name, "protocol": protocol, "bind": program.Object{fmt.Sprint("[::]:", port): true}})
		}
	}
	return err
}
