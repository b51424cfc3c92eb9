package faults

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"roster/integration/rig/loopback"
)

// disk makes a small file system for one member or agent and returns its folder.
type disk func(t *testing.T) string

// small makes a disk that the test can fill.
func small(t *testing.T) string {
	dir := loopback.Dir(t)
	mount(t, dir, "-t", "tmpfs", "-o", "size=64m", "tmpfs", dir)
	return dir
}

// freezable makes a disk that the test can freeze.
func freezable(t *testing.T) string {
	dir := loopback.Dir(t)
	image := filepath.Join(loopback.Dir(t), "disk")
	command(t, "truncate", "-s", "256M", image)
	command(t, "mkfs.ext4", "-q", "-F", image)
	mount(t, dir, "-o", "loop", image, dir)
	// A frozen disk cannot be unmounted, and processes that write to it cannot end.
	t.Cleanup(func() { _ = exec.Command("fsfreeze", "-u", dir).Run() })
	return dir
}

func mount(t *testing.T, dir string, arguments ...string) {
	t.Helper()
	command(t, append([]string{"mount"}, arguments...)...)
	t.Cleanup(func() { command(t, "umount", dir) })
}

func command(t *testing.T, argv ...string) {
	t.Helper()
	if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", argv, err, out)
	}
}

// fill uses all free space of a disk. The returned function frees it again.
func fill(t *testing.T, dir string) (free func()) {
	t.Helper()
	name := filepath.Join(dir, "filler")
	file, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range [][]byte{make([]byte, 1<<20), make([]byte, 1<<10)} {
		for err = nil; err == nil; {
			_, err = file.Write(block)
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
	}
	_ = file.Close() // it is deleted anyway
	return func() {
		if err := os.Remove(name); err != nil {
			t.Error(err)
		}
	}
}
