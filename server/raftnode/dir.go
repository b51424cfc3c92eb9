package raftnode

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// These are the names of the files and folders in a data directory.
const (
	identityName  = "member.json"
	lockName      = "lock"
	logName       = "raft.db"
	snapshotsName = "snapshots"
	probeName     = "probe"
	peersName     = "peers.json"
	// recoveringName exists while a recovery is in progress.
	recoveringName = "recovering"
)

// lockDir locks a directory. It returns an error if another process has locked it.
// The lock ends with thishost.Unlock, or when the process ends, even after a crash.
func lockDir(dir string) (*os.File, error) {
	path := filepath.Join(dir, lockName)
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock data directory: %w", err)
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		defer func() { _ = file.Close() }()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("%s: %w by another process%s: stop that one first, or name another directory", dir, ErrInUse, holder(file))
		}
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	// The process id is only informational. The lock does not depend on it.
	if err := file.Truncate(0); err == nil {
		_, _ = fmt.Fprintf(file, "%d\n", os.Getpid())
	}
	return file, nil
}

// Runs reports whether the process that has last locked a data directory still exists. It takes no
// lock, so it cannot disturb a member that starts.
func Runs(dir string) bool {
	text, _ := os.ReadFile(filepath.Join(dir, lockName)) // without it, there is no process id
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	return err == nil && pid > 0 && !errors.Is(syscall.Kill(pid, 0), syscall.ESRCH)
}

// holder returns the process id in the lock file, as text for an error. The text is
// empty if the file has no process id.
func holder(file *os.File) string {
	var pid int
	if _, err := fmt.Fscan(file, &pid); err != nil || pid <= 0 {
		return ""
	}
	return fmt.Sprintf(" (process %d)", pid)
}

// CheckUnused returns an error if a directory may have a member's data, so that Init and
// PrepareJoin would refuse it.
func CheckUnused(dir string) error {
	if identity, err := Load(dir); errors.Is(err, ErrNewerFormat) {
		return fmt.Errorf("%w: %w", ErrDirNotEmpty, err)
	} else if err == nil {
		return fmt.Errorf("%s: %w: it holds member %s (%s) of cluster %s; init, join and restore are done once",
			dir, ErrDirNotEmpty, identity.Name, identity.ID, identity.ClusterName)
	}
	for _, name := range []string{identityName, logName, snapshotsName} {
		_, err := os.Lstat(filepath.Join(dir, name))
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return fmt.Errorf("look into data directory: %w", err)
		default:
			return fmt.Errorf("%s: %w: %s is there already, left by an init, join or restore that did not end. Fix: move %[1]s away and try again",
				dir, ErrDirNotEmpty, name)
		}
	}
	return nil
}

// refuseFull returns an error if a directory has any files. Otherwise an operator in
// a hurry could mix the files of two members.
func refuseFull(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("look into data directory: %w", err)
	}
	for _, entry := range entries {
		if entry.Name() != lockName {
			return cmp.Or(CheckUnused(dir), fmt.Errorf("%s: %w: %s is in it; name a new or an empty one", dir, ErrDirNotEmpty, entry.Name()))
		}
	}
	return nil
}

// recoveryInterrupted reports whether a recovery was interrupted in a directory.
func recoveryInterrupted(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, recoveringName))
	return err == nil
}

// firstMissing returns the highest directory that MkdirAll(dir) would create, or "".
func firstMissing(dir string) (missing string) {
	for dir = filepath.Clean(dir); dir != missing; missing, dir = dir, filepath.Dir(dir) {
		if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return missing
}

// removeNew removes the lock file of a locked directory, and all entries that are not in
// before. It then removes the directory and its parents up to made, unless made is "".
func removeNew(dir string, before []fs.DirEntry, made string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		name := entry.Name()
		if name == lockName || !slices.ContainsFunc(before, func(e fs.DirEntry) bool { return e.Name() == name }) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	for dir = filepath.Clean(dir); made != "" && os.Remove(dir) == nil && dir != made; {
		dir = filepath.Dir(dir)
	}
	return err
}
