package thishost_test

import (
	"context"
	"errors"
	"net"
	"os/exec"
	"sync"
	"syscall"
	"testing"

	"roster/integration/rig/loopback"
	"roster/internal/thishost"
)

func TestAPortStaysFreeWhileProcessesStart(t *testing.T) {
	address := loopback.FreeAddress(t)
	ctx, stop := context.WithCancel(t.Context())
	var starting sync.WaitGroup
	defer starting.Wait()
	defer stop()
	starting.Go(func() {
		defer stop()
		for i := 0; i < 100 && ctx.Err() == nil; i++ {
			if err := exec.Command("true").Run(); err != nil {
				t.Error(err)
			}
		}
	})
	for ctx.Err() == nil {
		if _, err := thishost.FreePort(address); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAPortWithAListenerIsNotFree(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	if _, err := thishost.FreePort(l.Addr().String()); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("checked: %v", err)
	}
}
