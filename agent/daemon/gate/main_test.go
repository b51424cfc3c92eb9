package gate

import (
	"testing"

	"roster/agent/daemon/conformance"
	"roster/integration/rig/await"
)

// The test binary also serves as a mail server, depending on the environment.
func TestMain(m *testing.M) {
	conformance.Greeter()
	await.NoLeaks(m)
}
