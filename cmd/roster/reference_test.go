package main

import (
	"testing"

	"roster/cmd/internal/clidoc"
	"roster/integration/rig/golden"
)

func TestCLIReferenceIsFresh(t *testing.T) {
	golden.Compare(t, "../../docs/reference/cli.md", string(clidoc.Markdown(newRoot(newShell()))))
}
