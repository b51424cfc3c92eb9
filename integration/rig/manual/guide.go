package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// docs is the folder of the pages, as a suite sees it.
const docs = "../../docs"

// GuideBlock is a fenced block of a guide, with what a reader learns from the prose before it:
//
//   - The last hosts in bold, such as **mail-1** or **each node**, say where a block belongs.
//   - A block of sh is typed there.
//   - A block after "You should see" is the output of the block before it, on its first host.
//   - Any other block is a file. The last "write `PATH`" or "add to `PATH`" names it.
//     After "into `PATH`", a command has written it, and the file must have its values.
type GuideBlock struct {
	Page, Section string
	Language      string
	Text          string
	Where         string // as in the page: "mail-1", "mail-2 and mail-3", "each node" or "each balancer"
	File          string // empty for commands
	Add           bool   // the text is added to the file
	Shown         bool   // the text shows what a command has put into the file
	Output        string // what the page shows of the commands' output
}

var (
	hostsInProse = regexp.MustCompile(`\*\*(each node|each other node|each balancer|store|lb(?:-[a-z])?|mail-\d(?: and mail-\d)?)\*\*`)
	fileInProse  = regexp.MustCompile("(?i)(write|add to|into) `([^`]+)`")
	heading      = regexp.MustCompile(`(?m)^##+ (.*)`)
)

// Guide returns the blocks of a page below docs, in their order. It leaves out pictures, and the
// sections with the headings in except. These sections need not keep the rules of GuideBlock.
func Guide(t *testing.T, page string, except ...string) (all []GuideBlock) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(docs, page))
	if err != nil {
		t.Fatal(err)
	}
	section, where := "", ""
	parts := strings.Split(string(text), "```") // prose and blocks alternate
	for i := 1; i < len(parts); i += 2 {
		if m := lastMatch(heading, parts[i-1]); m != nil {
			section, where = m[1], ""
		}
		prose := strings.Join(strings.Fields(parts[i-1]), " ")
		if m := lastMatch(hostsInProse, prose); m != nil {
			where = m[1]
		}
		b := GuideBlock{Page: page, Section: section, Where: where}
		b.Language, b.Text, _ = strings.Cut(parts[i], "\n")
		if b.Language == "mermaid" || slices.Contains(except, section) {
			continue
		}
		if b.Language == "text" && strings.Contains(prose, "You should see") {
			all[len(all)-1].Output = b.Text
			continue
		}
		if where == "" {
			t.Fatalf("%s does not say in bold on which hosts this belongs:\n%s", page, b.Text)
		}
		if b.Language != "sh" {
			m := lastMatch(fileInProse, prose)
			if m == nil {
				t.Fatalf("%s does not say into which file this belongs:\n%s", page, b.Text)
			}
			b.File, b.Add, b.Shown = m[2], strings.EqualFold(m[1], "add to"), m[1] == "into"
		}
		all = append(all, b)
	}
	return all
}

func lastMatch(pattern *regexp.Regexp, text string) []string {
	all := pattern.FindAllStringSubmatch(text, -1)
	if len(all) == 0 {
		return nil
	}
	return all[len(all)-1]
}
