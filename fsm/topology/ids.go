package topology

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"roster/proto/english"
	"roster/proto/naming"
)

// maxExpanded is the maximum number of ids in one pattern. maxAllExpanded is
// the maximum for all patterns of a topology.
const (
	maxExpanded    = 10_000
	maxAllExpanded = 100_000
)

// ExpandIDs returns the ids that a pattern means, in order: `node-[1-4]` means
// node-1 to node-4, and `node-[01-10]` keeps the leading zero. A pattern may
// have several ranges and at most 10,000 ids. A pattern without a range is a
// single id.
func ExpandIDs(pattern string) ([]string, error) {
	parsed, message, fix := parseIDs(pattern)
	if message != "" {
		return nil, errors.New(message + ": " + fix)
	}
	return parsed.ids(), nil
}

// idPattern is a pattern that is checked, but not expanded. nil means no ids.
type idPattern []idPart

// idPart is a text and the range of numbers that follows it.
type idPart struct {
	text     string
	isRange  bool // false: only the text
	from, to uint64
	width    int
}

// with returns the part with one number of its range.
func (p idPart) with(number uint64) string {
	if !p.isRange {
		return p.text
	}
	return fmt.Sprintf("%s%0*d", p.text, p.width, number)
}

// count returns the number of ids.
func (p idPattern) count() int {
	count := min(len(p), 1)
	for _, part := range p {
		count *= int(part.to - part.from + 1)
	}
	return count
}

// ids expands the pattern.
func (p idPattern) ids() []string {
	if p == nil {
		return nil
	}
	ids := []string{""}
	for _, part := range p {
		var endings, wider []string
		for number := part.from; number <= part.to; number++ {
			endings = append(endings, part.with(number))
		}
		for _, id := range ids {
			for _, ending := range endings {
				wider = append(wider, id+ending)
			}
		}
		ids = wider
	}
	return ids
}

// idPattern parses a pattern. It reports an invalid pattern and returns nil.
func (f *findings) idPattern(pattern string, at path) idPattern {
	parsed, message, fix := parseIDs(pattern)
	switch {
	case message != "" && isRange(pattern):
		f.Add(ruleRange, at, message, fix)
	case message != "":
		f.Add(ruleNodeID, at, message, fix)
	}
	return parsed
}

func parseIDs(pattern string) (parsed idPattern, message, fix string) {
	const form = "write two whole numbers, the smaller first, as node-[1-4]"
	if len(pattern) > naming.MaxNodeID {
		_, fix = naming.NodeID(pattern)
		return nil, "the node id is too long", fix
	}
	count := uint64(1)
	for rest := pattern; rest != ""; {
		head, tail, found := strings.Cut(rest, "[")
		if strings.Contains(head, "]") {
			return nil, fmt.Sprintf("%s closes a range that was not opened", english.Quote(pattern)), form
		}
		if !found {
			parsed = append(parsed, idPart{text: head})
			break
		}
		inner, after, closed := strings.Cut(tail, "]")
		if !closed {
			return nil, fmt.Sprintf("the range in %s is not closed", english.Quote(pattern)), form
		}
		first, last, ok := strings.Cut(inner, "-")
		from, err1 := strconv.ParseUint(first, 10, 31)
		to, err2 := strconv.ParseUint(last, 10, 31)
		if !ok || err1 != nil || err2 != nil || first[0] == '+' || last[0] == '+' {
			return nil, fmt.Sprintf("[%s] in %s is not a range", inner, english.Quote(pattern)), form
		}
		if from > to {
			return nil, fmt.Sprintf("the range [%s] in %s runs backwards", inner, english.Quote(pattern)), fmt.Sprintf("write [%s-%s]", last, first)
		}
		width := 0
		if len(first) > 1 && first[0] == '0' || len(last) > 1 && last[0] == '0' {
			if width = len(first); len(last) != width {
				return nil, fmt.Sprintf("the numbers of [%s] in %s differ in length", inner, english.Quote(pattern)), "write both with the same number of digits, as [01-10]"
			}
		}
		if count *= to - from + 1; count > maxExpanded {
			return nil, fmt.Sprintf("%s names more than %d nodes", english.Quote(pattern), maxExpanded), "name them by label with where, or split the range"
		}
		parsed, rest = append(parsed, idPart{text: head, isRange: true, from: from, to: to, width: width}), after
	}
	// All ids differ only in their digits. The last one is the longest, so it
	// is enough to check that one.
	var longest strings.Builder
	for _, part := range parsed {
		longest.WriteString(part.with(part.to))
	}
	if message, fix := naming.NodeID(longest.String()); message != "" {
		return nil, message, fix
	}
	return parsed, "", ""
}

// isRange reports whether a pattern has a range.
func isRange(pattern string) bool { return strings.Contains(pattern, "[") }
