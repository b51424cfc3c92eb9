package check

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"time"

	"roster/internal/diagnosis/redact"
)

// maxOutput is how many bytes of a command's output an error repeats.
const maxOutput = 200

// command runs the operator's check command. At the timeout it kills the whole
// process group.
func (c *Check) command(ctx context.Context, env ...string) error {
	argv := c.cfg.Command
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env = append(cmd.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	output, err := cmd.CombinedOutput()
	if err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.watched = watchedPaths(string(output))
		return nil
	}
	output = redact.Secrets(bytes.TrimSpace(output)) // every viewer can read a report
	if len(output) > maxOutput {
		output = append([]byte(redact.Gap), output[len(output)-maxOutput:]...)
	}
	if err = fmt.Errorf("%s: %w", argv[0], err); len(output) > 0 {
		err = fmt.Errorf("%w: %q", err, output)
	}
	if exit := new(exec.ExitError); errors.As(err, &exit) && exit.ExitCode() == 1 {
		return fmt.Errorf("%w: %w", ErrUnhealthy, err)
	}
	return err
}
