package systemd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"roster/agent/host/procfs"
	"roster/internal/diagnosis"
)

// state is the state of a unit as systemd reports it.
type state struct {
	active, result, group string
	pid                   int
	// parts are the units that stop with this one.
	parts []string
}

// stopped reports whether the unit is stopped completely. A unit that is
// starting, reloading, stopping or waiting for its automatic restart is not
// stopped.
func (s state) stopped() bool { return s.active == "inactive" || s.active == "failed" }

func (r *runner) show(ctx context.Context, unit string) (state, error) {
	output, err := r.commands.Output(ctx, []string{"systemctl", "show", "--property=LoadState,ActiveState,Result,MainPID,ControlGroup,ConsistsOf", unit})
	if err != nil {
		return state{}, diagnosis.Errorf("whether %s runs is not known: %w; fix: make `systemctl show` work for the agent's user", unit, err)
	}
	values := make(map[string]string)
	for line := range strings.Lines(output) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[key] = value
	}
	if load := values["LoadState"]; load != "loaded" {
		return state{}, diagnosis.Errorf("unit %s is %s; fix: correct `systemd.unit` in this agent's config, or install the daemon's package", unit, load)
	}
	s := state{active: values["ActiveState"], result: values["Result"], group: values["ControlGroup"], parts: strings.Fields(values["ConsistsOf"])}
	s.pid, _ = strconv.Atoi(values["MainPID"])
	return s, nil
}

// stopsOtherInstances reports whether the unit runs a daemon itself, and its stop would
// also stop instances of its template. Debian 13 has that with postfix.service.
func (s state) stopsOtherInstances(unit string) bool {
	template := strings.TrimSuffix(unit, ".service") + "@"
	return slices.ContainsFunc(s.parts, func(part string) bool { return strings.HasPrefix(part, template) }) && s.process(procfs.ID{}).PID != 0
}

// process returns the unit's main process, or zero if it has none now. systemd does not
// know the main process of units with GuessMainPID=no, such as Postfix. For such a unit,
// the result is the process whose parent does not belong to the unit. last is the last
// result, or zero. It saves a search among all processes.
func (s state) process(last procfs.ID) procfs.ID {
	if s.pid != 0 {
		id, _ := procfs.Find(s.pid)
		return id
	}
	if s.group == "" {
		return procfs.ID{}
	}
	if last.Alive() && s.beginsWith(last) {
		return last
	}
	for _, id := range procfs.All() {
		if s.beginsWith(id) {
			return id
		}
	}
	return procfs.ID{}
}

// beginsWith reports whether a process belongs to the unit, and its parent does not.
func (s state) beginsWith(id procfs.ID) bool {
	if !s.has(id.PID) {
		return false
	}
	parent, err := id.Parent()
	return err != nil || !s.has(parent.PID)
}

// has reports whether a process is in the unit's control group.
func (s state) has(pid int) bool {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	return err == nil && strings.Contains(string(text), ":"+s.group+"\n")
}
