package versions

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/host/procfs"
)

// clockSlack covers the coarse clocks of processes and files.
const clockSlack = 30 * time.Millisecond

func exeLink(p procfs.ID) string { return fmt.Sprintf("/proc/%d/exe", p.PID) }

// startOf returns when a process started. ID.Began may be a second too early.
func startOf(p procfs.ID) time.Time {
	const tick = 10 * time.Millisecond
	var up unix.Timespec
	if unix.ClockGettime(unix.CLOCK_BOOTTIME, &up) != nil {
		return p.Began()
	}
	return time.Now().Round(0).Add(time.Duration(p.Start)*tick - time.Duration(up.Nano()))
}

// contained reports whether a path means another file for a process than for the agent.
func contained(p procfs.ID, path string) bool {
	its := stampOf(fmt.Sprintf("/proc/%d/root%s", p.PID, path))
	return its != stampOf(path)
}

// stampOf returns a text that changes when a file is replaced or written.
func stampOf(path string) string {
	var s syscall.Stat_t
	if syscall.Stat(path, &s) != nil {
		return "missing"
	}
	return fmt.Sprint(s.Ino, s.Size, s.Mtim.Nano())
}

// changedAfter reports whether a file or the link to it changed after a time. It reads the time
// of the inode, because packages and `cp -p` give new files an old time of modification.
func changedAfter(path string, at time.Time) bool {
	var file, link syscall.Stat_t
	if syscall.Stat(path, &file) != nil || syscall.Lstat(path, &link) != nil {
		return false
	}
	return time.Unix(0, max(file.Ctim.Nano(), link.Ctim.Nano())).After(at.Add(clockSlack))
}

// lookPath returns the path of a program, or "" if there is none.
func lookPath(program string) string {
	path, _ := exec.LookPath(program)
	return path
}

// sums caches the hashes of files by path, so that a look at an unchanged file reads nothing.
type sums map[string]struct{ stamp, sum string }

// of returns the hash of each regular file that matches a pattern.
func (s sums) of(patterns []string) map[string]string {
	all := make(map[string]string)
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(pattern) // the config was checked
		for _, path := range paths {
			var is syscall.Stat_t
			if syscall.Stat(path, &is) != nil || is.Mode&syscall.S_IFMT != syscall.S_IFREG {
				continue
			}
			known, stamp := s[path], fmt.Sprint(is.Ino, is.Size, is.Ctim.Nano())
			// A second write in the same tick of the clock would keep the stamp.
			if known.stamp != stamp || changedAfter(path, time.Now().Add(-time.Second)) {
				known.stamp, known.sum = stamp, hashOf(path, stamp)
				s[path] = known
			}
			all[path] = known.sum
		}
	}
	return all
}

// hashOf returns the hash of a file's content, or stamp if the agent may not read it.
func hashOf(path, stamp string) string {
	f, err := os.Open(path)
	if err != nil {
		return stamp
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return stamp
	}
	return hex.EncodeToString(h.Sum(nil))
}

func isScript(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	var start [2]byte
	_, err = io.ReadFull(f, start[:])
	return err == nil && string(start[:]) == "#!"
}
