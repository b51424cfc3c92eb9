// Package jsonapi tests that /openapi.json describes what real members accept and answer, and that
// a client from a stock generator works. The tests know only that file and the HTTP port.
package jsonapi

import (
	"testing"
	"time"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }

// bound is the longest time to wait for anything, even on a busy machine.
const bound = time.Minute

// options describe a cluster with its own authority and HTTP ports, which notices faults quickly.
func options(members int) cluster.Options {
	return cluster.Options{Members: members, Profile: "lan", Heartbeat: 500 * time.Millisecond, Validity: 24 * time.Hour, HTTP: true}
}
