// Package formerunit lets the agent run a daemon in the place of its systemd unit. It must not know daemons.
//
// Unit.Start runs each process in a copy of the unit, so systemd applies the unit's user, environment and
// limits. Unit.Block adds one drop-in, with which the unit itself starts nothing. The unit stays enabled and
// active, and passes `systemctl reload` on to its copies. The removal of the drop-in undoes that.
package formerunit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"roster/agent/host/hosttool"
	"roster/agent/host/jsonfile"
	"roster/proto/atomicfile"
)

// blockFile is the name of the drop-in. Drop-ins apply in the order of their names, and the operator's
// must not override this one.
const blockFile = "zz-roster-taken-over.conf"

// aloneJob keeps a start or a stop from reaching other units, such as those that the unit conflicts with.
const aloneJob = "--job-mode=ignore-dependencies"

var validName = regexp.MustCompile(`^\w[\w:.@\\-]*\.service$`)

// IsName reports whether text is the full name of a service.
func IsName(text string) bool { return validName.MatchString(text) }

// Unit is one service. Block and Unblock are for one goroutine, and the other methods for any.
type Unit struct {
	name string
	// loaded is whether systemd was last told to block the unit, or nil if that is unknown.
	loaded *bool
}

// Named returns the unit with this name.
func Named(name string) *Unit { return &Unit{name: name} }

func (u *Unit) dropIn() string { return filepath.Join("/etc/systemd/system", u.name+".d", blockFile) }

// IsBlocked reports whether the unit has the drop-in of Block.
func (u *Unit) IsBlocked() bool {
	_, err := os.Lstat(u.dropIn())
	return err == nil
}

// Block keeps the unit from starting its daemon, and from restarting it. A process that it runs continues.
func (u *Unit) Block(ctx context.Context) error {
	if u.IsBlocked() && u.loaded != nil && *u.loaded {
		return nil
	}
	u.loaded = nil
	own, err := u.settings()
	if err != nil {
		return err
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(u.dropIn()), 0o755), atomicfile.Write(u.dropIn(), []byte(own.blocked()), 0o644)); err != nil {
		return err
	}
	if err := Systemctl(ctx, "daemon-reload"); err != nil {
		return err
	}
	if err := Systemctl(ctx, "start", aloneJob, "--no-block", "--", u.name); err != nil { // only an active unit reloads
		return err
	}
	u.loaded = new(true)
	return nil
}

// Unblock undoes Block. It starts nothing, and needs no rights for a unit that is not blocked.
func (u *Unit) Unblock(ctx context.Context) error {
	if u.IsBlocked() {
		u.loaded = new(true)
	}
	if u.loaded != nil && !*u.loaded {
		return nil
	}
	if u.loaded != nil {
		if err := jsonfile.Remove(u.dropIn()); err != nil {
			return err
		}
		_ = os.Remove(filepath.Dir(u.dropIn())) // it stays if it has the operator's drop-ins
		if err := Systemctl(ctx, "daemon-reload"); err != nil {
			return err
		}
	}
	// A unit that is still active without a process would ignore its next start.
	if hosttool.Unit(u.name, "SubState")["SubState"] == "exited" {
		if err := Systemctl(ctx, "stop", aloneJob, "--", u.name); err != nil {
			return err
		}
	}
	u.loaded = new(false)
	return nil
}

// Systemctl runs that program.
func Systemctl(ctx context.Context, args ...string) error {
	if out, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(out))
	}
	return nil
}
