package handover

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"roster/integration/rig/require"
)

func TestTablesAndFilesWithOneNameAreComparedByContent(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	t.Parallel()
	const (
		indexed = "smtp_generic_maps=hash:${config_directory}/file"
		checks  = "smtp_header_checks=regexp:${config_directory}/file"
		trusted = "smtp_tls_CAfile=${config_directory}/file"
	)
	e := envelope{Sender: "ann@lab.test", Recipients: []recipient{{Address: "bob@eu.far.test"}}}
	host := func(main, content string) deliveries {
		dir := t.TempDir()
		file := filepath.Join(dir, "file")
		if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
		if main == indexed {
			if out, err := exec.Command("postmap", "hash:"+file).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
		}
		return must[deliveries](t)(deliveriesWith(t.Context(), dir, main, "", e, allowed{}))
	}
	for name, c := range map[string]struct{ main, from, to, want string }{
		"another order":      {indexed, "a b\nc d\n", "c d\na b\n", ""},
		"another entry":      {indexed, "a b\n", "a c\n", Transport},
		"another comment":    {checks, "# one\n/^X-Secret:/ IGNORE\n", "/^X-Secret:/ IGNORE\n", ""},
		"another rule":       {checks, "/^X-Secret:/ IGNORE\n", "", Transport},
		"other authorities":  {level + "secure\n" + trusted, "one", "two", TLS},
		"unused authorities": {may + trusted, "one", "two", ""},
	} {
		if err := host(c.main, c.from).allowMove(host(c.main, c.to), e, allowed{}); cause(err) != c.want {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
