package control

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/agent/host/jsonfile"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
)

// A process of another driver can start at any time without the agent. If it found a role without
// outboundMta then, it would never deliver anything. So the agent takes tasks only
// from a start role: one that no other start can find. The operator's script gives each process a new name,
// with the process's start time in it. Stalwart starts with all tasks and listeners if its role does not
// exist, and refuses each reload until it does. The agent creates the role afterwards.

// guide has the script that names a start role.
const guide = "docs/mail-servers/stalwart/containers.md"

// startRoleFile has a lastRole.
const startRoleFile = "role.json"

// lastRole is the start role that the agent has created last. It is stored as JSON.
type lastRole struct {
	Name string `json:"name"`
}

// StartRole returns the name of a process's start role, or "" if it has another role or none. A name that
// was copied from another process has the wrong start time.
func StartRole(p local.Process) string {
	name := p.Environment(roleVariable)
	random, fits := strings.CutPrefix(name, fmt.Sprintf("roster-%d-", p.Start))
	if !fits || random == "" {
		return ""
	}
	return name
}

// createStartRole creates the start role of a process, and deletes that of the process before.
func (ctl *Control) createStartRole(ctx context.Context, a api, name string) error {
	if err := ctl.replaceLastRole(ctx, a, name); err != nil {
		return err
	}
	// The process may have refused a reload, so one must follow.
	_, err := a.Create(ctx, registry.ClusterRole, object{"name": name, "description": roleChanging,
		"tasks": roleTasks(nil, false), "listeners": object{"@type": "EnableAll"}})
	return err
}

// replaceLastRole deletes the lastRole, and notes the next one. If the file is lost, an unused role stays.
// That does no harm, so a full disk must not keep a task from moving.
func (ctl *Control) replaceLastRole(ctx context.Context, a api, next string) error {
	var last lastRole
	file := filepath.Join(ctl.Spec.Dir, startRoleFile)
	if jsonfile.Read(file, &last) == nil && last.Name != "" {
		role, err := a.Role(ctx, last.Name)
		if role != nil {
			err = a.Destroy(ctx, registry.ClusterRole, role.Text("id"))
		}
		if err != nil {
			return err
		}
	}
	_ = jsonfile.Write(file, lastRole{next})
	return nil
}

// createWithin is how long a new process may lack its start role before status says so.
const createWithin = 30 * time.Second

var (
	errUnseen = diagnosis.Errorf("the agent cannot see Stalwart's process, so it cannot move its tasks; " +
		"fix: let the agent run as root on the host, and name the program in `stalwart.program`")
	errNotCreated = diagnosis.Errorf("the role of this Stalwart does not exist yet, so it runs all tasks and follows no reload; " +
		"fix: activate the node, or end its freeze; the agent then creates the role")
	errNoTasksListed = diagnosis.Errorf("this Stalwart needs its role from the agent, and follows no reload without it; " +
		"fix: list housekeeping in this agent's config, or start Stalwart without " + roleVariable)
)

// whyNoStartRole is for a process of another driver that does not switch its tasks.
func whyNoStartRole(p local.Process) error {
	if p.Program() == "" {
		return errUnseen
	}
	has := "no " + roleVariable
	if name := p.Environment(roleVariable); name != "" {
		has = fmt.Sprintf("the role %s, which another start could find too", name)
	}
	return diagnosis.Errorf("this Stalwart has %s, so the agent cannot move its sending and background tasks; "+
		"fix: start Stalwart by the script in %s", has, guide)
}

// whyNotCreated is for a process whose start role does not exist. It returns nil while that is usual.
func whyNotCreated(p local.Process, o *daemon.Observation) error {
	if o.Adoptable || time.Since(p.Began()) > createWithin {
		return errNotCreated
	}
	return nil
}

// ObserveUnusedRole warns of a start role that the agent does not create, since its config lists no tasks.
func (ctl *Control) ObserveUnusedRole(p local.Process, o *daemon.Observation) {
	if !ctl.Facts.HasTasks && StartRole(p) != "" {
		o.AddAdvice(WarnTasksFixed, errNoTasksListed)
	}
}
