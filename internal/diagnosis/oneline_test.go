package diagnosis

import (
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"
)

func TestALongErrorKeepsItsSubjectCauseAndFix(t *testing.T) {
	for _, ending := range []string{": no such host", ": no such host; fix: remove the milter"} {
		got := OneLine("reload: "+strings.Repeat("é\n", 500)+ending, 100)
		if !strings.HasPrefix(got, "reload: ") || !strings.HasSuffix(got, ending) {
			t.Errorf("got %q", got)
		}
	}
}

func TestALineFitsAndIsNotShortenedTwice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := strings.Join(rapid.SliceOfN(rapid.String(), 1, 3).Draw(t, "parts"), ": ")
		most := rapid.IntRange(0, 80).Draw(t, "most")
		if got := OneLine(text, most); len(got) > most || !utf8.ValidString(got) || OneLine(got, most) != got {
			t.Fatalf("got %q", got)
		}
	})
}
