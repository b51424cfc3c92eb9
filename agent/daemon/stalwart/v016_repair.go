package stalwart

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/procfs"
)

// A deaf process is replaced in place: the new one listens before the old one ends, so no port closes.
// The part hearing decides that, Observe asks for a Set, and Set does it.
const (
	// turnRole is a lock, like firstStartRole. A node keeps it until its new process has heard.
	turnRole = "roster-replacing"
	// turnLasts is how long the other nodes wait for that.
	turnLasts = 5 * time.Minute
)

// deafRepair is what the part and Set tell each other.
type deafRepair struct {
	// due is the process that Set must replace, or nil.
	due atomic.Pointer[procfs.ID]
	// runs is true while Set does that.
	runs atomic.Bool
	// failed is the last replacement that has failed, or nil.
	failed atomic.Pointer[failedRepair]
}

type failedRepair struct {
	process procfs.ID
	err     error
}

// whyNotReplace returns why the agent must leave a deaf process to the operator, or "".
func (d *Driver) whyNotReplace(p serverProcess) string {
	attempt, failed := d.attempt.Load(), d.repair.failed.Load()
	switch {
	case d.process == nil || !p.ours():
		return "Roster did not start this process"
	case !d.overlap:
		return "a restart would close its ports"
	case attempt == nil || attempt.MayReplace == nil:
		return "only the running agent may replace it"
	case !attempt.MayReplace():
		return "a freeze, a drain, never_stop or observe mode keeps this process"
	case failed != nil && failed.process == p.ID:
		return fmt.Sprintf("its replacement failed (%v)", failed.err)
	case !p.runsFile(d.config.GetProgram()):
		return "a new process would run another program file"
	}
	return ""
}

// remedy says what happens to a deaf process, or what the operator must do.
func (h *hearingPart) remedy(p serverProcess) string {
	const fix = "; fix: once its coordinator works, run `roster maintenance run`"
	switch why := h.d.whyNotReplace(p); {
	case h.d.process == nil:
		return why + fix + ", for a container with `-- ssh {node} docker restart NAME`"
	case why != "":
		return why + fix
	case !h.state.Heard:
		return "this process has never heard them" + fix
	}
	return "unless it recovers, the agents replace such processes one at a time"
}

// planRepair takes or ends this node's turn, and tells Set what to do.
func (h *hearingPart) planRepair(ctx context.Context, a api, p serverProcess) {
	var due *procfs.ID
	if h.state.needsNewProcess(h.d.hearingTimes) && h.d.whyNotReplace(p) == "" {
		if h.turn.take(ctx, a, h.d.nodeName()) {
			due = &p.ID
		}
	} else if h.state.Heard && !h.d.repair.runs.Load() {
		h.turn.end(ctx, a)
	}
	h.d.repair.due.Store(due)
}

// repairIsDue reports whether Set must replace a process. A freeze may have begun since planRepair.
func (d *Driver) repairIsDue(p serverProcess) bool {
	due := d.repair.due.Load()
	return due != nil && *due == p.ID && d.whyNotReplace(p) == ""
}

// replaceDeaf replaces the process and the senders of push, which had the same outage. A failure
// must not fail the services, since the old process goes on serving.
func (d *Driver) replaceDeaf(ctx context.Context, p serverProcess, want daemon.Set) error {
	d.repair.runs.Store(true)
	defer d.repair.runs.Store(false)
	// The senders come first, since the old process may take minutes to finish its tasks.
	err := errors.Join(d.push.set(ctx, daemon.Absent), d.startSenders(ctx, want), d.process.Replace(ctx))
	if err != nil && ctx.Err() == nil {
		d.repair.failed.Store(&failedRepair{p.ID, err})
	}
	if err != nil {
		d.started.Store(false)
	}
	return d.adjust(ctx)
}

// replacementTurn is one node's view of turnRole.
type replacementTurn struct {
	// own is the role's id while this node has the turn.
	own string
	// other is the id of another node's role, which was first seen at since.
	other string
	since time.Time
}

// take reports whether the node has the turn. After an error, the next call tries again.
func (t *replacementTurn) take(ctx context.Context, a api, node string) bool {
	lock, err := a.role(ctx, turnRole)
	if err != nil {
		return false
	}
	t.own = ""
	switch id := lock.text("id"); {
	case lock == nil:
		none := object{"@type": "DisableAll"}
		t.own, _ = a.create(ctx, "x:ClusterRole", object{"name": turnRole, "description": node, "tasks": none, "listeners": none})
	case lock.text("description") == node:
		t.own = id
	case id != t.other:
		t.other, t.since = id, time.Now()
	case time.Since(t.since) > turnLasts:
		_ = a.destroy(ctx, "x:ClusterRole", id)
	}
	return t.own != ""
}

func (t *replacementTurn) end(ctx context.Context, a api) {
	if t.own != "" && a.destroy(ctx, "x:ClusterRole", t.own) == nil {
		t.own = ""
	}
}

// runsFile reports whether a program is the file that the process runs.
func (r serverProcess) runsFile(program string) bool {
	path, err := exec.LookPath(program)
	onDisk, err2 := os.Stat(path)
	running, err3 := os.Stat(r.executable())
	return errors.Join(err, err2, err3) == nil && os.SameFile(onDisk, running)
}
