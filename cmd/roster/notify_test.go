package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"roster/integration/rig/loopback"
	"roster/server/raftnode"
)

func TestMembersAndAgentsAreReadyWithoutALeaderOrAMember(t *testing.T) {
	dir := t.TempDir()
	// A member that has joined, and that no leader ever calls.
	if err := raftnode.PrepareJoin(filepath.Join(dir, "member"), raftnode.Identity{
		ID: "7f", Name: "m2", ClusterID: "c", ClusterName: "mail", RaftAddress: loopback.FreeAddress(t), Address: loopback.FreeAddress(t), Profile: 1,
	}); err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf("node: n-1\ndir: %s/agent\nmembers: [%s]\n", dir, loopback.FreeAddress(t))
	if err := os.WriteFile(filepath.Join(dir, "agent.yaml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"server", "--data", dir + "/member"}, {"agent", "--config", dir + "/agent.yaml"}} {
		t.Run(args[0], func(t *testing.T) {
			socket, err := net.ListenPacket("unixgram", "@roster-test-"+raftnode.NewMemberID())
			if err != nil {
				t.Fatal(err)
			}
			defer socket.Close()
			ctx, stop := context.WithCancel(t.Context())
			cmd := exec.CommandContext(ctx, "roster", args...)
			cmd.Env, cmd.Stderr = append(os.Environ(), "NOTIFY_SOCKET="+socket.LocalAddr().String()), t.Output()
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			defer func() { stop(); _ = cmd.Wait() }()
			message := make([]byte, 64)
			_ = socket.SetDeadline(time.Now().Add(time.Minute))
			for n := 0; string(message[:n]) != "READY=1"; { // an agent also sends its status
				if n, _, err = socket.ReadFrom(message); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}
