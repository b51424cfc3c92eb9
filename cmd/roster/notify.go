package main

import (
	"log/slog"
	"sync"

	"github.com/coreos/go-systemd/v22/daemon"
)

// notifyWhenReady tells systemd that this process is ready, when ready is closed. It does
// nothing outside a unit with Type=notify. The caller must call stop.
func notifyWhenReady(ready <-chan struct{}, logger *slog.Logger) (stop func()) {
	stopped := make(chan struct{})
	var waiting sync.WaitGroup
	waiting.Go(func() {
		select {
		case <-ready:
			if _, err := daemon.SdNotify(true, daemon.SdNotifyReady); err != nil {
				logger.Warn("cannot tell systemd that this process is ready", "error", err)
			}
		case <-stopped:
		}
	})
	return func() { close(stopped); waiting.Wait() }
}
