// Package probes_test runs probes and checks against real mail daemons, and against a
// Stalwart that bans clients.
package probes_test

import (
	"testing"

	"roster/integration/rig/await"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }
