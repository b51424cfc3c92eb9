package agent

import (
	"testing"

	"roster/integration/rig/await"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }
