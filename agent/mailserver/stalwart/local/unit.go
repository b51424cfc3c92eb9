package local

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"google.golang.org/protobuf/proto"

	"roster/agent/host/formerunit"
	"roster/agent/mailserver/discover"
	"roster/proto/atomicfile"
)

// A Stalwart that was taken over from a unit runs in copies of that unit. The unit then chooses the user,
// the variables and the limits of each process.

// notFromUnit are the variables of a unit that would change what the driver starts.
var notFromUnit = []string{
	"CONFIG_PATH", "STALWART_ROLE", "STALWART_RECOVERY_ADMIN", "STALWART_RECOVERY_MODE", "STALWART_RECOVERY_MODE_PORT", "STALWART_RECOVERY_MODE_BIND",
}

// Unit returns the unit from which Stalwart was taken over, or nil.
func (st *Stalwart) Unit() *formerunit.Unit {
	if st.Config.GetUnit() == "" {
		return nil
	}
	return formerunit.Named(st.Config.GetUnit())
}

// StartInUnit starts a process in a copy of the unit.
func (st *Stalwart) StartInUnit(ctx context.Context, p formerunit.Process) (pid int, err error) {
	p.Unset, p.Writes = notFromUnit, st.emptyStore
	p.Defaults = st.Variables() // a script in the unit's ExecStart may have set some
	return st.Unit().Start(ctx, p)
}

// InUnit returns the value of process.Command.InUnit for a process that keeps running. It is nil without a unit.
func (st *Stalwart) InUnit() func(context.Context, formerunit.Process) (int, error) {
	if st.Unit() == nil {
		return nil
	}
	return func(ctx context.Context, p formerunit.Process) (int, error) {
		p.Lasts = true
		return st.StartInUnit(ctx, p)
	}
}

// userOfUnit returns the user as which the unit starts a process. known is false for a dynamic user.
func (st *Stalwart) userOfUnit() (uid int, known bool) {
	id := st.Unit().User()
	if id == "" {
		return 0, true
	}
	if u, err := user.Lookup(id); err == nil {
		id = u.Uid
	}
	uid, err := strconv.Atoi(id)
	return uid, err == nil
}

// WithEmptyStore returns a Stalwart like this one, whose store in files is a new one of the same type. Its
// processes can run beside p. The caller must call remove.
func (st *Stalwart) WithEmptyStore(p Process) (empty *Stalwart, remove func(), err error) {
	var store map[string]any
	text, err := os.ReadFile(st.Config.GetConfig())
	if err == nil {
		err = json.Unmarshal(text, &store)
	}
	if err != nil {
		return nil, nil, err
	}
	if _, has := store["path"]; !has {
		return nil, nil, fmt.Errorf("%s has no `path`", st.Config.GetConfig())
	}
	dir, err := os.MkdirTemp("/var/cache", "roster-trial") // a unit may have its own /tmp and /var/tmp
	if err != nil {
		return nil, nil, err
	}
	remove = func() { _ = os.RemoveAll(dir) }
	c := proto.CloneOf(st.Config)
	c.Config, store["path"] = filepath.Join(dir, "config.json"), filepath.Join(dir, "store")
	uid, gid := discover.Process{ID: p.ID}.Owner()
	text, err = json.Marshal(store)
	if err := errors.Join(err, atomicfile.Write(c.GetConfig(), text, 0o600), os.Chown(c.GetConfig(), int(uid), int(gid)), os.Chown(dir, int(uid), int(gid))); err != nil {
		remove()
		return nil, nil, err
	}
	return &Stalwart{Config: c, Spec: st.Spec, account: st.account, emptyStore: dir}, remove, nil
}
