package manual

import (
	"os"
	"path/filepath"
	"testing"
)

func TestASectionEndsAtTheNextHeading(t *testing.T) {
	dir := t.TempDir()
	const text = "# Page\n```sh\nbefore\n```\n## One\n```sh\n# a comment\n```\n```text\nshown\n```\n### Last\n```sh\nafter\n```\n"
	if err := os.WriteFile(filepath.Join(dir, "page.md"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	page := Read(t, dir, "page.md")
	for title, want := range map[string]string{"One": "# a comment\nshown\n", "Last": "after\n"} {
		got := ""
		for _, b := range page.Section(t, title).Blocks {
			got += b.Text
		}
		if got != want {
			t.Errorf("%s has the blocks %q, want %q", title, got, want)
		}
	}
}
