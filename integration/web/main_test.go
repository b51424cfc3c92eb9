// Package web opens the web page of a running cluster in Chromium. It checks that the page
// shows what happens in the cluster, and that no other page in the same browser can use it.
package web

import (
	"testing"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }
