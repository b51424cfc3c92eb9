// Package command runs the commands that a config names for a daemon: those
// that change its services, and those that count sessions or messages. It also
// manages the record and the log in the daemon's folder.
//
// Every command has a timeout. At the timeout, its child processes are killed too. A
// command gets only a few of the agent's environment variables. The package must not
// know how a daemon is started. Begin reading at Runner. All methods are safe for
// concurrent use. Linux only.
package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"roster/agent/daemon"
	"roster/internal/diagnosis/redact"
)

// DefaultWithin is the default timeout of a command.
const DefaultWithin = time.Minute

// longestOutput limits how much of a command's output is kept.
const longestOutput = 64 << 10

// Runner runs the commands of one daemon in the daemon's folder. Commands run
// without a shell. Their first word is the path of a program, or a name in
// PATH.
type Runner struct {
	Spec daemon.Spec
	// Env is added to the agent's PATH, HOME, LANG and TZ.
	Env map[string]string
	// PassEnv names additional environment variables that commands inherit from the agent.
	PassEnv []string
	// Within is the timeout of each command. Default: DefaultWithin.
	Within time.Duration
}

// Output runs a command that changes nothing, and returns its output. The
// command is killed when ctx ends.
func (r Runner) Output(ctx context.Context, argv []string, env ...string) (string, error) {
	return r.OutputOf(ctx, argv, func(cmd *exec.Cmd) { cmd.Env = append(cmd.Env, env...) })
}

// OutputOf is like Output. adjust may change the command before it starts.
func (r Runner) OutputOf(ctx context.Context, argv []string, adjust func(*exec.Cmd)) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(r.Within, DefaultWithin))
	defer cancel()
	var output limitedBuffer
	cmd := r.command(ctx, argv, nil)
	cmd.Stdout, cmd.Stderr = &output, &output
	adjust(cmd)
	err := cmd.Run()
	return string(output), r.outcome(ctx, argv, err, output, "run it by hand")
}

// Stream is like Output, for long output. read gets the standard output. If it returns before the
// end, the command fails.
func (r Runner) Stream(ctx context.Context, argv []string, read func(io.Reader)) error {
	from, to := io.Pipe()
	done := make(chan error, 1)
	go func() {
		_, err := r.OutputOf(ctx, argv, func(cmd *exec.Cmd) {
			cmd.Stdout, cmd.WaitDelay = to, 0 // with a delay, a slow reader misses the end, and gets no error
		})
		_ = to.Close()
		done <- err
	}()
	read(from)
	_ = from.Close()
	return <-done
}

// Run runs a command that changes something. Its output goes to the log.
// Processes that it leaves behind may keep the log open. The command is killed
// when ctx ends.
func (r Runner) Run(ctx context.Context, argv []string, env ...string) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(r.Within, DefaultWithin))
	defer cancel()
	log, err := r.OpenLog()
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	info, err := log.Stat()
	if err != nil {
		return err
	}
	cmd := r.command(ctx, argv, env)
	cmd.Stdout, cmd.Stderr = log, log
	err = cmd.Run()
	var output limitedBuffer
	if err != nil {
		end, _ := log.Seek(0, io.SeekEnd) // after an error, the output is read from its beginning
		_, _ = io.Copy(&output, io.NewSectionReader(log, max(info.Size(), end-longestOutput), longestOutput))
	}
	return r.outcome(ctx, argv, err, output, "run it by hand, or see "+r.LogPath())
}

func (r Runner) command(ctx context.Context, argv, env []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.Env = r.Spec.Dir, r.Environment(env...)
	// The command gets its own Unix session. Processes that it leaves behind survive the
	// agent, and signals to the agent's process group do not reach them. At the timeout
	// the whole group is killed.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	return cmd
}

// outcome returns the error of a command, with the last line of its output, or
// with some advice if there was no output.
func (r Runner) outcome(ctx context.Context, argv []string, err error, output limitedBuffer, advice string) error {
	if err == nil || errors.Is(err, exec.ErrWaitDelay) { // it succeeded, but a child still has its output open
		return nil
	}
	if ctx.Err() != nil {
		err = fmt.Errorf("it was ended, since its time was over (%w)", context.Cause(ctx))
	}
	if line := LastLine(output); line != "" {
		return fmt.Errorf("command %s: %w: %s", argv[0], err, line)
	}
	return fmt.Errorf("command %s: %w, and it printed nothing; %s", argv[0], err, advice)
}

// Environment returns the variables for the daemon and its commands.
// ROSTER_DAEMON identifies the daemon as owner/name.
func (r Runner) Environment(more ...string) []string {
	var env []string
	for _, key := range append([]string{"PATH", "HOME", "LANG", "TZ"}, r.PassEnv...) {
		if v, ok := os.LookupEnv(key); ok {
			env = append(env, key+"="+v)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(r.Env)) {
		env = append(env, key+"="+r.Env[key])
	}
	return append(append(env, "ROSTER_DAEMON="+r.Spec.Owner+"/"+r.Spec.Name), more...)
}

// ServicesVariable returns the variable that names the services that should
// accept new sessions.
func ServicesVariable(open []string) string { return "ROSTER_SERVICES=" + strings.Join(open, " ") }

// limitedBuffer keeps the first longestOutput bytes that are written to it.
type limitedBuffer []byte

func (h *limitedBuffer) Write(p []byte) (int, error) {
	switch room := longestOutput - len(*h); {
	case len(p) <= room:
		*h = append(*h, p...)
	case room >= 0:
		*h = append(append(*h, p[:room]...), redact.Gap...)
	}
	return len(p), nil
}
