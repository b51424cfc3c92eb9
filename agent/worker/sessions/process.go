package sessions

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/agent/host/procfs"
)

// process is a process that serves one session.
type process struct {
	id   procfs.ID
	user string
	// connections has the inode of its connection. With TLS, a login process holds that. If that
	// one serves several sessions, nothing tells them apart, and all of them are listed.
	connections []string
	// channels has the inode of the socket from which it reads commands.
	channels []string
	// keepalive is that of mailserver.SessionProcesses.
	keepalive string
	activity
	// listened is when the last look found it waiting for its client. It is zero if it worked then.
	listened time.Time
	// servedSince is a time after which it has served its client. So its own connection has carried data since.
	servedSince time.Time
	kicked      time.Time
}

// follow updates the activity. A process that has waited for its client, and has then read data, has got a
// command. Data without such a wait shows nothing: a long command reads files, while its connection is silent.
func (p *process) follow() {
	looked := time.Now()
	listens, _ := p.listens()
	before := p.activity
	p.activity = p.current()
	if !p.listened.IsZero() && !before.last.IsZero() && p.received > before.received {
		p.servedSince = p.listened
	}
	p.listened = time.Time{}
	if listens {
		p.listened = looked
	}
}

// mayOwn reports whether one of its connections can be its own. A shared login process also has connections
// without any process, such as those of hibernated sessions. No process would ever end them.
func (p *process) mayOwn(s session) bool {
	return len(p.connections) == 1 || !s.last.Before(p.servedSince.Add(-timesDiffer))
}

// current returns the activity of the process now. If it cannot be read, the process is busy.
func (p *process) current() activity {
	var read, written uint64
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", p.id.PID))
	if _, err := fmt.Sscanf(string(text), "rchar: %d\nwchar: %d", &read, &written); err != nil {
		return activity{}
	}
	return p.next(read, written, time.Now(), p.keepalive)
}

// listens reports whether the process sleeps until its client sends something. It does not
// while it computes, or waits for a disk, a lock or another server.
func (p *process) listens() (listens, known bool) {
	call, err := os.ReadFile(fmt.Sprintf("/proc/%d/syscall", p.id.PID))
	if err != nil {
		return false, false
	}
	var number, first int
	if _, err := fmt.Sscan(string(call), &number, &first); err != nil {
		return false, true // it runs
	}
	// The first argument of epoll_wait is a descriptor that lists the files that it waits for.
	watched, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", p.id.PID, first))
	for line := range strings.Lines(string(watched)) {
		_, rest, _ := strings.Cut(line, " ino:")
		hex, _, _ := strings.Cut(rest, " ")
		if inode, err := strconv.ParseUint(hex, 16, 64); err == nil && slices.Contains(p.channels, strconv.FormatUint(inode, 10)) {
			return true, true
		}
	}
	return false, true
}
