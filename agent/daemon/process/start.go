package process

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/host/formerunit"
	"roster/agent/host/procfs"
	"roster/internal/diagnosis"
)

// startScript is a shell script that starts the daemon's program only after the record
// is on disk. It waits for the word "go" on file descriptor 3, and exits if the
// agent dies before it writes that. So the daemon never runs without a record.
const startScript = `read -r word <&3 && [ "$word" = go ] || exit 125
exec 3<&-
exec "$@"`

// startFault returns an error if the daemon's program is missing. Otherwise that error would only
// be in the log.
func (r *runner) startFault() error {
	if _, err := exec.LookPath(r.command.Argv[0]); err != nil {
		return diagnosis.Errorf("%w; fix: install the program, or correct its path in this agent's config", err)
	}
	return nil
}

// Start runs the Prepare commands and starts a process.
func (r *runner) Start(ctx context.Context, i Instance, save func(Instance) error) error {
	if err := r.startFault(); err != nil {
		return err
	}
	if err := r.commands.RotateLog(); err != nil {
		return err
	}
	env := []string{command.ServicesVariable(i.Services), "ROSTER_INSTANCE=" + i.Name}
	for n, c := range r.command.GetPrepare() {
		if err := r.commands.Run(ctx, c.GetArgv(), env...); err != nil {
			return fmt.Errorf("prepare[%d]: %w", n, err)
		}
	}
	argv := r.command.Argv
	if r.command.Arguments != nil {
		more, moreEnv, err := r.command.Arguments(ctx, i)
		if err != nil {
			return err
		}
		argv, env = slices.Concat(argv, more), append(env, moreEnv...)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	i.Argv = r.command.Argv
	return r.launch(ctx, argv, env, i, save)
}

// launch starts a process, writes its record to disk, and then lets it run the
// daemon's program.
func (r *runner) launch(ctx context.Context, argv, env []string, i Instance, save func(Instance) error) error {
	out, err := r.commands.OpenLog()
	if err != nil {
		return err
	}
	defer func() { _ = out.Close() }()
	info, err := out.Stat()
	if err != nil {
		return err
	}
	wait, word, err := os.Pipe()
	if err != nil {
		return err
	}
	// If "go" was not written, closing the pipe ends the new process.
	defer func() { _ = wait.Close(); _ = word.Close() }()

	p := formerunit.Process{
		Name: r.commands.Spec.Name + "-" + i.Name, Script: startScript, Args: argv, Env: r.commands.Environment(env...), Pipe: wait, Output: out,
	}
	var pid int
	if r.command.InUnit != nil {
		p.Env = slices.DeleteFunc(p.Env, r.isInherited)
		pid, err = r.command.InUnit(ctx, p)
	} else {
		pid, err = r.startChild(p)
	}
	if err != nil {
		return err
	}
	if i.ID, err = procfs.Find(pid); err != nil {
		return fmt.Errorf("start time of the new process: %w", err)
	}
	r.watch(i.ID)
	i.Started, i.LogAt = time.Now().UTC(), info.Size()
	if err := save(i); err != nil {
		return err
	}
	if _, err := io.WriteString(word, "go\n"); err != nil {
		return fmt.Errorf("let the new process run: %w", err)
	}
	return nil
}

// isInherited reports whether a variable comes from the agent's own environment. A unit has its own values.
func (r *runner) isInherited(pair string) bool {
	key, _, _ := strings.Cut(pair, "=")
	_, isConfigured := r.command.Env[key]
	return !isConfigured && slices.Contains([]string{"PATH", "HOME", "LANG", "TZ"}, key)
}

// startChild starts a process as a child of the agent.
func (r *runner) startChild(p formerunit.Process) (pid int, err error) {
	cmd := p.AsChild(r.commands.Spec.Dir)
	// In its own Unix session, the process does not receive signals that are sent to the agent's process group.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if r.command.RunAs != nil {
		r.command.RunAs(cmd)
	}
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	pid = cmd.Process.Pid
	_ = cmd.Process.Release() // watch reads its exit status
	return pid, nil
}
