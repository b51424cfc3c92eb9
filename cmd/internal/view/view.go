// Package view makes the tables that people read. It has one file per noun,
// and each function turns a message into text. It knows the API's messages, and
// must not know any connection or clock. All functions are safe for concurrent
// use. Print chooses between a table, JSON and YAML. Begin reading at Look and Status.
package view

import (
	"cmp"
	"strings"
	"unicode"

	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/cmd/internal/table"
	"roster/cmd/internal/terminal"
	v1 "roster/proto/roster/v1"
)

// Look says how to draw a table.
type Look struct {
	Paint terminal.Paint
	// Width is the width of the terminal in columns. It is 0 for a file or a pipe, which has no limit.
	Width int
	// Lines is the height of the terminal. 0 means no limit.
	Lines int
	// Wide means that no column or row is left out or folded, even on a terminal.
	Wide bool
}

// inPipe reports whether the text goes to a file or a pipe. Scripts search its lines, so each
// row and each sentence must be whole and on one line.
func (l Look) inPipe() bool { return l.Width == 0 }

// showsAll reports whether a table gets all its rows and columns.
func (l Look) showsAll() bool { return l.Wide || l.inPipe() }

// cut shortens a text to a width, but only on a terminal.
func (l Look) cut(text string, width int) string {
	if l.inPipe() {
		return text
	}
	return table.Cut(text, width)
}

// narrowed leaves out less important columns, in this order, until a table fits.
func (l Look) narrowed(t *table.Table, columns ...string) *table.Table {
	if l.showsAll() {
		return t
	}
	return t.DropToFit(columns...)
}

func (l Look) table(columns ...string) *table.Table {
	t := table.New(columns...)
	t.Head = l.Paint.Dim
	t.Width = l.Width
	return t
}

// StateStyle returns the colour of a state of the cluster, a node, a service,
// an endpoint or a plan.
func (l Look) StateStyle(state protoreflect.Enum) func(string) string {
	switch state {
	case v1.StatusState_STATUS_STATE_OK, v1.NodeState_NODE_STATE_UP, v1.EndpointState_ENDPOINT_STATE_READY,
		v1.ServiceState_SERVICE_STATE_SERVING, v1.PlanState_PLAN_STATE_APPROVED, v1.Grade_GRADE_GOOD:
		return l.Paint.Good
	case v1.StatusState_STATUS_STATE_FLOOR_BROKEN, v1.StatusState_STATUS_STATE_NO_QUORUM, v1.NodeState_NODE_STATE_DOWN,
		v1.NodeState_NODE_STATE_UNSPECIFIED, v1.EndpointState_ENDPOINT_STATE_UNKNOWN, v1.ServiceState_SERVICE_STATE_FAILING,
		v1.Grade_GRADE_UNSTEADY, v1.Grade_GRADE_IMPAIRED, v1.Grade_GRADE_GONE:
		return l.Paint.Bad
	case v1.ServiceState_SERVICE_STATE_UNSPECIFIED, v1.ServiceState_SERVICE_STATE_STOPPED, v1.ServiceState_SERVICE_STATE_DRAINED,
		v1.PlanState_PLAN_STATE_UNSPECIFIED, v1.PlanState_PLAN_STATE_REJECTED, v1.PlanState_PLAN_STATE_OFF:
		return l.Paint.Dim
	default:
		return l.Paint.Warn
	}
}

// sentences writes each sentence as a list item.
func (l Look) sentences(out *strings.Builder, indent string, sentences []string) {
	for _, sentence := range sentences {
		l.text(out, indent+"• ", sentence)
	}
}

// textWidth is the longest line of a view with sentences on a terminal.
const textWidth = 100

func (l Look) forText() Look {
	if !l.Wide {
		l.Width = min(l.Width, textWidth)
	}
	return l
}

// text writes a text after lead. It keeps each command on one line, so that people can copy it.
func (l Look) text(out *strings.Builder, lead, text string) {
	l.flow(out, lead, table.Words(text), " ")
}

// Prose breaks the long lines of a text on a terminal.
func Prose(look Look, text string) string { return look.forText().Wrapped(text) }

// Wrapped breaks the lines of a text that are wider than the terminal. A line continues below its
// first word, or after it if that is a label such as "Warning:", a mark or a number.
func (l Look) Wrapped(text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		words := table.Words(line)
		if l.inPipe() || len(words) < 2 || table.Width(strings.TrimSuffix(line, "\n")) <= l.Width {
			out.WriteString(line)
			continue
		}
		rest := strings.TrimLeft(line, " ")
		if isLabel(words[0]) {
			rest = strings.TrimLeft(strings.TrimPrefix(rest, words[0]), " ")
		}
		l.text(&out, strings.TrimSuffix(line, rest), rest)
	}
	return out.String()
}

func isLabel(first string) bool {
	const longest = len("Conflict:")
	plain := table.Plain(first)
	isWord := strings.ContainsFunc(plain, unicode.IsLetter) && !strings.HasSuffix(plain, ":")
	return !isWord && table.Width(plain) <= longest
}

// flow writes items after lead, on as many lines as necessary.
func (l Look) flow(out *strings.Builder, lead string, items []string, gap string) {
	out.WriteString(strings.Join(table.Flow(lead, items, gap, l.Width), "\n") + "\n")
}

// ReadyStyle returns the colour of the number of ready nodes of a service.
func (l Look) ReadyStyle(s *v1.ServiceStatus) func(string) string {
	switch {
	case s.GetReady() < s.GetFloorInForce():
		return l.Paint.Bad
	case s.GetReady() < max(s.GetFloor(), Wanted(s)):
		return l.Paint.Warn
	}
	return l.Paint.Good
}

// height returns how many lines a text takes on the terminal, where long lines are wrapped.
func (l Look) height(text string) (lines int) {
	for line := range strings.Lines(text) {
		lines++
		if width := table.Width(strings.TrimSuffix(line, "\n")); l.Width > 0 && width > 0 {
			lines += (width - 1) / l.Width
		}
	}
	return lines
}

// orNone returns the table, or the sentence none if there are no rows.
func orNone(t *table.Table, none string) string { return cmp.Or(t.String(), none+"\n") }

// section writes an empty line and a table, unless the table is empty.
func section(out *strings.Builder, t *table.Table) {
	if text := t.String(); text != "" {
		out.WriteString("\n" + text)
	}
}
