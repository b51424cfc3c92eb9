package strictyaml

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Error is one fault in a file, with its place and a fix.
type Error struct {
	// File is the file name from the caller.
	File string
	// Line and Column count from 1; columns are characters. Both are 0 if the
	// fault has no place in a file.
	Line, Column int
	// Excerpt is the line of the fault, with a caret under the column. It is
	// empty if the fault has no place.
	Excerpt string
	// Path is the place in the message, such as `pools[2].count`. It is empty
	// for faults of the whole file.
	Path string
	// Rule is the rule's id in docs/reference/topology.md.
	Rule string
	// Message says what is wrong. Fix says how to correct it.
	Message, Fix string
}

// Error returns the place, the message and the rule on the first line, then the
// excerpt and the fix.
func (e *Error) Error() string {
	var b strings.Builder
	switch {
	case e.Line > 0:
		fmt.Fprintf(&b, "%s:%d:%d: ", e.File, e.Line, e.Column)
	case e.File != "":
		fmt.Fprintf(&b, "%s: ", e.File)
	case e.Path != "":
		fmt.Fprintf(&b, "%s: ", e.Path)
	}
	b.WriteString(e.Message)
	if e.Rule != "" {
		fmt.Fprintf(&b, " [%s]", e.Rule)
	}
	if e.Excerpt != "" {
		b.WriteString("\n" + e.Excerpt)
	}
	if e.Fix != "" {
		b.WriteString("\n  fix: " + e.Fix)
	}
	return b.String()
}

// Args returns the place and the rule as the arguments of a reason. It leaves out
// what the fault does not have.
func (e *Error) Args() map[string]string {
	args := map[string]string{"file": e.File, "path": e.Path, "rule": e.Rule}
	if e.Line > 0 {
		args["line"], args["column"] = strconv.Itoa(e.Line), strconv.Itoa(e.Column)
	}
	maps.DeleteFunc(args, func(_, value string) bool { return value == "" })
	return args
}

// Errors are the faults of one file, in the order of the file. errors.As finds
// the first one as an *Error.
type Errors []*Error

// Error returns all faults, one after the other.
func (es Errors) Error() string {
	texts := make([]string, len(es))
	for i, e := range es {
		texts[i] = e.Error()
	}
	return strings.Join(texts, "\n")
}

// Unwrap returns the single faults.
func (es Errors) Unwrap() []error {
	errs := make([]error, len(es))
	for i, e := range es {
		errs[i] = e
	}
	return errs
}

// maxFaults is the maximum number of reported faults. A file with more faults
// usually has one cause for all of them.
const maxFaults = 20

// join returns the faults in the order of the file, or nil if there are none.
func join(faults []*Error) error {
	if len(faults) == 0 {
		return nil
	}
	slices.SortStableFunc(faults, func(a, b *Error) int {
		return Position{a.Line, a.Column}.compare(Position{b.Line, b.Column})
	})
	// The text below an anchor is read again for each alias.
	faults = slices.CompactFunc(slices.Clone(faults), func(a, b *Error) bool {
		return a.Line > 0 && a.Line == b.Line && a.Column == b.Column && a.Message == b.Message
	})
	return Errors(faults[:min(len(faults), maxFaults)])
}

// fault returns an error for a line and a column.
func (s source) fault(rule string, at Position, message, fix string) *Error {
	return &Error{
		File: s.name, Line: at.Line, Column: at.Column, Excerpt: s.excerpt(at),
		Rule: rule, Message: message, Fix: fix,
	}
}

// excerptWidth is the maximum number of characters in an excerpt.
const excerptWidth = 100

// excerpt returns the line of a position with its number, and a caret below the
// column.
func (s source) excerpt(at Position) string {
	if at.Line < 1 {
		return ""
	}
	text := s.line(at.Line)
	length := utf8.RuneCountInString(text)
	caret := min(max(at.Column-1, 0), length)
	from := max(min(caret-excerptWidth/2, length-excerptWidth), 0)
	var line []rune
	before, after := "", ""
	i := 0
	for _, r := range text { // invalid UTF-8 becomes U+FFFD
		if i == from+excerptWidth {
			after = "…"
			break
		}
		if i++; i <= from {
			before = "…"
			continue
		}
		if r == '\t' {
			r = ' '
		} else if forbidden(r) {
			r = utf8.RuneError
		}
		line = append(line, r)
	}
	caret -= from
	if before != "" {
		caret++
	}
	number := fmt.Sprintf("%5d", at.Line)
	return fmt.Sprintf("%s | %s%s%s\n%s | %s^", number, before, string(line), after,
		strings.Repeat(" ", len(number)), strings.Repeat(" ", caret))
}
