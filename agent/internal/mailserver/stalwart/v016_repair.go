package stalwart

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"roster/agent/daemon"
)

// whyNotOverlap returns why a new process cannot take the place of p without other effects, or "".
func (d *Driver) whyNotOverlap(p serverProcess) string {
	switch {
	case !d.owns(p):
		return "`driver: stalwart` does not own this process"
	case !d.overlap:
		return "a restart would close its ports"
	case !p.runsFile(d.config.GetProgram()):
		return "a new process would run another program file"
	case !p.ours() && p.unitRestarts():
		return "its unit needs Restart=no, or it starts a second Stalwart"
	}
	return ""
}

// owns reports whether the driver has started a process, or has adopted it and saved its environment.
func (d *Driver) owns(p serverProcess) bool {
	if d.process == nil {
		return false
	}
	serving := d.process.Serving()
	return serving != nil && serving.ID == p.ID && !d.needsTakeOver(p)
}

// observeRepair asks for a Set if a deaf process must be replaced, and tells of the last replacement.
func (d *Driver) observeRepair(p serverProcess, o *daemon.Observation) {
	o.Unfinished = o.Unfinished || d.repairIsDue(p)
	if n := d.hearing.Notice(); n != nil {
		o.Notices = append(o.Notices, daemon.Notice{Notice: n})
	}
}

func (d *Driver) repairIsDue(p serverProcess) bool { return d.hearing.IsDue(subscriber{d, p}) }

// replaceDeaf replaces the process and the senders of push, which had the same outage. A failure
// must not fail the services, since the old process goes on serving.
func (d *Driver) replaceDeaf(ctx context.Context, p serverProcess, want daemon.Set) error {
	d.hearing.Replace(ctx, subscriber{d, p}, func() error {
		// The senders come first, since the old process may take minutes to finish its tasks.
		err := errors.Join(d.push.set(ctx, daemon.Absent), d.startSenders(ctx, want), d.process.Replace(ctx))
		if err != nil {
			d.started.Store(false)
		}
		return err
	})
	return d.adjust(ctx)
}

// runsFile reports whether a program is the file that the process runs.
func (r serverProcess) runsFile(program string) bool {
	path, err := exec.LookPath(program)
	onDisk, err2 := os.Stat(path)
	running, err3 := os.Stat(r.executable())
	return errors.Join(err, err2, err3) == nil && os.SameFile(onDisk, running)
}

var unitInGroups = regexp.MustCompile(`(?m)/([^/\n]+\.service)$`)

// unitRestarts reports whether systemd may start the process again after a clean end.
func (r serverProcess) unitRestarts() bool {
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", r.PID)) // without it, there is no unit
	unit := unitInGroups.FindSubmatch(groups)
	if unit == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), observeWithin)
	defer cancel()
	shown, err := exec.CommandContext(ctx, "systemctl", "show", "--property=MainPID,Restart", "--", string(unit[1])).Output()
	if err != nil {
		return !errors.Is(err, exec.ErrNotFound)
	}
	has := func(property string) bool { return slices.Contains(strings.Fields(string(shown)), property) }
	afterCleanEnd := has("Restart=always") || has("Restart=on-success")
	return afterCleanEnd && has(fmt.Sprint("MainPID=", r.PID))
}
