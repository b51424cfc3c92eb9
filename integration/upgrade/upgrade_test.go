// Package upgrade runs the last release beside this build, and runs this build on what each
// release stored.
package upgrade

import (
	"testing"
	"time"

	"roster/integration/rig/cluster"
)

const (
	root  = "../.."
	bound = 2 * time.Minute
)

func TestMain(m *testing.M) { cluster.Main(m) }
