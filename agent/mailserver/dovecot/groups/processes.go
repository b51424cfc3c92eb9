package groups

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"roster/agent/daemon/sockets"
	"roster/agent/host/hosttool"
	"roster/agent/host/procfs"
)

// kind says how a process uses mailboxes.
type kind int

const (
	session    kind = iota + 1 // serves a login, and says goodbye on SIGTERM
	hibernator                 // keeps the idle sessions of many users
	delivery                   // opens one user after another, on a connection that may last
	worker                     // does one job for each connection
	tool                       // was not started by the master
)

// kinds has the programs that open mailboxes. The kernel cuts their names at 15 bytes.
var kinds = map[string]kind{
	"imap": session, "pop3": session, "managesieve": session, "submission": session, "imap-hibernate": hibernator,
	"lmtp": delivery, "quota-status": worker, "indexer-worker": worker, "doveadm-server": worker, "imap-urlauth-wo": worker,
	"doveadm": tool, "dsync": tool, "dovecot-lda": tool, "deliver": tool, "sieve-filter": tool,
}

// harmless are the commands of doveadm that open no mailbox.
var harmless = strings.Fields("auth config director help instance kick log penalty process proxy pw reload replicator service stats stop user who")

// process is a process that may have a mailbox open.
type process struct {
	procfs.ID
	kind kind
	// orphan is true if an earlier master started it.
	orphan bool
	// doubtful is true if it may belong to another Dovecot. It gets no signal.
	doubtful bool
}

// processes returns the mail processes of a Dovecot, and the start of the process that lists them.
func (in instance) processes() (found []process, anvilStart uint64) {
	all := procfs.Named(func(name string) bool { return kinds[name] != 0 || name == "log" || name == "anvil" })
	// Each service writes its errors to a pipe, and the log process outlives the master.
	logs := make(map[string]bool)
	for id, name := range all {
		if name == "log" {
			ours := runsIn(id, in.base)
			for _, file := range openFiles(id) {
				logs[file] = ours
			}
		}
	}
	for id, name := range all {
		parent, _ := id.Parent() // zero if it has ended
		p, ours := process{ID: id, kind: kinds[name]}, in.running() && parent == in.master
		if ours && name == "anvil" {
			anvilStart = id.Start
		}
		if p.kind != 0 && !ours && isDovecots(id) {
			p, ours = in.attribute(p, parent, logs)
		}
		if p.kind != 0 && ours {
			found = append(found, p)
		}
	}
	return found, anvilStart
}

// isDovecots reports whether a process runs a program of Dovecot. Postfix has an lmtp too.
func isDovecots(id procfs.ID) bool {
	mapped, err := os.ReadFile(proc(id, "maps"))
	return ownFile.Match(mapped) || err == nil && len(mapped) == 0 // one that exits may still write its files
}

var ownFile = regexp.MustCompile(`/libdovecot|/dovecot/|/doveadm`)

// attribute reports whether a process that is not a child of the master may belong to this Dovecot.
func (in instance) attribute(p process, parent procfs.ID, logs map[string]bool) (process, bool) {
	if parent.Name() == "dovecot" { // its pid file may be missing
		return p, runsIn(parent, in.base)
	}
	stderr, _ := os.Readlink(proc(p.ID, "fd/2"))
	if ours, known := logs[stderr]; known && strings.HasPrefix(stderr, "pipe:") {
		p.orphan = true
		return p, ours
	}
	text, _ := os.ReadFile(proc(p.ID, "cmdline"))
	argv := strings.Split(string(text), "\x00")
	config, verb := arguments(argv[1:])
	if p.Name() == "doveadm" && slices.Contains(harmless, verb) {
		return p, false
	}
	if hosttool.Stamp(in.base) != "" && !procfs.SameFile(proc(p.ID, "root")+resolved(in.base), in.base) {
		return p, false
	}
	// A title such as "dovecot/imap" or "doveadm [ann]" has replaced the arguments.
	titled := strings.Contains(argv[0], " [") || p.kind != tool && strings.HasPrefix(argv[0], "dovecot")
	p.kind = tool
	switch {
	case titled || config == unknownConfig:
		p.doubtful = true
		return p, procfs.SameFile(proc(p.ID, "ns/net"), "/proc/self/ns/net")
	case config == "":
		config = in.defaultConfig
	}
	return p, procfs.SameFile(proc(p.ID, "root")+config, in.config)
}

const unknownConfig = "?"

// arguments returns the config file that a tool was given, and its first argument after the options.
func arguments(args []string) (config, verb string) {
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if slices.Contains([]string{"-c", "-i", "-o", "-f"}, arg) && i+1 < len(args) {
			i++
			arg += args[i]
		}
		switch {
		case strings.HasPrefix(arg, "-c/"):
			config = arg[2:]
		case verb != "":
		case strings.HasPrefix(arg, "-c"), strings.HasPrefix(arg, "-i"):
			config = unknownConfig
		case !strings.HasPrefix(arg, "-"):
			verb = arg
		}
	}
	return config, verb
}

// who returns the users of each process that Dovecot lists.
func (s *Server) who(ctx context.Context, in instance) (map[int][]string, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*askWithin) // a busy host is slow to start a program
	defer cancel()
	text, err := s.output(ctx, []string{"doveadm", "-O", "-f", "tab", "who", "-1", "-a", in.base + "/anvil"})
	if err != nil {
		return nil, err
	}
	users := make(map[int][]string)
	for line := range strings.Lines(text) {
		if fields := strings.Split(line, "\t"); len(fields) > 3 {
			if pid, err := strconv.Atoi(fields[2]); err == nil {
				users[pid] = append(users[pid], fields[0])
			}
		}
	}
	return users, nil
}

// serviceSockets returns the sockets that do not lead to a client: listeners, and connections to
// named sockets. If the kernel does not list them, every process seems to have a client.
func serviceSockets() map[string]bool {
	const flags, kind, inode, name = 3, 4, 6, 7
	found := make(map[string]bool)
	listeners, _ := sockets.All(sockets.Listening)
	for _, l := range listeners {
		found[l.Inode] = true
	}
	peers, _ := sockets.UnixPeers()
	table, _ := os.ReadFile("/proc/net/unix")
	for line := range strings.Lines(string(table)) {
		f := strings.Fields(line)
		switch {
		case len(f) > inode && (f[flags] == "00010000" || f[kind] == "0002"): // a listener, or syslog
			found[f[inode]] = true
		case len(f) > name:
			found[peers[f[inode]]] = true
		}
	}
	return found
}

// activity reports whether a process has a connection from a client, and whether it has a mailbox open.
func (p process) activity(services map[string]bool) (client, mailbox bool) {
	for _, file := range openFiles(p.ID) {
		inode, isSocket := strings.CutPrefix(strings.TrimSuffix(file, "]"), "socket:[")
		client = client || isSocket && !services[inode]
		name := filepath.Base(file)
		mailbox = mailbox || strings.HasPrefix(name, "dovecot") && (strings.Contains(name, ".index") || strings.Contains(name, "uidlist"))
	}
	return client, mailbox
}

// openFiles returns what the file descriptors of a process point to, apart from the standard three.
func openFiles(id procfs.ID) (files []string) {
	entries, _ := os.ReadDir(proc(id, "fd")) // the process may have ended
	for _, e := range entries {
		fd, _ := strconv.Atoi(e.Name())
		if file, err := os.Readlink(proc(id, "fd/"+e.Name())); err == nil && fd > 2 {
			files = append(files, file)
		}
	}
	return files
}

// runsIn reports whether a process works in a folder, or did before the folder was removed.
func runsIn(id procfs.ID, dir string) bool {
	cwd, _ := os.Readlink(proc(id, "cwd"))
	parent := resolved(filepath.Dir(dir))
	removed := cwd == filepath.Join(parent, filepath.Base(dir))+" (deleted)" && procfs.SameFile(proc(id, "root")+parent, parent)
	return removed || procfs.SameFile(proc(id, "cwd"), dir)
}

// resolved returns a path without links, since an absolute link leads out of /proc/PID/root.
func resolved(path string) string {
	path, _ = filepath.EvalSymlinks(path)
	return path
}

func proc(id procfs.ID, name string) string { return fmt.Sprintf("/proc/%d/%s", id.PID, name) }
