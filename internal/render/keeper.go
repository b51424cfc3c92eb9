package render

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"
	"time"

	"roster/proto/pause"
)

const (
	// reloadTakes is how long a program may be busy with a reload after the command has returned.
	reloadTakes = 3 * time.Second
	// confirmWithin is how long HAProxy may need to run a new file.
	confirmWithin = 10 * time.Second
	// longestBackoff is the longest pause between two reloads that HAProxy refuses. HAProxy
	// closes its ports for 2 s while it tries to get one that is taken.
	longestBackoff = 15 * time.Minute
)

// ErrNotRunning means that HAProxy has not taken the installed file.
var ErrNotRunning = errors.New("the file is installed, but HAProxy has not confirmed that it runs it")

// Keeper installs one file after another, and sees to it that the program runs the last one.
type Keeper struct {
	Target Target

	last time.Time
	// repeat is true if the last reload came soon after another. A program ignores the signal
	// while it reloads, so that reload is repeated once.
	repeat bool
	// backoff is the pause before the next reload of a file that HAProxy does not run.
	backoff time.Duration
}

// Result says what Install did.
type Result struct {
	Installed
	// Confirmed is true if HAProxy has said that it runs the file.
	Confirmed bool
}

// Install is like Target.Install. Call it regularly, also while the file stays the same.
func (k *Keeper) Install(ctx context.Context, file File) (Result, error) {
	soon := time.Since(k.last) < reloadTakes
	if err := file.writePins(); err != nil {
		return Result{}, err
	}
	installed, err := k.Target.Install(ctx, file.Text)
	result := Result{Installed: installed}
	if err == nil && installed.Changed {
		file.removeOldPins()
	}
	if err != nil || k.Target.Reload == "" {
		return result, err
	}
	if installed.Changed {
		k.last, k.repeat, k.backoff = time.Now(), soon, 0
	}
	if file.socket == "" { // nothing is known about the program
		if k.repeat && !soon {
			k.repeat, err = false, k.reload(ctx)
		}
		return result, err
	}
	switch err = k.confirm(ctx, file, installed.Changed); {
	case err == nil:
		result.Confirmed, k.repeat, k.backoff = true, false, 0
	case errors.Is(err, fs.ErrPermission): // no reload can help
	case errors.Is(err, syscall.ECONNREFUSED): // a reload could start an HAProxy that the operator has stopped
	case !installed.Changed && time.Since(k.last) >= k.backoff:
		k.backoff = min(max(2*k.backoff, confirmWithin), longestBackoff)
		if err = k.reload(ctx); err == nil {
			err = k.confirm(ctx, file, true)
			result.Changed, result.Confirmed = true, err == nil
		}
	}
	return result, err
}

func (k *Keeper) reload(ctx context.Context) error {
	k.last = time.Now()
	return k.Target.reload(ctx)
}

// confirm returns nil if HAProxy runs the file. After a reload, it waits for that.
func (k *Keeper) confirm(ctx context.Context, file File, reloaded bool) error {
	for began := time.Now(); ; {
		backends, err := file.socket.Backends(ctx)
		if slices.Contains(backends, file.version) {
			return nil
		}
		if !reloaded || time.Since(began) >= confirmWithin || !pause.For(ctx, 100*time.Millisecond) {
			return fmt.Errorf("%w\n  fix: `journalctl -u haproxy` has the cause, such as a port that another program has; "+
				"if it has none, give Roster access to %s", errors.Join(ErrNotRunning, err), file.socket)
		}
	}
}
