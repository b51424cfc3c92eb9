package control

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/daemon/gate"
	"roster/agent/daemon/procfs"
	"roster/agent/internal/host/progress"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/registry"
	"roster/internal/diagnosis/redact"
	"roster/internal/host/freeport"
	"roster/proto/loopback"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// inRecovery runs Stalwart in its recovery mode until do returns. In 0.16, that mode opens
// its port at all addresses, so the firewall refuses other hosts there.
func (ctl *Control) inRecovery(ctx context.Context, host string, do func(api) error) error {
	port, err := freeport.Check("127.0.0.1:0")
	if err != nil {
		return err
	}
	if slices.ContainsFunc(ctl.Spec.Endpoints(nil), func(e *v1.Endpoint) bool { return !loopback.Host(e.GetHost()) }) {
		// Without nftables, only the random port and password protect the helper.
		if lift, err := gate.Shield(ctx, ctl.Spec.Dir, uint16(port)); err == nil {
			defer lift()
		}
	}
	mode := []string{"STALWART_RECOVERY_MODE=1", "STALWART_RECOVERY_MODE_BIND=127.0.0.1", fmt.Sprint("STALWART_RECOVERY_MODE_PORT=", port)}
	return ctl.withHelper(ctx, port, append(mode, hostVariable+"="+host, noWebPages), do)
}

// helperScript runs a program, and ends it when file descriptor 3 is closed, also by the death
// of the agent. The kernel's signal for that is lost when Stalwart changes its user.
const helperScript = `(read -r word <&3; kill 0) >/dev/null 2>&1 &
exec "$@" 3<&-`

// withHelper runs a helper, and calls do when that answers at port. A helper is a Stalwart with a random
// administrator, which only prepares a start. It ends early if it stops making progress.
func (ctl *Control) withHelper(ctx context.Context, port int, env []string, do func(api) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	user, secret := "roster-"+strings.ToLower(rand.Text()), rand.Text()
	a := api{registry.Client{Client: admin.WithSecret("http://127.0.0.1:"+strconv.Itoa(port), user, secret)}}
	watched, alive, err := os.Pipe()
	if err != nil {
		return err
	}
	defer func() { _ = watched.Close(); _ = alive.Close() }()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", helperScript, "sh", ctl.Config.GetProgram(), "--config", ctl.Config.GetConfig())
	cmd.Dir, cmd.ExtraFiles, cmd.SysProcAttr = ctl.Spec.Dir, []*os.File{watched}, &syscall.SysProcAttr{Setpgid: true}
	cmd.Env = slices.Concat(ctl.Environment(), env, []string{"PATH=" + os.Getenv("PATH"), recoveryAdmin(user, secret)})
	ctl.RunAsUser(cmd)
	if !ctl.Facts.SharedStore { // SIGTERM takes a second, which only a store in files needs
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	}
	cmd.WaitDelay = 10 * time.Second
	var output strings.Builder
	cmd.Stdout, cmd.Stderr = &output, &output
	ended := make(chan error, 1)
	if err := cmd.Start(); err != nil {
		return err
	}
	id, _ := procfs.Find(cmd.Process.Pid) // one that has ended is found below
	go func() { ended <- cmd.Wait() }()
	working, stop := progress.While(ctx, id, ctl.Spec.StartAdvanced)
	defer stop()
	context.AfterFunc(working, cancel)
	for tries := 0; a.ReadStore(ctx) != nil; tries++ {
		select {
		case err := <-ended:
			return fmt.Errorf("Stalwart ended while its start was prepared (%w): %s", err, command.LastLine([]byte(redact.Addresses(output.String()))))
		default:
		}
		if !pause.For(ctx, pause.Doubled(10*time.Millisecond, 200*time.Millisecond, tries)) {
			break
		}
	}
	if err = do(a); err != nil && working.Err() != nil {
		err = fmt.Errorf("Stalwart's start could not be prepared, because %w: %w", context.Cause(working), err)
	}
	cancel()
	<-ended //nolint:errcheck // it was asked to end
	return err
}
