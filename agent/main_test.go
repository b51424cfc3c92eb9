package agent

import (
	"testing"

	"roster/integration/rig/leak"
)

func TestMain(m *testing.M) { leak.Main(m) }
