package sessions

import (
	"context"
	"maps"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
	"roster/agent/mailserver"
)

const (
	// askWithin limits the question for the users.
	askWithin = 5 * time.Second
	// goodbyeWithin is how long a process may take to end before its connection is reset.
	goodbyeWithin = 5 * time.Second
)

// family has the processes of the server that holds the sessions, if there is one. Sessions for which no
// process is found are reset.
type family struct {
	master procfs.ID
	// searched is when the master was last looked for.
	searched  time.Time
	processes map[int]*process
}

// look updates the processes.
func (f *family) look(ctx context.Context, server mailserver.SessionProcesses, sessions map[string]session) {
	if !f.master.Alive() && time.Since(f.searched) > goodbyeWithin {
		f.master, f.searched = masterOf(server, sessions), time.Now()
	}
	users, err := f.users(ctx, server)
	if err != nil {
		maps.DeleteFunc(f.processes, func(_ int, p *process) bool { return !p.id.Alive() })
		return
	}
	was, logins := f.processes, map[string][]string(nil)
	f.processes = make(map[int]*process)
	for pid, user := range users {
		p := was[pid]
		if p == nil || p.user != user || !p.id.Alive() {
			id, _ := procfs.Find(pid)
			if parent, err := id.Parent(); err != nil || parent != f.master {
				continue // it has ended, or the server's pids are those of a container
			}
			if id.Name() != server.Session {
				continue // it keeps the sessions of many users, and has only one now
			}
			p = &process{id: id, user: user, keepalive: server.Keepalive, servedSince: time.Now().Add(-id.Age())}
			held := slices.Collect(maps.Keys(sockets.HeldBy(pid)))
			p.connections = among(held, sessions)
			if p.channels = p.connections; len(p.connections) == 0 {
				if logins == nil {
					logins = f.throughLogins(server.Login, sessions)
				}
				for _, inode := range held {
					if len(logins[inode]) > 0 {
						p.channels, p.connections = append(p.channels, inode), logins[inode]
					}
				}
			}
		}
		f.processes[pid] = p
		p.follow()
	}
}

func (f *family) users(ctx context.Context, server mailserver.SessionProcesses) (map[int]string, error) {
	if !f.master.Alive() {
		return nil, os.ErrProcessDone
	}
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	return server.Users(ctx, f.master)
}

func among(inodes []string, sessions map[string]session) []string {
	return slices.DeleteFunc(slices.Clone(inodes), func(inode string) bool { _, is := sessions[inode]; return !is })
}

// masterOf returns the master whose child holds one of the sessions, or the zero ID.
func masterOf(server mailserver.SessionProcesses, sessions map[string]session) procfs.ID {
	for _, id := range procfs.All() {
		if name := id.Name(); name != server.Session && name != server.Login {
			continue
		}
		parent, err := id.Parent()
		if err == nil && parent.Name() == server.Master && len(among(slices.Collect(maps.Keys(sockets.HeldBy(id.PID))), sessions)) > 0 {
			return parent
		}
	}
	return procfs.ID{}
}

// throughLogins maps each Unix socket that leads to a login process to the sessions of that
// process. It leaves out login processes that also have connections of another service.
func (f *family) throughLogins(login string, sessions map[string]session) map[string][]string {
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
	for _, id := range f.master.Family() {
		if id.Name() != login {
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

// kick ends the sessions of users whose sessions may all end, until it has ended most. The last user may
// take it up to limit. It returns their number.
func (f *family) kick(most, limit int, mayEnd func(*process) bool) (ended int) {
	users := make(map[string][]*process)
	for _, p := range f.processes {
		if len(p.connections) > 0 && p.kicked.IsZero() {
			users[p.user] = append(users[p.user], p)
		}
	}
	for _, all := range users {
		if ended >= most || ended+len(all) > limit || slices.ContainsFunc(all, func(p *process) bool { return !mayEnd(p) }) {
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
func (f *family) owned(sessions map[string]session) map[string]bool {
	owned := make(map[string]bool)
	// A process in IDLE may also read files and send nothing. Its session should still get a goodbye.
	eachHasProcess := len(sessions) <= f.serving()
	for _, p := range f.processes {
		if p.kicked.IsZero() || time.Since(p.kicked) < goodbyeWithin {
			for _, inode := range p.connections {
				if eachHasProcess || p.mayOwn(sessions[inode]) {
					owned[inode] = true
				}
			}
		}
	}
	return owned
}

// serving counts the processes that have one of the sessions.
func (f *family) serving() (count int) {
	for _, p := range f.processes {
		if len(p.connections) > 0 {
			count++
		}
	}
	return count
}
