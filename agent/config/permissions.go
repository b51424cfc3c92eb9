package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/internal/thishost"
	"roster/proto/strictyaml"
)

// ErrWritable means that another user could change the config, and so run programs as
// the agent's user.
var ErrWritable = errors.New("other users may change the agent's config")

const (
	// privateMode is the mode of a config that Roster writes. Its variables and commands may have passwords.
	privateMode = 0o640
	// agentGroup is the group with which packages run an agent that only observes.
	agentGroup = "roster-agent"
)

// keepPrivate lets only the owner and the agent's group read a config.
func keepPrivate(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if err := os.Chmod(path, info.Mode().Perm()&privateMode); err != nil {
		return err
	}
	group, missing := user.LookupGroup(agentGroup)
	if missing != nil || os.Geteuid() != 0 { // no package runs this agent
		return nil
	}
	id, err := strconv.Atoi(group.Gid)
	if err != nil {
		return err
	}
	return os.Chown(path, -1, id)
}

// checkOwnConfig returns an error if anyone except root and the agent's user can change
// or replace the config file.
func checkOwnConfig(path string) error { return checkPath(path, ErrWritable) }

// CheckProgram is like that check of the config, for a program that the agent is to start with its own rights.
func CheckProgram(path string) error {
	return checkPath(path, errors.New("the agent would start a program as root that other users may change"))
}

// checkPath wraps risk in its error.
func checkPath(path string, risk error) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	return cmp.Or(checkOwner(path, risk), checkOwner(target, risk))
}

// checkOwner checks the owner and the mode of a file, and of all folders above it.
func checkOwner(path string, risk error) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t).Uid // always so on Linux
	if owner != 0 && int(owner) != os.Geteuid() {
		return fmt.Errorf("%w: %s belongs to user %d\n  fix: chown root %s", risk, path, owner, path)
	}
	// In a folder with the sticky bit, such as /tmp, users cannot replace files of others.
	if info.Mode()&0o022 != 0 && info.Mode()&fs.ModeSticky == 0 {
		return fmt.Errorf("%w: %s has mode %v\n  fix: chmod go-w %s", risk, path, info.Mode(), path)
	}
	if parent := filepath.Dir(path); parent != path {
		return checkOwner(parent, risk)
	}
	return nil
}

// secretFile is a file with a key or a password, and the key of the config that names it.
type secretFile struct {
	path string
	at   strictyaml.Path
}

// readableSecrets returns the secret files that every account of the host can read. Read access for
// a group, such as Debian's ssl-cert, is acceptable.
func (c Config) readableSecrets() []secretFile {
	root := strictyaml.Path{}
	files := []secretFile{{c.TLS.Key, root.To("tls").To("key")}}
	for i, d := range c.Daemons {
		at := root.To("daemons").Item(i)
		files = append(files, secretFile{d.GetCheck().GetPasswordFile(), at.To("check").To("password_file")}, secretFile{softwareOf(d).passwordFile, at})
	}
	return slice.Filter(files, func(f secretFile) bool { return f.path != "" && thishost.ReadableByAll(f.path) })
}

func (f secretFile) fault() (cause, fix string) {
	return "every account on the host can read the secret in " + f.path,
		"run `chmod o= " + f.path + "`. If the agent only observes, also give the file to the group " + agentGroup
}

// SecretFaults returns an error for each file with a key or a password that every account of the host can read.
func SecretFaults(c Config) (faults []error) {
	for _, file := range c.readableSecrets() {
		cause, fix := file.fault()
		faults = append(faults, diagnosis.Errorf("%s; fix: %s", cause, fix))
	}
	return faults
}
