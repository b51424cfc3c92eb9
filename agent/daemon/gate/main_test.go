package gate

import (
	"testing"

	"roster/agent/daemon/conformance"
	"roster/integration/rig/leak"
)

// The test binary also serves as a mail server, depending on the environment.
func TestMain(m *testing.M) {
	conformance.Greeter()
	leak.Main(m)
}
