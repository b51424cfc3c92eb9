package v016

import (
	"context"
	"crypto/rand"
	"errors"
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
	"roster/agent/daemon/process"
	"roster/agent/daemon/procfs"
	"roster/agent/internal/host/progress"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/diagnosis/redact"
	"roster/internal/host/freeport"
	"roster/proto/loopback"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// lockLasts is how long a node may hold firstStartRole before others assume that its agent has died.
	lockLasts = 3 * time.Minute
	// prepareWithin limits the preparation of a start, with all its helpers.
	prepareWithin = 10 * time.Minute
	// firstStartRole is the role of the first normal start in a new database. It is also a
	// lock, because Stalwart refuses a second role with this name.
	firstStartRole = "roster-first-start"
	// noWebPages is for a process beside the serving one. All processes unpack Stalwart's web pages
	// into one temporary folder, and empty it when they start and end.
	noWebPages = "TMPDIR=/nonexistent/roster"
)

// errAgain means that the preparation must continue with a new helper.
var errAgain = errors.New("Stalwart's database is not ready for a start")

// Arguments prepares the database for a new process. It uses Stalwart's recovery mode with a
// password of its own, so a start never depends on a running process or on Roster's login.
func (v *Series) Arguments(ctx context.Context, i process.Instance) (argv, env []string, err error) {
	host, err := v.hostname()
	if err != nil {
		return nil, nil, err
	}
	if i.Name == "b" {
		host = secondHostname(host)
	}
	ctx, cancel := context.WithTimeout(ctx, prepareWithin)
	defer cancel()
	err = v.prepare(ctx, host, func(a api) error {
		role, err := v.prepareRole(ctx, a, host, i)
		if err != nil {
			return err
		}
		isNew, err := v.firstStart(ctx, a, host, i)
		if err != nil {
			return err
		}
		if env, err = v.ensureLogin(ctx, a, isNew); err != nil {
			return err
		}
		env = append(env, hostVariable+"="+host, roleVariable+"="+role, local.PreparedVariable+"=1")
		shard, err := v.leavePush(ctx, a)
		env = append(env, shard...)
		return err
	})
	return []string{"--config", v.Config.GetConfig()}, env, err
}

// prepare calls do with a helper in recovery mode. It repeats that until do does not return
// errAgain, and a process with this host name would get a node id of its own.
func (v *Series) prepare(ctx context.Context, host string, do func(api) error) (err error) {
	for err = errAgain; errors.Is(err, errAgain) && ctx.Err() == nil; {
		began := time.Now()
		err = v.inRecovery(ctx, host, func(a api) error {
			readsAfter := startWithin + time.Since(began) // the next process needs as long as this helper
			if err := do(a); err != nil {
				return err
			}
			leases, err := a.leases(ctx)
			if err == nil && v.Facts.SharedStore && takesForeignLease(leases, host, time.Now().Add(readsAfter)) {
				return errAgain // each helper renews one stale lease, and does not keep it
			}
			return err
		})
	}
	return err
}

// firstStart lets only one process write Stalwart's defaults. A process that starts while
// another one writes them refuses all users. Recovery mode writes no defaults, so the node
// that gets the lock runs a helper in normal mode. firstStart returns errAgain if this node or
// another one did that. isNew is true if the store is local and has no defaults yet.
func (v *Series) firstStart(ctx context.Context, a api, host string, i process.Instance) (isNew bool, err error) {
	holder, since := "", time.Now()
	for {
		// The lock is older than the roles, so it must be read after them.
		roles, err := a.list(ctx, "x:Role")
		if err != nil || !v.Facts.SharedStore {
			return len(roles) == 0, err
		}
		lock, err := a.role(ctx, firstStartRole)
		switch id := lock.text("id"); {
		case err != nil || lock == nil && len(roles) > 0 && holder == "":
			return false, err
		case lock == nil && len(roles) > 0:
			return false, errAgain // this helper does not know the new roles
		case lock == nil:
			// If two nodes write the lock in the same moment, one gets an error of the store.
			if err := v.writeDefaults(context.WithoutCancel(ctx), a, host, i); !errors.Is(err, errTaken) && !errors.Is(err, admin.ErrStore) {
				return false, err
			}
			holder = "unknown"
		case lock.text("description") == host || id == holder && time.Since(since) > lockLasts:
			if err := a.destroy(ctx, "x:ClusterRole", id); err != nil { // its agent has died
				return false, err
			}
			holder = id
		case id != holder:
			holder, since = id, time.Now()
		}
		if !pause.For(ctx, 100*time.Millisecond) {
			return false, context.Cause(ctx)
		}
	}
}

// writeDefaults takes the lock, and starts a helper that has no tasks and listens only for
// management. It returns errAgain after success, and errTaken if another node has the lock.
func (v *Series) writeDefaults(ctx context.Context, a api, host string, i process.Instance) error {
	all, err := a.listeners(ctx)
	if err != nil {
		return err
	}
	ids := make(object)
	for _, l := range all {
		if l.Name == managementListener+i.Name {
			ids[l.ID] = true
		}
	}
	lock, err := a.create(ctx, "x:ClusterRole", object{"name": firstStartRole, "description": host,
		"tasks": object{"@type": "DisableAll"}, "listeners": object{"@type": "EnableSome", "listenerIds": ids}})
	if err != nil {
		return err
	}
	// The helper in recovery mode still runs, so this one needs another name for its node id.
	err = v.withHelper(ctx, v.Port(i.Name), []string{hostVariable + "=first-start." + host, roleVariable + "=" + firstStartRole}, func(a api) error {
		_, err := v.ensureLogin(ctx, a, true)
		return err
	})
	if err := errors.Join(err, a.destroy(ctx, "x:ClusterRole", lock)); err != nil {
		return err
	}
	return errAgain
}

// inRecovery runs Stalwart in its recovery mode until do returns. That mode opens one port
// at all addresses, so the firewall refuses other hosts there.
func (v *Series) inRecovery(ctx context.Context, host string, do func(api) error) error {
	port, err := freeport.Check("127.0.0.1:0")
	if err != nil {
		return err
	}
	if slices.ContainsFunc(v.Spec.Endpoints(nil), func(e *v1.Endpoint) bool { return !loopback.Host(e.GetHost()) }) {
		// Without nftables, only the random port and password protect the helper.
		if lift, err := gate.Shield(ctx, v.Spec.Dir, uint16(port)); err == nil {
			defer lift()
		}
	}
	return v.withHelper(ctx, port, []string{hostVariable + "=" + host, noWebPages, "STALWART_RECOVERY_MODE=1", fmt.Sprint("STALWART_RECOVERY_MODE_PORT=", port)}, do)
}

// helperScript runs a program, and ends it when file descriptor 3 is closed, also by the death
// of the agent. The kernel's signal for that is lost when Stalwart changes its user.
const helperScript = `(read -r word <&3; kill 0) >/dev/null 2>&1 &
exec "$@" 3<&-`

// withHelper runs a helper, and calls do when that answers at port. A helper is a Stalwart with a random
// administrator, which only prepares a start. It ends early if it stops making progress.
func (v *Series) withHelper(ctx context.Context, port int, env []string, do func(api) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	user, secret := "roster-"+strings.ToLower(rand.Text()), rand.Text()
	a := api{admin.WithSecret("http://127.0.0.1:"+strconv.Itoa(port), user, secret)}
	watched, alive, err := os.Pipe()
	if err != nil {
		return err
	}
	defer func() { _ = watched.Close(); _ = alive.Close() }()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", helperScript, "sh", v.Config.GetProgram(), "--config", v.Config.GetConfig())
	cmd.Dir, cmd.ExtraFiles, cmd.SysProcAttr = v.Spec.Dir, []*os.File{watched}, &syscall.SysProcAttr{Setpgid: true}
	cmd.Env = slices.Concat(v.Environment(), env, []string{"PATH=" + os.Getenv("PATH"), recoveryAdmin(user, secret)})
	v.RunAsUser(cmd)
	if !v.Facts.SharedStore { // SIGTERM takes a second, which only a store in files needs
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
	working, stop := progress.While(ctx, id, v.Spec.StartAdvanced)
	defer stop()
	context.AfterFunc(working, cancel)
	for tries := 0; v.Check(ctx, a.Client) != nil; tries++ {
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
