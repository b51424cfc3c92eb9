package command

import (
	"io"
	"testing"
	"time"

	"roster/agent/daemon"
)

func TestASlowReaderOfAStreamGetsAllOfIt(t *testing.T) {
	var got int64
	err := Runner{Spec: daemon.Spec{Dir: t.TempDir()}}.Stream(t.Context(), []string{"head", "-c", "60000", "/dev/zero"}, func(r io.Reader) {
		time.Sleep(1500 * time.Millisecond) // the reader is slower than the WaitDelay of other commands
		got, _ = io.Copy(io.Discard, r)
	})
	if got != 60000 || err != nil {
		t.Errorf("read %d bytes: %v", got, err)
	}
}
