package thishost

import (
	"os"
	"syscall"
	"testing"
)

func TestALockEndsAlthoughACopyOfItsDescriptorIsOpen(t *testing.T) {
	dir := t.TempDir()
	for attempt := range 2 {
		file, err := os.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
			t.Fatalf("lock %d: %v", attempt+1, err)
		}
		copied, err := syscall.Dup(int(file.Fd()))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = syscall.Close(copied) })
		if err := Unlock(file); err != nil {
			t.Fatal(err)
		}
	}
}
