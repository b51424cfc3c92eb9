package manual

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"roster/internal/slice"
)

// number matches a number or a duration, such as 12, 0.3s or 4m55s.
var number = regexp.MustCompile(`(\d+(\.\d+)?(ms|h|m|s)?)+`)

// CompareOutput returns an error unless a command has printed what a page shows.
//
// Each shown line must be part of a printed line, in the same order. Numbers and the width of
// columns may differ, and "…" stands for any text. A page may wrap a line as a terminal does.
func CompareOutput(shown, printed string) error {
	rest := slice.Map(strings.Split(printed, "\n"), normalize)
	for line := range strings.Lines(shown) {
		if strings.Trim(line, "… \n") == "" {
			continue
		}
		pattern := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(normalize(line)), "…", ".*?"))
		at := slices.IndexFunc(rest, pattern.MatchString)
		if at < 0 {
			return fmt.Errorf("the page shows %q, but the output is:\n%s", strings.TrimSpace(line), printed)
		}
		rest = rest[at:]
		rest[0] = rest[0][pattern.FindStringIndex(rest[0])[1]:] // the next shown line may continue this one
	}
	return nil
}

func normalize(line string) string {
	return number.ReplaceAllString(strings.Join(strings.Fields(line), " "), "0")
}
