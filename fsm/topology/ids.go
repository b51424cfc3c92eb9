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
	ids, message, fix := expandIDs(pattern)
	if message != "" {
		return nil, errors.New(message + ": " + fix)
	}
	return ids, nil
}

// expandIDs returns the ids that a pattern means. It reports an invalid pattern and returns nil.
func (f *findings) expandIDs(pattern string, at path) []string {
	ids, message, fix := expandIDs(pattern)
	switch {
	case message != "" && isRange(pattern):
		f.Add(ruleRange, at, message, fix)
	case message != "":
		f.Add(ruleNodeID, at, message, fix)
	}
	return ids
}

func expandIDs(pattern string) (ids []string, message, fix string) {
	const form = "write two whole numbers, the smaller first, as node-[1-4]"
	if len(pattern) > naming.MaxNodeID {
		_, fix = naming.NodeID(pattern)
		return nil, "the node id is too long", fix
	}
	ids = []string{""}
	for rest := pattern; rest != ""; {
		head, tail, found := strings.Cut(rest, "[")
		if strings.Contains(head, "]") {
			return nil, fmt.Sprintf("%s closes a range that was not opened", english.Quote(pattern)), form
		}
		for i := range ids {
			ids[i] += head
		}
		if !found {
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
		if n := to - from + 1; n > maxExpanded || int(n)*len(ids) > maxExpanded {
			return nil, fmt.Sprintf("%s names more than %d nodes", english.Quote(pattern), maxExpanded), "name them by label with where, or split the range"
		}
		wider := make([]string, 0, len(ids)*int(to-from+1))
		for _, id := range ids {
			for i := from; i <= to; i++ {
				wider = append(wider, fmt.Sprintf("%s%0*d", id, width, i))
			}
		}
		ids, rest = wider, after
	}
	// All ids differ only in their digits. The last one is the longest, so it
	// is enough to check that one.
	if message, fix := naming.NodeID(ids[len(ids)-1]); message != "" {
		return nil, message, fix
	}
	return ids, "", ""
}

// isRange reports whether a pattern has a range.
func isRange(pattern string) bool { return strings.Contains(pattern, "[") }
