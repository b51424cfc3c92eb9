package sessions

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon/procfs"
	"roster/agent/daemon/sockets"
)

// Dovecot has one process for each IMAP session. On SIGTERM it sends `* BYE` and ends, which is
// how `doveadm kick` works. That command is not used, because it also ends the user's POP3,
// submission and LMTP sessions. Sessions for which no such process is found are reset.

const (
	// askWithin limits `doveadm who`.
	askWithin = 5 * time.Second
	// goodbyeWithin is how long a process may take to end before its connection is reset.
	goodbyeWithin = 5 * time.Second
)

// dovecot has the processes of the Dovecot that holds the sessions, if there is one.
type dovecot struct {
	master procfs.ID
	// searched is when the master was last looked for.
	searched  time.Time
	processes map[int]*process
}

// look updates the processes.
func (d *dovecot) look(ctx context.Context, sessions map[string]session) {
	if !d.master.Alive() && time.Since(d.searched) > goodbyeWithin {
		d.master, d.searched = masterOf(sessions), time.Now()
	}
	users, err := who(ctx, d.master)
	if err != nil {
		maps.DeleteFunc(d.processes, func(_ int, p *process) bool { return !p.id.Alive() })
		return
	}
	was, logins := d.processes, map[string][]string(nil)
	d.processes = make(map[int]*process)
	for pid, user := range users {
		p := was[pid]
		if p == nil || p.user != user || !p.id.Alive() {
			id, _ := procfs.Find(pid)
			if parent, err := id.Parent(); err != nil || parent != d.master {
				continue // it has ended, or Dovecot's pids are those of a container
			}
			p = &process{id: id, user: user}
			held := slices.Collect(maps.Keys(sockets.HeldBy(pid)))
			p.connections = among(held, sessions)
			if p.channels = p.connections; len(p.connections) == 0 {
				if logins == nil {
					logins = d.throughLogins(sessions)
				}
				for _, inode := range held {
					if len(logins[inode]) > 0 {
						p.channels, p.connections = append(p.channels, inode), logins[inode]
					}
				}
			}
		}
		d.processes[pid], p.activity = p, p.current()
	}
}

func among(inodes []string, sessions map[string]session) []string {
	return slices.DeleteFunc(slices.Clone(inodes), func(inode string) bool { _, is := sessions[inode]; return !is })
}

// masterOf returns the Dovecot whose child holds one of the sessions, or the zero ID.
func masterOf(sessions map[string]session) procfs.ID {
	for _, id := range procfs.All() {
		if name := id.Name(); name != "imap" && name != "imap-login" {
			continue
		}
		parent, err := id.Parent()
		if err == nil && parent.Name() == "dovecot" && len(among(slices.Collect(maps.Keys(sockets.HeldBy(id.PID))), sessions)) > 0 {
			return parent
		}
	}
	return procfs.ID{}
}

// who returns the user of each process that serves exactly one IMAP session.
func who(ctx context.Context, master procfs.ID) (map[int]string, error) {
	if !master.Alive() {
		return nil, os.ErrProcessDone
	}
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	// The master runs in its base_dir, so doveadm needs no config file.
	cmd := exec.CommandContext(ctx, "doveadm", "-O", "-f", "tab", "who", "-1", "-a", fmt.Sprintf("/proc/%d/cwd/anvil", master.PID))
	cmd.WaitDelay = time.Second
	output, err := cmd.Output()
	users, seen := make(map[int]string), make(map[int]bool)
	for line := range strings.Lines(string(output)) {
		if fields := strings.Split(line, "\t"); len(fields) > 3 && fields[1] == "imap" {
			pid, _ := strconv.Atoi(fields[2]) // 0 is not a process
			if users[pid] = fields[0]; seen[pid] {
				delete(users, pid)
			}
			seen[pid] = true
		}
	}
	return users, err
}

// throughLogins maps each Unix socket that leads to a login process to the sessions of that
// process. It leaves out login processes that also have connections of another service.
func (d *dovecot) throughLogins(sessions map[string]session) map[string][]string {
	found := make(map[string][]string)
	peers, _ := sockets.UnixPeers() // without the list, these sessions are reset
	established, err := sockets.All(sockets.Established)
	if err != nil {
		return found
	}
	ports, foreign := make(map[uint32]bool), make(map[string]bool)
	for _, s := range sessions {
		ports[s.Port] = true
	}
	for _, s := range established {
		_, own := sessions[s.Inode]
		foreign[s.Inode] = !own && (s.IP.IsLoopback() || !ports[s.Port])
	}
	for _, id := range d.master.Family() {
		if id.Name() != "imap-login" {
			continue
		}
		held := slices.Collect(maps.Keys(sockets.HeldBy(id.PID)))
		if own := among(held, sessions); !slices.ContainsFunc(held, func(inode string) bool { return foreign[inode] }) {
			for _, inode := range held {
				found[peers[inode]] = own
			}
		}
	}
	return found
}

// kick ends the sessions of users whose sessions may all end, until it has ended most. It
// returns their number.
func (d *dovecot) kick(most int, mayEnd func(*process) bool) (ended int) {
	users := make(map[string][]*process)
	for _, p := range d.processes {
		if len(p.connections) > 0 && p.kicked.IsZero() {
			users[p.user] = append(users[p.user], p)
		}
	}
	for _, all := range users {
		if ended >= most || slices.ContainsFunc(all, func(p *process) bool { return !mayEnd(p) }) {
			continue
		}
		for _, p := range all {
			p.kick()
			ended++
		}
	}
	return ended
}

// kick makes the process say goodbye and end.
func (p *process) kick() {
	_ = p.id.Signal(unix.SIGTERM) // after an error, the connection is reset later
	p.kicked = time.Now()
}

// owned returns the inodes of the connections that kick is responsible for.
func (d *dovecot) owned() map[string]bool {
	owned := make(map[string]bool)
	for _, p := range d.processes {
		if p.kicked.IsZero() || time.Since(p.kicked) < goodbyeWithin {
			for _, inode := range p.connections {
				owned[inode] = true
			}
		}
	}
	return owned
}
