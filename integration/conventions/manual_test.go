package conventions

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

var link = regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]*))?\)`)

// Readers need these pages during a failure, so every link must work.
func TestEachLinkOfAPageLeadsSomewhere(t *testing.T) {
	for _, p := range manual.Pages(t, root) {
		for _, line := range p.Prose {
			for _, m := range link.FindAllStringSubmatch(line.Text, -1) {
				target := p.Path
				if m[1] != "" {
					target = path.Join(path.Dir(p.Path), m[1])
				}
				if !exists(t, target, m[2]) {
					t.Errorf("%s:%d: there is no %s#%s", p.Path, line.Number, target, m[2])
				}
			}
		}
	}
}

// Messages, help texts, units and comments name pages by their paths.
func TestEachPageThatAFileNamesExists(t *testing.T) {
	require.Real(t)
	out, err := exec.Command("git", "-C", root, "grep", "-noIE", `docs/[a-zA-Z0-9/.-]+\.md(#[a-z0-9-]+)?`, "--", ":!testdata/schema*").Output()
	if err != nil {
		t.Skip("not a git checkout")
	}
	for found := range strings.FieldsSeq(string(out)) {
		target, anchor, _ := strings.Cut(found[strings.LastIndex(found, ":")+1:], "#")
		if !exists(t, target, anchor) {
			t.Errorf("%s does not exist", found)
		}
	}
}

// The pages for maintainers lead through the code by its paths.
func TestEachPathInTheGuidesToTheCodeExists(t *testing.T) {
	codePath := regexp.MustCompile("`((?:" + strings.Join(topLevel, "|") + ")/[a-z0-9_./-]+)`")
	for _, name := range []string{"architecture.md", "tour.md", "extending.md", "decisions.md"} {
		for _, m := range codePath.FindAllStringSubmatch(page(t, "docs/develop/"+name), -1) {
			if !exists(t, m[1], "") {
				t.Errorf("%s: there is no %s", name, m[1])
			}
		}
	}
}

// exists reports whether a file exists, and has a heading with the anchor if there is one.
func exists(t *testing.T, file, anchor string) bool {
	if _, err := os.Stat(filepath.Join(root, file)); err != nil || anchor == "" {
		return err == nil
	}
	punctuation := regexp.MustCompile(`[^\w -]`)
	return slices.ContainsFunc(manual.Read(t, root, file).Prose, func(l manual.Line) bool {
		title := strings.ToLower(strings.TrimLeft(l.Text, "# "))
		return strings.HasPrefix(l.Text, "#") && strings.ReplaceAll(punctuation.ReplaceAllString(title, ""), " ", "-") == anchor
	})
}

func TestTheIndexHasEveryPage(t *testing.T) {
	index := page(t, "docs/README.md")
	for _, p := range manual.Pages(t, root) {
		if name, ok := strings.CutPrefix(p.Path, "docs/"); ok && name != "README.md" && !strings.Contains(index, "]("+name+")") {
			t.Errorf("docs/README.md has no line for %s", name)
		}
	}
}

func TestEachCodeBlockNamesItsLanguageAndItsYAMLParses(t *testing.T) {
	for _, p := range manual.Pages(t, root) {
		for _, b := range p.Blocks {
			var value any
			if b.Language == "" {
				t.Errorf("%s:%d: the code block names no language", p.Path, b.Number)
			} else if err := yaml.Unmarshal([]byte(b.Text), &value); b.Language == "yaml" && err != nil {
				t.Errorf("%s:%d: %v", p.Path, b.Number, err)
			}
		}
	}
}

func TestProseHasShortLinesAndNoNamesOfTestsForOperators(t *testing.T) {
	testName := regexp.MustCompile(`\bTest[A-Z]\w+`)
	for _, p := range manual.Pages(t, root) {
		for i, line := range p.Prose {
			if utf8.RuneCountInString(line.Text) > 120 && !strings.HasPrefix(strings.TrimSpace(line.Text), "|") {
				t.Errorf("%s:%d: the line has more than 120 characters", p.Path, line.Number)
			}
			if strings.HasPrefix(line.Text, "    ") && i > 0 && p.Prose[i-1].Text == "" {
				t.Errorf("%s:%d: an indented code block names no language; use a fence", p.Path, line.Number)
			}
			if testName.MatchString(line.Text) && !strings.HasPrefix(p.Path, "docs/develop/") {
				t.Errorf("%s:%d: names of tests belong in docs/develop", p.Path, line.Number)
			}
		}
	}
}
