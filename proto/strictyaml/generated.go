package strictyaml

import (
	"slices"
	"strings"
)

// The comments around a generated key. The first one continues with the key.
const (
	generatedBegin = "# Generated. If the file has this key a second time, that one counts: "
	generatedEnd   = "# End of the generated lines."
)

// MarkGenerated puts comments around a key at the left margin, and its value. Read then lets
// the rest of the file override that key. Use it for a key that scripts may
// append to a generated file.
func MarkGenerated(text, key string) string {
	lines := strings.Split(text, "\n")
	from, to := linesOf(lines, key, 0)
	if from < 0 {
		return text
	}
	return strings.Join(slices.Concat(lines[:from], []string{generatedBegin + key}, lines[from:to], []string{generatedEnd}, lines[to:]), "\n")
}

// linesOf returns the lines of a key at the left margin and of its value. The search begins at
// the index start. from is -1 if there is no such key.
func linesOf(lines []string, key string, start int) (from, to int) {
	found := slices.Index(lines[start:], key+":")
	if found < 0 {
		return -1, -1
	}
	from = start + found
	to = from + 1
	for to < len(lines) && (strings.HasPrefix(lines[to], " ") || strings.HasPrefix(lines[to], "- ")) {
		to++
	}
	return from, to
}

// generated is the key that MarkGenerated has marked in a file.
type generated struct {
	key string
	// lastLine is the number of its last line.
	lastLine int
	// rest is the file with empty lines in place of the key, so that faults keep their places.
	rest source
}

func findGenerated(s source) (g generated, found bool) {
	lines := strings.Split(s.text, "\n")
	mark := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, generatedBegin) })
	if mark < 0 {
		return g, false
	}
	key := strings.TrimPrefix(lines[mark], generatedBegin)
	from, to := linesOf(lines, key, mark)
	if from < 0 {
		return g, false
	}
	clear(lines[from:to])
	return generated{key: key, lastLine: to, rest: source{name: s.name, text: strings.Join(lines, "\n")}}, true
}

// isOverridden reports whether a script has added its own lines for the key:
// the rest has the key too, or appended lines fit only the rest. A fault in the generated lines
// is an operator's mistake, which must not remove them.
func (g generated) isOverridden(whole, rest *File) bool {
	if rest.Has(Path{g.key}) {
		return true
	}
	return len(rest.faults) == 0 && !slices.ContainsFunc(whole.faults, func(e *Error) bool { return e.Line <= g.lastLine })
}
