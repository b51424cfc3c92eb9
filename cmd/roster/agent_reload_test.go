package main

import (
	"context"
	"errors"
	"log/slog"
	"syscall"
	"testing"

	"roster/agent"
)

func TestSIGHUPLoadsTheAgentsConfigAgainAndAFaultInItEndsNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	dir, loads := t.TempDir(), 0
	hangUp := func() {
		if err := syscall.Kill(syscall.Getpid(), syscall.SIGHUP); err != nil {
			t.Error(err)
		}
	}
	err := runWithReload(ctx, slog.New(slog.DiscardHandler), func() (*agent.Agent, error) {
		switch loads++; loads {
		case 1:
			hangUp()
		case 2:
			hangUp()
			return nil, errors.New("a fault in the file")
		case 3:
			cancel()
		}
		return agent.New(agent.Config{Node: "node-1", Dir: dir, Members: []string{"127.0.0.1:1"}, Logger: slog.New(slog.DiscardHandler)})
	})
	if err != nil || loads != 3 {
		t.Errorf("the config was loaded %d times, then: %v", loads, err)
	}
}
