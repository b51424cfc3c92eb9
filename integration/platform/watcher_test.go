package platform

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"regexp"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"roster/integration/rig/await"
	"roster/integration/rig/platform"
)

// watcher learns from the kernel which host opens the index of which user. It asks neither Roster nor
// Dovecot, and misses no short visit.
type watcher struct {
	p  *fixture
	mu sync.Mutex
	// hosts has those that have opened each user, by the name without its domain.
	hosts map[string][]*platform.Host
}

var indexFile = regexp.MustCompile(`/example\.test/([^/]+)/Maildir/(.*/)?(dovecot|maildirsize)`)

// watch begins to watch each host's own mount of the store.
func (p *fixture) watch() *watcher {
	w := &watcher{p: p, hosts: map[string][]*platform.Host{}}
	for _, h := range p.Hosts {
		fd, err := unix.FanotifyInit(unix.FAN_CLOEXEC|unix.FAN_NONBLOCK|unix.FAN_UNLIMITED_QUEUE, unix.O_RDONLY|unix.O_CLOEXEC)
		p.Must(err)
		p.Must(unix.FanotifyMark(fd, unix.FAN_MARK_ADD|unix.FAN_MARK_MOUNT, unix.FAN_OPEN, unix.AT_FDCWD, h.Path("/var/vmail")))
		events := os.NewFile(uintptr(fd), "fanotify")
		var reading sync.WaitGroup
		reading.Go(func() { w.read(h, events) })
		p.T.Cleanup(func() {
			events.Close()
			reading.Wait()
		})
	}
	return w
}

func (w *watcher) read(h *platform.Host, events *os.File) {
	buffer := make([]byte, 4096)
	for n, err := events.Read(buffer); err == nil; n, err = events.Read(buffer) {
		var event unix.FanotifyEventMetadata
		for batch := bytes.NewReader(buffer[:n]); binary.Read(batch, binary.NativeEndian, &event) == nil; {
			path, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", event.Fd))
			_ = unix.Close(int(event.Fd))
			if match := indexFile.FindStringSubmatch(path); match != nil {
				w.add(match[1], h)
			}
		}
	}
}

func (w *watcher) add(user string, h *platform.Host) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.hosts[user], h) {
		w.hosts[user] = append(w.hosts[user], h)
	}
}

// take returns what the watcher has seen since the last call. A marker shows that it has read all events.
func (w *watcher) take() (seen map[string][]*platform.Host) {
	const marker = "ben"
	for _, h := range w.p.Hosts {
		h.Sh(": >/var/vmail/example.test/" + marker + "/Maildir/dovecot-marker")
	}
	await.True(w.p.T, platform.Bound, "the watcher sees each host", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		if len(w.hosts[marker]) == len(w.p.Hosts) {
			seen, w.hosts = w.hosts, map[string][]*platform.Host{}
		}
		return seen != nil
	})
	delete(seen, marker)
	return seen
}
