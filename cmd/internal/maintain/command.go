package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// Placeholder is replaced by the node's id in each argument of the command.
const Placeholder = "{node}"

const (
	// sshBroke is the exit code of ssh after its connection failed or ended.
	sshBroke = 255
	// endsWithin is how long a command may take to end after a signal, or ssh after the reboot.
	endsWithin = 10 * time.Second
)

// order asks for the work on one node, or for its undo.
type order struct {
	node string
	undo bool
}

// job carries out an order.
type job struct {
	order
	// rebooted is closed, through reboot, when the host has a new boot id.
	rebooted chan struct{}
	reboot   sync.Once
	// ended is closed when the job is over. err then says why its result was not stored.
	ended chan struct{}
	err   error
}

// Check returns an error if the program of a command does not exist.
func Check(command []string) error {
	if len(command) == 0 || strings.Contains(command[0], Placeholder) {
		return nil
	}
	if _, err := exec.LookPath(command[0]); err != nil {
		return fmt.Errorf("the command cannot run: %w\n  fix: give the program and each argument separately; for a shell, write -- sh -c '…'", err)
	}
	return nil
}

// CheckUndo returns an error if sh cannot read an undo command. That must not show only when the command is needed.
func CheckUndo(line string) error {
	if strings.TrimSpace(line) == "" {
		return errors.New("--undo is empty; fix: give a command, or leave the flag out")
	}
	if out, err := exec.Command("sh", "-n", "-c", line).CombinedOutput(); err != nil {
		return fmt.Errorf("sh cannot read --undo: %s; fix: check its quotes", cmp.Or(strings.TrimSpace(string(out)), err.Error()))
	}
	return nil
}

// Program returns what the cluster may know of a command: its program, without arguments.
func Program(command []string) string {
	if len(command) == 0 {
		return ""
	}
	program, _, _ := strings.Cut(command[0], " ")
	return filepath.Base(program)
}

// work runs the command for a node, and reports its result. An interrupted command has no result,
// so its grant stays.
func (r Run) work(ctx context.Context, j *job, settings *v1.MaintenanceSettings) {
	defer close(j.ended)
	err := r.execute(ctx, j, settings.GetWork() == maintenance.Reboot)
	// Ctrl-C reaches the command too, and may end it before this process has seen the signal.
	if err != nil && !pause.For(ctx, 200*time.Millisecond) {
		return
	}
	j.err = r.report(ctx, resultOf(j.node, err, settings))
}

// resultOf returns what the end of a command means. err is the error of execute.
func resultOf(node string, err error, settings *v1.MaintenanceSettings) *v1.ReportMaintenanceNodeRequest {
	result := &v1.ReportMaintenanceNodeRequest{Node: node, Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED}
	ended, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
	case exited && ended.ExitCode() == int(settings.GetNoRebootCode()):
		result.NoReboot = true
	case errors.Is(err, errHung), exited && ended.ExitCode() == sshBroke && settings.GetWork() == maintenance.Reboot:
		result.Outcome = v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_DISCONNECTED
	default:
		result.Outcome, result.Detail = v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED, "the command ended with "+withoutPath(err).Error()
	}
	return result
}

// withoutPath leaves the program out of the error of a start. It may be a whole command line, and events keep the error.
func withoutPath(err error) error {
	if start, is := errors.AsType[*fs.PathError](err); is {
		return start.Err
	}
	if search, is := errors.AsType[*exec.Error](err); is {
		return search.Err
	}
	return err
}

// errHung means that ssh still waited for a host that had rebooted, and was ended.
var errHung = errors.New("ssh did not notice the reboot")

func (r Run) execute(ctx context.Context, j *job, reboots bool) error {
	command := r.Command
	if j.undo {
		command = []string{"sh", "-c", r.Undo}
	}
	if len(command) == 0 || j.undo && r.Undo == "" {
		return errors.New("no command")
	}
	argv := slice.Map(command, func(argument string) string { return strings.ReplaceAll(argument, Placeholder, j.node) })
	ctx, cancel := context.WithCancelCause(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel(nil)
	// Other programs may have work left after the reboot.
	if reboots && filepath.Base(argv[0]) == "ssh" {
		watch.Go(func() {
			select {
			case <-j.rebooted:
				if pause.For(ctx, endsWithin) {
					cancel(errHung)
				}
			case <-ctx.Done():
			}
		})
	}
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = r.In, r.Out, r.Err, endsWithin
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	// If this process is killed, a resume must not find the command still at work. The signal
	// comes when the thread ends that started the command.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	switch err := cmd.Run(); {
	case errors.Is(context.Cause(ctx), errHung):
		return errHung
	case errors.Is(err, exec.ErrWaitDelay): // it has succeeded, and left a process behind
		return nil
	default:
		return err
	}
}
