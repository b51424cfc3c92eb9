// Package procfs finds, watches and signals processes of this host. It uses
// proc(5) and pidfds. It can tell a process from a later one with the same pid.
// It must not know daemons. Begin reading at ID. It holds only a cache; all
// functions are safe for concurrent use. Linux only.
package procfs

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"roster/internal/slice"
)

// ID identifies one process permanently. The kernel reuses pids, but the combination of
// pid, start time and boot id is unique.
type ID struct {
	PID int `json:"pid"`
	// Start is the start time of the process, in clock ticks since boot.
	Start uint64 `json:"start_ticks"`
	// Boot is the kernel's random id of the boot.
	Boot string `json:"boot_id"`
}

// Find returns the id of the process that currently has a pid.
func Find(pid int) (ID, error) {
	s, err := readStat(pid)
	if err != nil {
		return ID{}, err
	}
	return s.id(), nil
}

// Alive reports whether any thread of the process still runs. A zombie is not
// alive.
func (id ID) Alive() bool {
	if id.PID == 0 || id.Boot != bootID() {
		return false
	}
	s, err := readStat(id.PID)
	return err == nil && s.start == id.Start && !s.ended()
}

// Began returns the start time of the process.
func (id ID) Began() time.Time {
	return bootTime().Add(time.Duration(id.Start) * tick)
}

// Age returns how long the process has run. Setting the clock does not change it.
func (id ID) Age() time.Duration { return time.Duration(Now()-id.Start) * tick }

// Now returns the Start of a process that begins now. Setting the clock does not change it.
func Now() uint64 {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) // every kernel has this clock
	return uint64(time.Duration(now.Nano()) / tick)
}

// Family returns the process itself, then its descendants and the other processes in its
// Unix session. It omits processes that have ended. The rest of the family may outlive
// the process.
func (id ID) Family() []ID {
	return slice.Map(id.family(), (*stat).id)
}

func (id ID) family() []*stat {
	if id.Boot != bootID() {
		return nil
	}
	all := processes()
	children := make(map[int][]*stat)
	for _, s := range all {
		children[s.parent] = append(children[s.parent], s)
	}
	var family []*stat
	known := make(map[int]bool, len(all))
	var add func(s *stat)
	add = func(s *stat) {
		if known[s.pid] {
			return
		}
		known[s.pid] = true
		family = append(family, s)
		for _, child := range children[s.pid] {
			add(child)
		}
	}
	// The id of a session is the pid of its first process. If another process has that pid
	// now, the session belongs to that other process.
	leader, err := readStat(id.PID)
	if err == nil && leader.id() != id {
		return nil
	}
	if err == nil && !leader.ended() {
		add(&leader)
	}
	for _, s := range all {
		if s.session == id.PID && s.start >= id.Start {
			add(s)
		}
	}
	return family
}

// All returns all visible processes.
func All() []ID {
	return slice.Map(processes(), (*stat).id)
}

// Parent returns the parent process.
func (id ID) Parent() (ID, error) {
	s, err := readStat(id.PID)
	if err != nil {
		return ID{}, err
	}
	return Find(s.parent)
}

// stat has the fields of /proc/PID/stat that this package needs; see
// proc_pid_stat(5).
type stat struct {
	pid     int
	name    string
	state   byte
	parent  int
	session int
	start   uint64
	threads int
	cpu     time.Duration
	// clock is the exact processor time before the other fields were read, or 0.
	clock int64
	// caught has one bit for each of the first 31 signals that the process handles.
	caught uint64
	// noEnvironment is false while the process loads a program.
	noEnvironment bool
}

func (s stat) id() ID { return ID{PID: s.pid, Start: s.start, Boot: bootID()} }

// ended reports whether no thread of the process runs. The first thread may end
// before the others, which still hold the ports.
func (s stat) ended() bool {
	return s.threads <= 1 && (s.state == 'Z' || s.state == 'X' || s.state == 'x')
}

func readStat(pid int) (stat, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return stat{}, err
	}
	return parseStat(pid, string(text))
}

// parseStat reads the fields after the program's name. The name may contain any
// character, even a parenthesis.
func parseStat(pid int, text string) (stat, error) {
	const state, parent, session, times, threads, start, caught = 3, 4, 6, 14, 20, 22, 34
	fields := strings.Fields(text[strings.LastIndex(text, ")")+1:])
	if len(fields) <= start-state {
		return stat{}, fmt.Errorf("stat of process %d has %d fields", pid, len(fields))
	}
	s := stat{pid: pid, state: fields[0][0], cpu: cpuOf(fields[times-state:][:4]), noEnvironment: hasNoEnvironment(fields)}
	_, name, _ := strings.Cut(text[:max(0, strings.LastIndex(text, ")"))], "(")
	s.name = strings.Clone(name)
	if len(fields) > caught-state {
		s.caught, _ = strconv.ParseUint(fields[caught-state], 10, 64)
	}
	var errs [4]error
	s.parent, errs[0] = strconv.Atoi(fields[parent-state])
	s.session, errs[1] = strconv.Atoi(fields[session-state])
	s.threads, errs[2] = strconv.Atoi(fields[threads-state])
	s.start, errs[3] = strconv.ParseUint(fields[start-state], 10, 64)
	if err := errors.Join(errs[:]...); err != nil {
		return stat{}, fmt.Errorf("stat of process %d: %w", pid, err)
	}
	return s, nil
}

// PIDs returns the pids of all visible processes, including zombies. It is faster than All.
func PIDs() (pids []int) {
	entries, _ := os.ReadDir("/proc") // without it, no process is known
	for _, e := range entries {
		if pid, err := strconv.Atoi(e.Name()); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// BootID returns the kernel's id of this boot, or "" if it is unknown.
func BootID() string { return bootID() }

// bootID returns the kernel's id of this boot.
var bootID = sync.OnceValue(func() string {
	text, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(text))
})

// bootTime is read only once. The kernel derives it from the clock, so it
// changes when the clock is set.
var bootTime = sync.OnceValue(func() time.Time {
	text, _ := os.ReadFile("/proc/stat")
	for line := range strings.Lines(string(text)) {
		if seconds, ok := strings.CutPrefix(line, "btime "); ok {
			n, _ := strconv.ParseInt(strings.TrimSpace(seconds), 10, 64)
			return time.Unix(n, 0).UTC()
		}
	}
	return time.Time{}
})
