package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
)

// Variables of the processes that the driver starts.
const (
	// PortVariable has the port of the management API.
	PortVariable = "ROSTER_MANAGEMENT_PORT"
	// LoginVariable has Roster's login, if that is not `stalwart.admin`.
	LoginVariable = "ROSTER_LOGIN"
)

// Process is a process of Stalwart. The zero value means that none runs.
type Process struct{ procfs.ID }

// Ours reports whether this driver, or an earlier one, started the process.
func (p Process) Ours() bool { return p.Environment(PortVariable) != "" }

// Executable returns a path of the program that the process runs, also if that file was replaced.
func (p Process) Executable() string { return fmt.Sprintf("/proc/%d/exe", p.PID) }

// Current returns the process that serves. One of another driver must have been found by FindForeign.
func (st *Stalwart) Current(ctx context.Context) Process {
	if st.IsForeign() {
		if p := st.foreign.Load(); p != nil && p.Alive() {
			return *p
		}
		return Process{}
	}
	if i := st.Processes.Serving(); i != nil && i.Alive() {
		return Process{i.ID}
	}
	o, err := st.Processes.Observe(ctx)
	if err != nil {
		return Process{}
	}
	return FindProcess(o.PID)
}

// FindProcess returns the process with an id, or zero.
func FindProcess(pid int64) Process {
	id, err := procfs.Find(int(pid))
	if err != nil {
		return Process{}
	}
	return Process{id}
}

// FindForeign finds the process of another driver, and remembers it. The main process of a unit may be a
// script or the client of a container engine. The result is zero if the process is not
// visible, or if several could be meant.
func (st *Stalwart) FindForeign(main int64) Process {
	if p := st.Current(context.Background()); p.PID != 0 {
		return p
	}
	name := filepath.Base(cmp.Or(st.Config.GetProgram(), "stalwart"))
	found := slices.DeleteFunc(procfs.All(), func(id procfs.ID) bool { return filepath.Base(id.Program()) != name })
	listening, _ := sockets.At(sockets.Listening, st.Spec.Endpoints(nil)) // without the list, the other tests decide
	if at := slices.IndexFunc(found, func(id procfs.ID) bool { return int64(id.PID) == main || sockets.Held(id.PID, listening) }); at >= 0 {
		found = found[at : at+1]
	}
	var p Process
	if len(found) == 1 {
		p.ID = found[0]
	}
	st.foreign.Store(&p)
	return p
}

// RunsFile reports whether a program is the file that the process runs.
func (p Process) RunsFile(program string) bool {
	path, err := exec.LookPath(program)
	onDisk, err2 := os.Stat(path)
	running, err3 := os.Stat(p.Executable())
	return errors.Join(err, err2, err3) == nil && os.SameFile(onDisk, running)
}

var unitInGroups = regexp.MustCompile(`(?m)/([^/\n]+\.service)$`)

// UnitRestarts reports whether systemd may start the process again after a clean end.
func (p Process) UnitRestarts() bool {
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", p.PID)) // without it, there is no unit
	unit := unitInGroups.FindSubmatch(groups)
	if unit == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), ObserveWithin)
	defer cancel()
	shown, err := exec.CommandContext(ctx, "systemctl", "show", "--property=MainPID,Restart", "--", string(unit[1])).Output()
	if err != nil {
		return !errors.Is(err, exec.ErrNotFound)
	}
	has := func(property string) bool { return slices.Contains(strings.Fields(string(shown)), property) }
	afterCleanEnd := has("Restart=always") || has("Restart=on-success")
	return afterCleanEnd && has(fmt.Sprint("MainPID=", p.PID))
}

// CheckFQDN returns an error for a host name that other servers refuse in EHLO.
func CheckFQDN(name, where string) error {
	if strings.Contains(strings.Trim(name, "."), ".") && net.ParseIP(name) == nil {
		return nil
	}
	return fmt.Errorf("%s is %q: write the full domain name of this host there, such as mail-1.example.org; other servers refuse mail from any other name", where, name)
}
