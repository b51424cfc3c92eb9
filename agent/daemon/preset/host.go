package preset

import (
	"context"
	"os/exec"
	"strings"
	"time"
)

// askWithin limits a question to a program of this host.
const askWithin = 20 * time.Second

// ask runs a program that changes nothing, and returns its output. Tests replace it.
var ask = func(argv ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...) //nolint:gosec // the daemon's own tools
	cmd.WaitDelay = time.Second
	output, err := cmd.Output()
	return string(output), err
}

// properties returns properties of a systemd unit. It is empty if systemd does not answer.
func properties(unit string, names ...string) map[string]string {
	output, _ := ask("systemctl", "show", "--property="+strings.Join(names, ","), "--", unit)
	values := make(map[string]string)
	for line := range strings.Lines(output) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[key] = value
	}
	return values
}
