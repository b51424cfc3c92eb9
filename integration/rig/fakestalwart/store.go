package fakestalwart

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Store is what the processes of one cluster share: the database and the
// coordinator. It is a folder, also for clusters in memory:
//
//	objects             what the management API changes
//	rate/               counters of limits and bans
//	mail/ACCOUNT/       messages, named by their UID
//	known/              Message-IDs in the mailboxes
//	dav/ACCOUNT/        files of WebDAV
//	queue/              accepted messages that are not delivered yet
//	node/               one locked file for each live process
//	bus                 notices to all processes, one on each line
//	tasks               the background tasks that wait
//	subscriptions       the push subscriptions of JMAP
//	leases              the node ids
//	away, away-NODE     exist while the store is unreachable, for all or for one node; see Fault
type Store struct {
	dir string

	mu        sync.Mutex
	published chan struct{} // closed at the next notice
}

// OpenStore opens the store in a folder, which it makes.
func OpenStore(dir string) (*Store, error) {
	for _, folder := range []string{"rate", "mail", "known", "dav", "queue", "node"} {
		if err := os.MkdirAll(filepath.Join(dir, folder), 0o777); err != nil {
			return nil, fmt.Errorf("make store: %w", err)
		}
	}
	return &Store{dir: dir, published: make(chan struct{})}, nil
}

// SetAway makes the store unreachable, or reachable again, for the process with this
// host name. An empty node means all processes.
func (s *Store) SetAway(node string, away bool) error {
	return s.SetFault(DatabaseRefuses, node, away)
}

// Create stores a setting or an account, with the names of 1.x, and returns its id.
func (s *Store) Create(kind string, value map[string]any) (id string, err error) {
	err = edit(s, "objects", func(o *objects) { id = o.create(kind, value) })
	return id, err
}

// AddUsers creates a domain, makes it the default, and gives it accounts with one password.
func (s *Store) AddUsers(domain, password string, names ...string) error {
	return edit(s, "objects", func(o *objects) {
		id := o.create("x:Domain", object{"name": domain})
		o.update("x:SystemSettings", "singleton", object{"defaultDomainId": id})
		for _, name := range names {
			o.create("x:Account", object{"name": name, "domainId": id, "credentials": object{"0": object{"secret": password}}})
		}
	})
}

func (s *Store) path(name ...string) string {
	return filepath.Join(append([]string{s.dir}, name...)...)
}

func (s *Store) exists(name ...string) bool {
	_, err := os.Stat(s.path(name...))
	return err == nil
}

// edit changes a record that several processes may change at the same time.
func edit[T any](s *Store, name string, change func(*T)) error {
	f, err := os.OpenFile(s.path(name), os.O_RDWR|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	defer f.Close() // ends the lock
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", name, err)
	}
	var record T
	if err := json.NewDecoder(f).Decode(&record); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read %s: %w", name, err)
	}
	change(&record)
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	// A process that dies between these calls leaves bytes after the record, which no reader reads.
	if _, err := f.WriteAt(text, 0); err != nil {
		return err
	}
	return f.Truncate(int64(len(text)))
}

// load reads a record. If it was never written, load returns the zero value.
func load[T any](s *Store, name string) (record T, err error) {
	err = edit(s, name, func(r *T) { record = *r })
	return record, err
}

// add creates a file with this content, and returns false if the name is taken. Readers
// never see an incomplete file.
func (s *Store) add(name string, content []byte) (bool, error) {
	f, err := os.CreateTemp(s.dir, "new-")
	if err != nil {
		return false, err
	}
	defer func() { _ = os.Remove(f.Name()) }() // the link that is made below remains
	_, err = f.Write(content)
	if err := errors.Join(err, f.Close()); err != nil {
		return false, err
	}
	if err := os.Link(f.Name(), s.path(name)); errors.Is(err, os.ErrExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return true, nil
}

// hold locks a file until release is called or the process dies. It reports false
// if another process has it, or took the file away.
func (s *Store) hold(name string, flags int) (f *os.File, ok bool) {
	f, err := os.OpenFile(s.path(name), os.O_RDWR|flags, 0o666)
	if err != nil {
		return nil, false
	}
	if unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil || !s.exists(name) {
		f.Close()
		return nil, false
	}
	return f, true
}

// publish sends a notice to all processes, the sender included.
func (s *Store) publish(notice string) {
	f, err := os.OpenFile(s.path("bus"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return // the folder was deleted with the cluster
	}
	_, _ = f.WriteString(notice + "\n")
	f.Close()
	s.wake()
}

func (s *Store) wake() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.published)
	s.published = make(chan struct{})
}

// subscribe calls hear with each notice after position at of the bus, until ctx ends.
func (s *Store) subscribe(ctx context.Context, at int64, handleNotice func(notice string)) {
	for {
		s.mu.Lock()
		published := s.published
		s.mu.Unlock()
		if f, err := os.Open(s.path("bus")); err == nil {
			text, _ := io.ReadAll(io.NewSectionReader(f, at, 1<<30))
			f.Close()
			text = text[:bytes.LastIndexByte(text, '\n')+1]
			at += int64(len(text))
			for notice := range strings.Lines(string(text)) {
				handleNotice(strings.TrimSpace(notice))
			}
		}
		select {
		case <-published:
		case <-ctx.Done():
			return
		}
	}
}

func (s *Store) busSize() int64 {
	info, err := os.Stat(s.path("bus"))
	if err != nil {
		return 0
	}
	return info.Size()
}

// Follow passes on the notices of other processes of the operating system, until ctx
// ends. Clusters in memory share one Store and do not need it.
func (s *Store) Follow(ctx context.Context) {
	const pause = 50 * time.Millisecond
	for size := s.busSize(); ; {
		if now := s.busSize(); now != size {
			size = now
			s.wake()
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}
