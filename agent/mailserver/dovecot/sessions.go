package dovecot

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"roster/agent/host/procfs"
	"roster/agent/mailserver"
)

// Sessions describes IMAP. On SIGTERM a process sends `* BYE` and ends, which is how `doveadm kick` works.
// That command is not used, because it also ends the user's POP3, submission and LMTP sessions.
// It also reads a user's name as a pattern.
var Sessions = mailserver.SessionProcesses{
	Master: "dovecot", Session: "imap", Login: "imap-login", Users: imapUsers,
	// Dovecot sends it only in IDLE. Its progress messages for long commands have other sizes.
	Keepalive: "* OK Still here\r\n",
}

func imapUsers(ctx context.Context, master procfs.ID) (map[int]string, error) {
	// The master runs in its base_dir, so doveadm needs no config file.
	cmd := exec.CommandContext(ctx, "doveadm", "-O", "-f", "tab", "who", "-1", "-a", fmt.Sprintf("/proc/%d/cwd/anvil", master.PID))
	cmd.WaitDelay = time.Second
	output, err := cmd.Output()
	users, seen := make(map[int]string), make(map[int]bool)
	for line := range strings.Lines(string(output)) {
		if fields := strings.Split(line, "\t"); len(fields) > 3 && fields[1] == "imap" {
			pid, _ := strconv.Atoi(fields[2]) // 0 is not a process
			if users[pid] = fields[0]; seen[pid] {
				delete(users, pid)
			}
			seen[pid] = true
		}
	}
	return users, err
}
