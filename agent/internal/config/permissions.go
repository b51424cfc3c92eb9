package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// ErrWritable means that another user could change the config, and so run programs as
// the agent's user.
var ErrWritable = errors.New("other users may change the agent's config")

// checkOwnConfig returns an error if anyone except root and the agent's user can change
// or replace the config file.
func checkOwnConfig(path string) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	return cmp.Or(checkOwner(path), checkOwner(target))
}

// checkOwner checks the owner and the mode of a file, and of all folders above it.
func checkOwner(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t).Uid // always so on Linux
	if owner != 0 && int(owner) != os.Geteuid() {
		return fmt.Errorf("%w: %s belongs to user %d\n  fix: chown root %s", ErrWritable, path, owner, path)
	}
	// In a folder with the sticky bit, such as /tmp, users cannot replace files of others.
	if info.Mode()&0o022 != 0 && info.Mode()&fs.ModeSticky == 0 {
		return fmt.Errorf("%w: %s has mode %v\n  fix: chmod go-w %s", ErrWritable, path, info.Mode(), path)
	}
	if parent := filepath.Dir(path); parent != path {
		return checkOwner(parent)
	}
	return nil
}

// ReadableSecrets returns the files with keys and passwords that every user of the host
// may read. Read access for a group, such as Debian's ssl-cert, is acceptable.
func ReadableSecrets(c Config) (paths []string) {
	secrets := []string{c.TLS.Key}
	for _, d := range c.Daemons {
		secrets = append(secrets, d.GetCheck().GetPasswordFile(), softwareOf(d).passwordFile)
	}
	for _, path := range secrets {
		if info, err := os.Stat(path); err == nil && info.Mode()&0o004 != 0 {
			paths = append(paths, path)
		}
	}
	return paths
}
