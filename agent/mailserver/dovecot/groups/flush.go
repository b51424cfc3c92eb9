package groups

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"roster/internal/users/usergroup"
)

// unwrittenFile lists the folders that killed processes used. It outlasts a restart of the agent.
const unwrittenFile = "unwritten"

// flush writes the pages that killed processes left in the cache of an NFS client.
type flush struct {
	groups usergroup.Set
	// done is nil unless syncfs runs. Nothing can interrupt that call, so nothing waits for it.
	done chan error
}

// syncfs is replaced in tests.
var syncfs = unix.Syncfs

// kill notes where a process may have written, and then sends SIGKILL.
func (s *Server) kill(t *tracked, groups usergroup.Set) error {
	f := &s.release.flush
	folders, _ := os.ReadFile(s.path(unwrittenFile))
	if len(folders) > 0 && f.groups.Empty() {
		groups = s.release.tests.All() // an earlier agent left the file
	}
	cwd, _ := os.Readlink(proc(t.ID, "cwd"))
	for _, file := range append(openFiles(t.ID), cwd+"/.") {
		if filepath.IsAbs(file) {
			folders = append(folders, filepath.Dir(file)+"\x00"...)
		}
	}
	if _, err := s.write(unwrittenFile, string(folders)); err != nil {
		return err
	}
	f.groups, f.done, t.killed = f.groups.Or(groups), nil, true // a syncfs that runs began too early
	return t.signal(unix.SIGKILL)
}

// unwritten returns the groups of killed processes, until a syncfs after their end has returned.
func (s *Server) unwritten() (usergroup.Set, error) {
	f := &s.release.flush
	folders, err := os.ReadFile(s.path(unwrittenFile))
	if errors.Is(err, os.ErrNotExist) {
		return usergroup.Set{}, nil
	} else if err != nil {
		return s.release.tests.All(), err
	}
	if f.groups.Empty() {
		f.groups = s.release.tests.All()
	}
	for _, t := range s.release.tracked {
		if t.killed {
			return f.groups, nil
		}
	}
	if f.done == nil {
		f.done = make(chan error, 1)
		go func(done chan<- error) { done <- syncFolders(string(folders)) }(f.done)
	}
	select {
	case err = <-f.done:
		f.done = nil
	default:
		return f.groups, nil
	}
	if err != nil {
		return f.groups, fmt.Errorf("write the pages of a killed process: %w", err)
	}
	f.groups = usergroup.Set{}
	return f.groups, os.Remove(s.path(unwrittenFile))
}

func syncFolders(list string) error {
	folders := slices.Sorted(strings.SplitSeq(strings.TrimSuffix(list, "\x00"), "\x00"))
	for _, path := range slices.Compact(folders) {
		dir, err := os.Open(path)
		for err != nil && path != "/" && (errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission)) {
			path = filepath.Dir(path) // with root_squash, the agent cannot open a home
			dir, err = os.Open(path)
		}
		if err != nil {
			return err
		}
		if err := errors.Join(syncfs(int(dir.Fd())), dir.Close()); err != nil {
			return err
		}
	}
	return nil
}
