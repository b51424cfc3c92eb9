package mailstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"roster/agent/health/filetrial"
	"roster/agent/host/procfs"
)

// Without its mount, Dovecot would store mail on the host's own disk, where the next mount hides it. A check
// is too late for that, and cannot stop local deliveries. So the folder that the mount hides loses its search
// permission beforehand. Deliveries and logins then fail for the time being.

// closeOnce does that once for each mount. Without root, it fails, and only the check is left.
func (s *Store) closeOnce(ctx context.Context, p place) {
	if s.closedMount != p.Mount && s.writes.Do(ctx, filetrial.Self(), p.closeMountPoint) == nil {
		s.closedMount = p.Mount
	}
}

// closeMountPoint closes the folder below a store that is mounted.
func (p place) closeMountPoint() error {
	if p.Mount == "" || p.Mount == "/" {
		return nil
	}
	if err := p.open(false); err != nil {
		return err
	}
	// A copy of the file system above has none of the mounts in it.
	above, err := unix.OpenTree(unix.AT_FDCWD, filepath.Dir(p.Mount), unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(above) }()
	hidden := fmt.Sprintf("/proc/self/fd/%d/%s", above, filepath.Base(p.Mount))

	var folder, store unix.Stat_t
	if err := unix.Lstat(hidden, &folder); err != nil {
		return err
	}
	if err := unix.Stat(p.Mount, &store); err != nil {
		return err
	}
	isTheStore := folder.Dev == store.Dev // as for a subvolume
	if isTheStore || !p.mayGetMail(folder, isEmpty(hidden)) {
		return nil
	}
	return unix.Chmod(hidden, folder.Mode&^(unix.S_IFMT|unix.S_IXUSR|unix.S_IXGRP|unix.S_IXOTH))
}

// mayGetMail reports whether Dovecot could write into a hidden folder, and nothing else needs that folder.
func (p place) mayGetMail(hidden unix.Stat_t, empty bool) bool {
	if isWritable := hidden.Uid != 0 || hidden.Mode&(unix.S_IWGRP|unix.S_IWOTH) != 0; empty && !isWritable {
		return false
	}
	if mount, isShared := procfs.SharedMount(p.Mount); isShared && mount.Point == p.Mount {
		return true
	}
	// An encrypted file system may keep its data in the folder that it hides.
	folder, _ := filepath.EvalSymlinks(p.Folder) // after an error, it is not the mount
	return empty && folder == p.Mount
}

func isEmpty(folder string) bool {
	f, err := os.Open(folder)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	_, err = f.ReadDir(1)
	return errors.Is(err, io.EOF)
}
