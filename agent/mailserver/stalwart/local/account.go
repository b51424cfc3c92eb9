package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"roster/internal/diagnosis"
)

// Stalwart can change its user itself, but first reads its config and each file that the config names. Its
// account can often write that config. So each process starts as that account, as under Stalwart's unit.

// WarnStartsAsRoot means that Stalwart needs a file that only root can read.
const WarnStartsAsRoot = "STALWART_STARTS_AS_ROOT"

// rightsKeptFor is how long observations reuse an answer about the files.
const rightsKeptFor = 10 * time.Second

// FindUser finds the user and the groups of Stalwart's processes.
func (st *Stalwart) FindUser() error {
	if st.Config.GetUser() == "" {
		return nil
	}
	u, err := user.Lookup(st.Config.GetUser())
	if err != nil {
		return fmt.Errorf("%w: correct `stalwart.user` in this agent's config", err)
	}
	if st.Config.GetGroup() != "" {
		g, err := user.LookupGroup(st.Config.GetGroup())
		if err != nil {
			return fmt.Errorf("%w: correct `stalwart.group` in this agent's config", err)
		}
		u.Gid = g.Gid
	}
	uid, err := strconv.Atoi(u.Uid)
	gid, err2 := strconv.Atoi(u.Gid)
	if err != nil || err2 != nil {
		return errors.Join(err, err2)
	}
	st.UID, st.GID = uid, gid
	if os.Geteuid() != 0 || uid == 0 {
		return nil
	}
	st.account = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	groups, _ := u.GroupIds() // without them, Rights names a file that needs one
	for _, group := range groups {
		if id, err := strconv.ParseUint(group, 10, 32); err == nil {
			st.account.Groups = append(st.account.Groups, uint32(id))
		}
	}
	return nil
}

// Rights says how a new process would start. At most one of its errors is set.
type Rights struct {
	// AsRoot is why it must start as root, and change its user itself.
	AsRoot error
	// Fault is why it cannot start.
	Fault error

	at time.Time
}

// Rights asks what Stalwart's account may do with the files of a start. A setup whose files only root can
// read still starts as root, unless the account could make root read or run another file. A unit gives its
// own rights, so Rights finds nothing then.
func (st *Stalwart) Rights() Rights {
	if st.account == nil || st.Unit() != nil {
		return Rights{}
	}
	program, _ := exec.LookPath(st.Config.GetProgram()) // the start reports a missing one
	files := st.StartFiles()
	r := Rights{at: time.Now()}
	closed := cmp.Or(st.firstWith(`[ ! -x "$file" ]`, existing(program)), st.firstWith(`[ ! -r "$file" ]`, existing(files...)))
	if closed != "" {
		why := fmt.Sprintf("the user %s cannot open %s", st.Config.GetUser(), closed)
		const fix = "give that user access to the file and its folders"
		const mayChange = `[ -O "$file" ] || { [ -w "$file" ] && [ ! -k "$file" ]; }`
		if st.firstWith(mayChange, waysTo(append(files, program))) == "" {
			r.AsRoot = diagnosis.Errorf("Stalwart starts as root, because %s; fix: %s", why, fix)
		} else {
			r.Fault = diagnosis.Errorf("%s; fix: %s", why, fix)
		}
	}
	st.rights.Store(&r)
	return r
}

// RecentRights is like Rights, but may give an answer that is some seconds old.
func (st *Stalwart) RecentRights() Rights {
	if r := st.rights.Load(); r != nil && time.Since(r.at) < rightsKeptFor {
		return *r
	}
	return st.Rights()
}

// firstWith returns the first file for which a test of the shell holds for Stalwart's account, or "". A
// process of that account asks, since modes do not show access lists. If it fails, that counts for each file.
func (st *Stalwart) firstWith(test string, files []string) string {
	if len(files) == 0 {
		return ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	script := `for file; do if ` + test + `; then printf %s "$file"; break; fi; done`
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", script, "sh"}, files...)...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = "/", []string{}, &syscall.SysProcAttr{Credential: st.account}
	found, err := cmd.Output()
	if err != nil {
		return files[0]
	}
	return string(found)
}

func existing(files ...string) []string {
	return slices.DeleteFunc(slices.Clone(files), func(file string) bool {
		_, err := os.Stat(file)
		return err != nil
	})
}

// waysTo returns files, their folders, and the same for the target of each link among those.
func waysTo(files []string) (all []string) {
	for todo := slices.Clone(files); len(todo) > 0; todo = todo[1:] {
		path := todo[0]
		if slices.Contains(all, path) {
			continue
		}
		all, todo = append(all, path), append(todo, filepath.Dir(path))
		if target, err := os.Readlink(path); err == nil {
			if folder, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil && !filepath.IsAbs(target) {
				target = filepath.Join(folder, target)
			}
			todo = append(todo, target)
		}
	}
	return all
}

// RunAsUser makes a command of Stalwart's program start as its account. It may only open low ports.
func (st *Stalwart) RunAsUser(cmd *exec.Cmd) {
	if st.account == nil || st.Rights().AsRoot != nil {
		return
	}
	cmd.SysProcAttr.Credential, cmd.SysProcAttr.AmbientCaps = st.account, []uintptr{unix.CAP_NET_BIND_SERVICE}
	// The account may have no access to the daemon's folder. With RUN_AS_USER, Stalwart would fail to change its user.
	cmd.Dir = "/"
	cmd.Env = slices.DeleteFunc(cmd.Env, func(pair string) bool { return strings.HasPrefix(pair, "RUN_AS_") })
}
