package strictyaml

import (
	"slices"
	"strings"
)

// Presets and joins up to 0.5.0 wrote this comment above a key, and the key after it. Users' files may
// have that key a second time, and the second one then counts.
const generatedBegin = "# Generated. If the file has this key a second time, that one counts: "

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

// generated is the key that generatedBegin marks in a file.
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
