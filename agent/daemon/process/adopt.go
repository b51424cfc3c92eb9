package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
)

// Find looks for the daemon's process if this driver did not start it. That
// process runs the program of Argv, and it listens on a port of the daemon's
// services or is named by a pid file.
func (r *runner) Find(_ context.Context, last *Instance) (*Instance, error) {
	id, err := r.listener(last)
	if err == nil && id.PID == 0 {
		id, err = r.fromPIDFile()
	}
	if err != nil || id.PID == 0 {
		return nil, err
	}
	i := &Instance{ID: id, Name: "a", Argv: r.command.Argv, Started: id.Began()}
	if id.Environment("ROSTER_INSTANCE") == "b" {
		i.Name = "b" // it was started by an agent whose data folder was lost
	}
	// Check that the process is still alive. If it has ended, some of the data above may
	// come from a new process with the same pid.
	if !id.Alive() {
		return nil, nil
	}
	if err := unix.Kill(id.PID, 0); errors.Is(err, unix.EPERM) {
		return i, fmt.Errorf("process %d belongs to another user, and this agent may not signal it: run the agent as that user or as root", id.PID)
	}
	return i, nil
}

// listener finds the process that runs the daemon's program and listens on one
// of its ports. If a child process listens, listener returns the parent.
func (r *runner) listener(last *Instance) (procfs.ID, error) {
	open, err := sockets.At(sockets.Listening, r.commands.Spec.Endpoints(nil))
	if err != nil || len(open) == 0 {
		return procfs.ID{}, err
	}
	var left []procfs.ID
	if last != nil {
		left = last.Family()
	}
	runs := func(id procfs.ID) bool { return id.PID != os.Getpid() && id.Runs(r.command.Argv) == nil }
	// An agent that observes asks at each step, and the search reads the files of all processes.
	if was := r.found.Load(); was != nil && last == nil && slices.Equal(was.open, open) && was.id.Alive() && runs(was.id) {
		return was.id, nil
	}
	found, err := r.holder(open, left, runs)
	r.found.Store(&finding{found, open})
	return found, err
}

// finding is the process that was found for some listeners.
type finding struct {
	id   procfs.ID
	open []sockets.Socket
}

// holder does the search of listener. It ignores the processes in left.
func (r *runner) holder(open []sockets.Socket, left []procfs.ID, runs func(procfs.ID) bool) (found procfs.ID, _ error) {
	for _, id := range procfs.All() {
		if slices.Contains(left, id) || !sockets.Held(id.PID, open) || !runs(id) {
			continue
		}
		for parent, err := id.Parent(); err == nil && runs(parent); parent, err = id.Parent() {
			id = parent
		}
		if found.PID != 0 && found != id {
			return procfs.ID{}, fmt.Errorf("processes %d and %d both run %s and serve services of this daemon: list them as two daemons in this agent's config, or stop one",
				found.PID, id.PID, r.command.Argv[0])
		}
		found = id
	}
	return found, nil
}

// fromPIDFile finds a daemon that does not listen on a port.
func (r *runner) fromPIDFile() (procfs.ID, error) {
	path := r.command.GetAdopt().GetPidFile()
	pid, err := readPID(path)
	if err != nil || pid == 0 {
		return procfs.ID{}, err
	}
	id, err := procfs.Find(pid)
	if err != nil || !id.Alive() {
		return procfs.ID{}, nil // the process has ended, but its file still exists
	}
	switch err := id.Runs(r.command.Argv); {
	case errors.Is(err, procfs.ErrOtherProgram):
		return procfs.ID{}, nil // the file is old, and another process has the pid now
	case err != nil:
		return procfs.ID{}, fmt.Errorf("pid file %s: process %d: %w", path, pid, err)
	case len(r.commands.Spec.Endpoints(nil)) > 0:
		return procfs.ID{}, fmt.Errorf("pid file %s: process %d runs %s, but listens on none of this daemon's ports: it is left alone, and no second copy is started; stop it, or correct the endpoints",
			path, pid, r.command.Argv[0])
	}
	return id, nil
}

// readPID returns the pid in the first line of a file, or 0 if the file does
// not exist.
func readPID(path string) (int, error) {
	if path == "" {
		return 0, nil
	}
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read the pid file: %w", err)
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, 64))
	if err != nil {
		return 0, fmt.Errorf("read the pid file: %w", err)
	}
	line, _, _ := strings.Cut(string(text), "\n")
	pid, err := strconv.Atoi(strings.TrimSpace(line))
	if err != nil || pid <= 1 {
		return 0, fmt.Errorf("pid file %s does not begin with a pid: correct `adopt.pid_file` in this agent's config", path)
	}
	return pid, nil
}
