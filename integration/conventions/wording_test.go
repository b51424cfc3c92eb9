package conventions

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/manual"
)

// writtenPages returns README and the pages in docs that no program generates.
func writtenPages(t *testing.T) []manual.Page {
	t.Helper()
	return slices.DeleteFunc(manual.Pages(t, root), func(p manual.Page) bool {
		inManual := p.Path == "README.md" || strings.HasPrefix(p.Path, "docs/")
		return !inManual || p.Path == "docs/reference/cli.md" || p.Path == "docs/reference/reasons.md"
	})
}

var (
	oddTurn   = regexp.MustCompile(`(?i)\S+ (is|are|was|were) no \w+|\b(whoever|nothing of it)\b`)
	plainTurn = regexp.MustCompile(`(?i)\b(there|answer) \w+ no | no (longer|more)$`)
)

// oddTurns returns the phrases that are hard to read with English as a second language.
func oddTurns(text string) []string {
	oneLine := strings.Join(strings.Fields(text), " ")
	return slices.DeleteFunc(oddTurn.FindAllString(oneLine, -1), plainTurn.MatchString)
}

func TestTheManualHasNoOddTurns(t *testing.T) {
	for _, p := range writtenPages(t) {
		for _, turn := range oddTurns(page(t, p.Path)) {
			t.Errorf(`%s has %q: use plain words, such as "is not a failure"`, p.Path, turn)
		}
	}
}

func TestOddTurnsAreToldFromPlainOnes(t *testing.T) {
	for text, want := range map[string][]string{
		"Code 255 is no failure.":     {"255 is no failure"},
		"Two `hosts` are\nno quorum.": {"`hosts` are no quorum"},
		"Whoever asks gets it.":       {"Whoever"},
		"Code 255 is not a failure.":  nil,
		"There is no leader.":         nil,
		"It is no longer ready.":      nil,
		"The answer is no if it ran.": nil,
	} {
		if got := oddTurns(text); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
