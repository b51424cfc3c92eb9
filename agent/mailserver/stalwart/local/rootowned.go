package local

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// A Stalwart that started as root has opened its listeners and its store as root. A process that starts as
// the account needs both. Each function here changes an open file, since the account can replace a name.

// shareListeners gives the sockets of p to a user. Linux lets only processes of one user share a port.
// After a failure, the new process does not listen, and p stays.
func (p Process) shareListeners(uid int) {
	links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.PID)) // the pattern is valid
	for _, link := range links {
		fd, err := unix.Open(link, unix.O_PATH|unix.O_CLOEXEC, 0)
		if err != nil {
			continue
		}
		var on unix.Statfs_t
		if unix.Fstatfs(fd, &on) == nil && on.Type == unix.SOCKFS_MAGIC && p.Alive() {
			_ = unix.Fchownat(fd, "", uid, -1, unix.AT_EMPTY_PATH)
		}
		_ = unix.Close(fd)
	}
}

// handOverLock gives the empty lock file of a RocksDB to the user who owns its folder. RocksDB only reads or
// replaces its other files. After a failure, Stalwart's log names the file.
func handOverLock(store string, uid, gid int) {
	folder, err := unix.Open(store, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer func() { _ = unix.Close(folder) }()
	lock, err := unix.Openat(folder, "LOCK", unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer func() { _ = unix.Close(lock) }()
	var around, is unix.Stat_t
	if unix.Fstat(folder, &around) != nil || unix.Fstat(lock, &is) != nil {
		return
	}
	isLock := is.Mode&unix.S_IFMT == unix.S_IFREG && is.Size == 0 && is.Nlink == 1
	if isLock && is.Uid == 0 && int(around.Uid) == uid {
		_ = unix.Fchownat(lock, "", uid, gid, unix.AT_EMPTY_PATH)
	}
}

// PrepareUser returns why the next process cannot start as Stalwart's user. Otherwise it gives that process
// what an earlier one has opened as another user. current may be zero.
func (st *Stalwart) PrepareUser(current Process) error {
	rights := st.Rights()
	if rights.Fault != nil {
		return rights.Fault
	}
	uid, known := st.UID, st.account != nil
	if st.Unit() != nil {
		uid, known = st.userOfUnit()
	} else if rights.AsRoot != nil {
		uid = os.Geteuid()
	}
	if !known {
		return nil
	}
	if uid != 0 && st.Facts.RocksDB != "" {
		handOverLock(st.Facts.RocksDB, uid, st.GID)
	}
	if current.PID != 0 {
		current.shareListeners(uid)
	}
	return nil
}
