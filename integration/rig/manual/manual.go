// Package manual reads the Markdown pages of the repository, for tests. It owns the split of
// a page into prose and code blocks, the rules by which a guide says where a block belongs,
// the count of a reader's effort, and the comparison of shown output with real output. It must not
// know what the pages say.
package manual

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Page is one Markdown file.
type Page struct {
	// Path is relative to the repository.
	Path   string
	Prose  []Line
	Blocks []Block
}

// Line is a line with its number.
type Line struct {
	Number int
	Text   string
}

// Block is a fenced code block, without the indentation of its fence.
type Block struct {
	Language string
	Line
}

// Pages returns README, CHANGELOG, and all pages in docs and scripts. root is the path of the
// repository.
func Pages(t testing.TB, root string) (pages []Page) {
	t.Helper()
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "docs/*/*/*.md", "scripts/*/*.md"} {
		files, _ := filepath.Glob(filepath.Join(root, pattern)) // the patterns are valid
		if len(files) == 0 {
			t.Fatalf("there is no page %s", pattern)
		}
		for _, file := range files {
			path, _ := filepath.Rel(root, file) // the file is below root
			pages = append(pages, Read(t, root, path))
		}
	}
	return pages
}

// Read returns one page.
func Read(t testing.TB, root, path string) Page {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	page := Page{Path: path}
	var open *Block
	var indent string
	for i, line := range strings.Split(string(text), "\n") {
		before, language, fence := strings.Cut(line, "```")
		switch fence = fence && strings.TrimSpace(before) == ""; {
		case fence && open == nil:
			open, indent = &Block{language, Line{Number: i + 1}}, before
		case fence:
			page.Blocks, open = append(page.Blocks, *open), nil
		case open != nil:
			open.Text += strings.TrimPrefix(line, indent) + "\n"
		default:
			page.Prose = append(page.Prose, Line{i + 1, line})
		}
	}
	if open != nil {
		t.Fatalf("%s:%d: the code block has no end", path, open.Number)
	}
	return page
}
