// Package formerunit keeps a systemd unit from starting a daemon that the agent runs instead. It adds one
// drop-in and leaves the unit enabled, so the removal of that file undoes all. It must not know daemons.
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

	"github.com/google/renameio/v2"

	"roster/agent/internal/jsonfile"
)

// dropInText has the drop-in's own path as its argument, so the condition is never met.
const dropInText = `# Roster's agent runs this daemon. To undo that: roster agent give-back
[Unit]
ConditionPathExists=!%s

[Service]
Restart=no
`

var validName = regexp.MustCompile(`^\w[\w:.@\\-]*\.service$`)

// IsName reports whether text is the full name of a service.
func IsName(text string) bool { return validName.MatchString(text) }

// Unit is not safe for concurrent use.
type Unit struct {
	dropIn string
	// loaded is whether systemd was last told to block the unit, or nil if that is unknown.
	loaded *bool
}

// Named returns the unit with this name.
func Named(name string) *Unit {
	// Drop-ins apply in the order of their names, and the operator's must not override this one.
	return &Unit{dropIn: filepath.Join("/etc/systemd/system", name+".d", "zz-roster-taken-over.conf")}
}

// Block keeps the unit from starting, and from restarting. A process that it runs continues.
func (u *Unit) Block(ctx context.Context) error {
	if u.hasDropIn() && u.loaded != nil && *u.loaded {
		return nil
	}
	u.loaded = nil
	text := fmt.Sprintf(dropInText, u.dropIn)
	if err := errors.Join(os.MkdirAll(filepath.Dir(u.dropIn), 0o755), renameio.WriteFile(u.dropIn, []byte(text), 0o644)); err != nil {
		return err
	}
	return u.reload(ctx, true)
}

// Unblock undoes Block. It starts nothing, and needs no rights for a unit that is not blocked.
func (u *Unit) Unblock(ctx context.Context) error {
	if u.hasDropIn() {
		u.loaded = new(true)
	}
	if u.loaded == nil || !*u.loaded {
		return nil
	}
	if err := jsonfile.Remove(u.dropIn); err != nil {
		return err
	}
	_ = os.Remove(filepath.Dir(u.dropIn)) // it stays if it has the operator's drop-ins
	return u.reload(ctx, false)
}

func (u *Unit) hasDropIn() bool {
	_, err := os.Lstat(u.dropIn)
	return err == nil
}

func (u *Unit) reload(ctx context.Context, blocked bool) error {
	if err := Systemctl(ctx, "daemon-reload"); err != nil {
		return err
	}
	u.loaded = &blocked
	return nil
}

// Systemctl runs that program.
func Systemctl(ctx context.Context, args ...string) error {
	if out, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(out))
	}
	return nil
}
