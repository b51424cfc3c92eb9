package faults

import (
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"roster/client"
	"roster/integration/rig/cluster"
	"roster/integration/rig/load"
	"roster/integration/rig/loopback"
	v1 "roster/proto/roster/v1"
)

// Members run on busy hosts with the priority of their systemd unit, and a thousand agents
// connect at once. Leadership does not change.
func TestHostsAreBusy(t *testing.T) {
	const nodes, programs = 1000, 30
	minutes := scenario{runs: 10}.count(t)
	places := slices.Repeat([]cluster.Place{{Host: loopback.Host, Within: asUnit}}, 3)
	c := cluster.New(t, cluster.Options{Plain: true, Profile: "lan", Places: places})
	var members []string
	for _, m := range c.Members {
		members = append(members, m.Address)
	}
	api, err := client.New(client.Config{Members: members})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = api.Close() }() // it only reads
	status := func() (*v1.Status, error) {
		answer, err := v1.NewClusterServiceClient(api).GetStatus(t.Context(), &v1.GetStatusRequest{})
		return answer.GetStatus(), err
	}
	before, err := status()
	if err != nil {
		t.Fatal(err)
	}
	busy(t, programs)
	fleet := load.NewFleet(members, nodes, load.Network{})
	defer fleet.Close()
	up := func() error {
		s, err := status()
		silent := 0
		for _, n := range s.GetNodes() {
			if n.GetState() != v1.NodeState_NODE_STATE_UP {
				silent++
			}
		}
		if err == nil && (silent > 0 || len(s.GetNodes()) < nodes) {
			err = errors.Join(fmt.Errorf("%d nodes, %d of them are not up", len(s.GetNodes()), silent), fleet.LastError())
		}
		return err
	}
	cluster.Until(t, 5*time.Minute, "every node is up", up)
	connected, err := status()
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Duration(minutes) * time.Minute) // the test measures a time without changes
	cluster.Until(t, 5*time.Minute, "every node is up", up)
	after, err := status()
	if err != nil {
		t.Fatal(err)
	}
	connecting, later := connected.GetTerm()-before.GetTerm(), after.GetTerm()-connected.GetTerm()
	if connecting+later > 0 {
		t.Errorf("%d elections", connecting+later)
	}
	(&row{Scenario: t.Name(), Notes: []string{fmt.Sprintf("%d elections while %d agents connected, %d in the %d minutes after that; %d busy programs",
		connecting, nodes, later, minutes, programs)}}).write(t)
}

// busy runs programs that always need a processor, until the test ends or is killed.
func busy(t *testing.T, programs int) {
	t.Helper()
	// Each program ends soon after its parent, which ends with this goroutine's thread.
	runtime.LockOSThread()
	command := fmt.Sprintf(`for i in $(seq %d); do while kill -0 $$; do :; done & done; wait`, programs)
	parent := exec.CommandContext(t.Context(), "sh", "-c", command)
	parent.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	if err := parent.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = parent.Wait() }) // it reports the kill
}
