// Package hosttool runs programs of this host. It asks them questions, keeps their answers until the files
// behind them change, and runs nft. It must not know a mail server, or the rules of a table. All of it is safe for
// concurrent use.
package hosttool

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon/command"
)

// askWithin limits one question.
const askWithin = 30 * time.Second

// Ask runs a program, and returns its whole standard output.
type Ask func(ctx context.Context, argv ...string) (string, error)

// With returns an Ask whose programs get the environment of a daemon.
func With(runner command.Runner) Ask {
	runner.Within = askWithin
	return func(ctx context.Context, argv ...string) (string, error) {
		var output strings.Builder
		_, err := runner.OutputOf(ctx, slices.Concat([]string{Path(argv[0])}, argv[1:]), func(cmd *exec.Cmd) {
			cmd.Stdout = &output
			cmd.Dir = "/" // the daemon's folder may not exist yet
		})
		return output.String(), err
	}
}

// Path returns the file of a program, or else its name. The PATH of most users lacks /usr/sbin.
func Path(program string) string {
	for _, name := range []string{program, filepath.Join("/usr/sbin", program)} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return program
}

// Output runs a program with the agent's own environment, and returns what it prints.
func Output(program string, args ...string) string {
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, Path(program), args...)
	cmd.WaitDelay = time.Second
	output, _ := cmd.Output() // callers have a default
	return string(output)
}

// Unit returns properties of a systemd unit. It is empty if systemd does not answer.
func Unit(unit string, names ...string) map[string]string {
	values := make(map[string]string)
	for line := range strings.Lines(Output("systemctl", "show", "--property="+strings.Join(names, ","), "--", unit)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[key] = value
	}
	return values
}

// Option returns the word after an option in a command, or "".
func Option(argv []string, name string) string {
	if i := slices.Index(argv, name); i >= 0 && i+1 < len(argv) {
		return argv[i+1]
	}
	return ""
}
