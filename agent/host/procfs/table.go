package procfs

import (
	"cmp"
	"sync"

	"golang.org/x/sys/unix"
)

// table has the processes of the last search, by pid. Most processes of a mail host sleep, and
// reading a process's clock costs a small part of reading its stat.
var table struct {
	sync.Mutex
	last map[int]*stat
}

// processes returns all living processes that are visible. Callers must not change them.
func processes() (found []*stat) {
	table.Lock()
	defer table.Unlock()
	living := make(map[int]*stat, len(table.last))
	for _, pid := range PIDs() {
		if s := refreshed(pid, table.last[pid]); s != nil {
			living[pid], found = s, append(found, s)
		}
	}
	for i, s := range found {
		// An orphan gets a new parent without running.
		if parent := living[s.parent]; parent == nil || parent.start > s.start {
			found[i] = cmp.Or(refreshed(s.pid, nil), s)
			living[s.pid] = found[i]
		}
	}
	table.last = living
	return found
}

// refreshed returns the stat of a living process, or nil. That is last if the process has not run since.
func refreshed(pid int, last *stat) *stat {
	var clock unix.Timespec
	_ = unix.ClockGettime(int32(^pid<<3|2), &clock) // see clock_getcpuclockid(3); after an error it is 0
	if last != nil && last.state != 'R' && last.clock != 0 && last.clock == clock.Nano() {
		return last
	}
	s, err := readStat(pid)
	if s.clock = clock.Nano(); err != nil || s.ended() {
		return nil
	}
	return &s
}
