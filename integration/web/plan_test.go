package web

import (
	"os"
	"path/filepath"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

// Otherwise, somebody who edits an old text would undo the work of a colleague.
func TestTheEditorSaysThatANewerRevisionIsInForce(t *testing.T) {
	require.Real(t)
	require.Browser(t)
	t.Parallel()
	c := cluster.Dev(t)
	b := openBrowser(t)
	b.open(c.PageLink())
	b.shows("h1", "OK")
	b.run("location.hash = '#/plan'")
	b.untilValue("document.getElementById('source')?.value ?? ''", "pools:")
	b.run("{ const editor = document.getElementById('source'); editor.value += '# mine'; editor.dispatchEvent(new Event('input')) }")

	file := filepath.Join(t.TempDir(), "newer.yaml")
	if err := os.WriteFile(file, []byte("name: newer\npools: [{name: all, services: [imap], count: 2}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.ApplyAccepting(file).OK(t)
	b.shows("[role=alert]", "Revision 2 came into force")
	b.untilValue("document.getElementById('source').value", "# mine")
	b.run("document.querySelector('[role=alert] button').click()")
	b.untilValue("document.getElementById('source').value", "name: newer")
}
