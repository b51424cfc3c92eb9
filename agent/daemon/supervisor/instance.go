package supervisor

import (
	"strconv"
	"time"

	"roster/agent/daemon"
	"roster/agent/host/procfs"
)

// Instance is one run of a daemon, from its start to its end.
type Instance struct {
	// ID identifies the process. It is zero if the process is unknown.
	procfs.ID
	// Name is a or b. It differs between two instances that run at the same
	// time.
	Name string `json:"instance"`
	// Services are the services for which the instance accepts new sessions.
	Services []string `json:"services"`
	// Started is the start time.
	Started time.Time `json:"started"`
	// Adopted is true if this driver took the instance over and did not start
	// it.
	Adopted bool `json:"adopted,omitzero"`
	// Unapplied is true if the apply command must still run, or was
	// interrupted.
	Unapplied bool `json:"unapplied,omitzero"`
	// Argv is the command that started the instance. It is empty if the runner
	// has no such command.
	Argv []string `json:"argv,omitempty"`
	// LogAt is the size of the log at the start. Later output belongs to this
	// instance.
	LogAt int64 `json:"log_at,omitzero"`
}

// env returns the environment variables that describe an instance to commands.
func (i Instance) env() []string {
	env := []string{"ROSTER_INSTANCE=" + i.Name}
	if i.PID != 0 {
		env = append(env, "ROSTER_PID="+strconv.Itoa(i.PID))
	}
	return env
}

// record is the daemon's state on disk. It is never changed, only replaced. While one
// instance replaces another, the record has both, so that the next agent can end one of
// them if this agent crashes.
type record struct {
	// Want is the last set that was reached.
	Want daemon.Set `json:"want"`
	// Serving is the instance that serves, or that served last.
	Serving *Instance `json:"serving,omitempty"`
	// Next is the instance that will replace Serving as soon as it listens.
	Next *Instance `json:"next,omitempty"`
	// Ending is an instance that must end.
	Ending *Instance `json:"ending,omitempty"`
}

func (d *Driver) current() record {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.record
}

// put replaces the record, first on disk and then in memory.
func (d *Driver) put(r record) error {
	var v any
	if r.Serving != nil || r.Next != nil || r.Ending != nil {
		v = r
	}
	if err := d.control.WriteRecord(v); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.record = r
	return nil
}
