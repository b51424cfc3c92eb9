package control

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/daemon/gate"
	"roster/agent/host/formerunit"
	"roster/agent/host/procfs"
	"roster/agent/host/procwatch"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	"roster/internal/diagnosis/redact"
	"roster/internal/thishost"
	"roster/proto/hostport"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// inRecovery runs Stalwart in its recovery mode until do returns. In 0.16, that mode opens
// its port at all addresses, so the firewall refuses other hosts there.
func (ctl *Control) inRecovery(ctx context.Context, host string, do func(api) error) error {
	port, err := thishost.FreePort("127.0.0.1:0")
	if err != nil {
		return err
	}
	if slices.ContainsFunc(ctl.Spec.Endpoints(nil), func(e *v1.Endpoint) bool { return !hostport.IsLoopbackHost(e.GetHost()) }) {
		// Without nftables, only the random port and password protect the helper.
		if lift, err := gate.Shield(ctx, ctl.Spec.Dir, uint16(port)); err == nil {
			defer lift()
		}
	}
	mode := []string{"STALWART_RECOVERY_MODE=1", "STALWART_RECOVERY_MODE_BIND=127.0.0.1", fmt.Sprint("STALWART_RECOVERY_MODE_PORT=", port)}
	return ctl.withHelper(ctx, port, append(mode, hostVariable+"="+host, noWebPages), do)
}

// helperScript runs a program after a line at file descriptor 3. It ends the program when that pipe is closed,
// also by the death of the agent. The kernel's signal for that is lost when Stalwart changes its user.
const helperScript = `read -r word <&3 || exit 125
(read -r word <&3; kill 0) >/dev/null 2>&1 &
exec "$@" 3<&-`

// closeStoreWithin is how long a helper may take to close a store in files.
const closeStoreWithin = 10 * time.Second

// ErrHelperEnded means that a helper has ended before it answered.
var ErrHelperEnded = errors.New("Stalwart ended while its start was prepared")

// withHelper runs a helper, and calls do when that answers at port. A helper is a Stalwart with a random
// administrator, which only prepares a start. It ends early if it stops making progress.
func (ctl *Control) withHelper(ctx context.Context, port int, env []string, do func(api) error) error {
	user, secret := "roster-"+strings.ToLower(rand.Text()), rand.Text()
	a := api{registry.Client{Client: admin.WithSecret("http://127.0.0.1:"+strconv.Itoa(port), user, secret)}}
	watched, alive, err := os.Pipe()
	if err != nil {
		return err
	}
	defer func() { _ = watched.Close(); _ = alive.Close() }()
	log, err := os.OpenFile(filepath.Join(ctl.Spec.Dir, "helper.log"), os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	id, err := ctl.startHelper(ctx, formerunit.Process{
		Name: ctl.Spec.Name + "-helper", Script: helperScript, Args: []string{ctl.Config.GetProgram(), "--config", ctl.Config.GetConfig()},
		Env: slices.Concat(ctl.Environment(), env, []string{recoveryAdmin(user, secret)}), Pipe: watched, Output: log,
	})
	if err != nil {
		return err
	}
	working, stop := procwatch.WhileProgressing(ctx, id, ctl.Spec.StartAdvanced)
	defer stop()
	// The end of the helper also ends the calls of do.
	ended := make(chan struct{})
	context.AfterFunc(working, func() { ctl.endHelper(context.WithoutCancel(ctx), id); close(ended) })
	defer func() { stop(); <-ended; id.Reap() }()
	if _, err := alive.WriteString("go\n"); err != nil {
		return err
	}
	if err = awaitHelper(working, a, id, log.Name()); err == nil {
		err = do(a)
	}
	if err != nil && working.Err() != nil {
		err = fmt.Errorf("Stalwart's start could not be prepared, because %w: %w", context.Cause(working), err)
	}
	// Only a helper runs in recovery mode, so the unit may still be able to start this program.
	if (errors.Is(err, ErrHelperEnded) || errors.Is(err, procwatch.ErrStalled)) && ctl.Unit() != nil {
		return diagnosis.Errorf("%w; fix: correct that, or %s", err, ctl.wayBack())
	}
	return err
}

// startHelper starts a helper in a process group of its own.
func (ctl *Control) startHelper(ctx context.Context, p formerunit.Process) (procfs.ID, error) {
	if ctl.Unit() != nil {
		pid, err := ctl.StartInUnit(ctx, p)
		if err != nil {
			return procfs.ID{}, diagnosis.Errorf("%w; fix: correct that, or %s", err, ctl.wayBack())
		}
		return procfs.Find(pid)
	}
	cmd := p.AsChild(ctl.Spec.Dir)
	cmd.Env = append(cmd.Env, "PATH="+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	ctl.RunAsUser(cmd)
	if err := cmd.Start(); err != nil {
		return procfs.ID{}, err
	}
	defer func() { _ = cmd.Process.Release() }() // withHelper reads its exit status
	return procfs.Find(cmd.Process.Pid)
}

// awaitHelper waits until a helper has read its store.
func awaitHelper(ctx context.Context, a api, id procfs.ID, log string) error {
	for tries := 0; ; tries++ {
		err := a.ReadStore(ctx)
		if err == nil || errors.Is(err, registry.ErrUnknown) {
			return err
		}
		if !id.Alive() && ctx.Err() == nil {
			output, _ := os.ReadFile(log) // without it, the error has no quote
			return fmt.Errorf("%w: %s", ErrHelperEnded, cmp.Or(command.LastLine([]byte(redact.Addresses(string(output)))), id.Reap(), "it printed nothing"))
		}
		if !pause.For(ctx, pause.Doubled(10*time.Millisecond, 200*time.Millisecond, tries)) {
			return err
		}
	}
}

// endHelper ends a helper, and waits for that. It may have ended already.
func (ctl *Control) endHelper(ctx context.Context, id procfs.ID) {
	if !ctl.Facts.SharedStore { // SIGTERM takes a second, which only a store in files needs
		within, cancel := context.WithTimeout(ctx, closeStoreWithin)
		defer cancel()
		_ = errors.Join(id.Signal(syscall.SIGTERM), id.Wait(within))
	}
	_ = errors.Join(id.Signal(syscall.SIGKILL), id.Wait(ctx))
}
