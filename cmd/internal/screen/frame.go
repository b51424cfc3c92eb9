package screen

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	"roster/internal/explain"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Frame is the content of the screen at one moment.
type Frame struct {
	// Status is the cluster's status. It is nil until the first one was read.
	Status *v1.Status
	// Events are sorted from new to old. Only those that fit are drawn.
	Events []*v1.Event
	// Notes are lines below the picture, such as the API's addresses.
	Notes []string
	// LastError is the error of the last status read, or "".
	LastError string
	// Waits is true if the command waits for the end of some work.
	Waits bool
}

// Size is the size of the screen, in columns and lines.
type Size struct {
	Columns, Lines int
}

// Render returns the lines of a frame. They fit the size.
func Render(frame Frame, size Size, p terminal.Paint) []string {
	look := view.Look{Paint: p, Width: size.Columns}
	top := head(frame, look)
	notes := foot(frame, look)

	// The grid gets the space first, but a few lines remain for events: three on a
	// terminal with 24 lines. More events use the space that the grid leaves.
	events := min(len(frame.Events), size.Lines/8, 4)
	room := size.Lines - len(top) - len(notes) - 2
	if events > 0 {
		room -= events + 1
	}
	lines := append(top, grid(frame.Status, look, max(room, 4))...)

	if left := size.Lines - len(lines) - len(notes) - 1; len(frame.Events) > 0 && left > 1 {
		lines = append(lines, rule(look, "events"))
		for _, event := range slices.Backward(frame.Events[:min(len(frame.Events), left-1, mostEvents)]) {
			lines = append(lines, eventLine(look, event))
		}
	}
	// The notes have what the user must copy, so a full screen loses the end of the grid instead.
	lines = lines[:min(len(lines), max(size.Lines-len(notes), 1))]
	lines = append(lines, notes...)
	lines = lines[:min(len(lines), max(size.Lines, 1))]
	return slice.Map(lines, func(line string) string { return table.Cut(line, size.Columns) })
}

// eventLine returns an event as one line. On a narrow screen, it omits the
// event's kind.
func eventLine(look view.Look, event *v1.Event) string {
	line := " " + look.Paint.Dim(word.Clock(event.GetTime())) + " "
	if look.Width < 110 {
		return line + look.EventStyle(event)("▪") + " " + view.EventText(event)
	}
	return line + " " + view.EventKind(look, event) + " " + view.EventText(event)
}

// mostEvents is the largest number of events that are drawn.
const mostEvents = 10

// findingLines is the room for findings above the grid.
const findingLines = 7

// head returns the lines with the state, the topology, the members and the
// current problems.
func head(frame Frame, look view.Look) []string {
	p, s := look.Paint, frame.Status
	if s == nil {
		lines := []string{p.Bold(" ROSTER") + "  " + p.Dim("waiting for the first status")}
		return append(withLastError(lines, frame, look), rule(look, ""))
	}
	title := p.Banner(look.StateStyle(s.GetState()), explain.Headline(s))
	for _, mode := range view.Modes(s) {
		title += "  " + p.Warn(mode)
	}
	if topology := s.GetTopology(); topology != nil {
		title += "  " + p.Bold(topology.GetName()) + p.Dim(fmt.Sprintf(" r%d", topology.GetRevision()))
		title += "  " + view.Pending(look, s)
	} else {
		title += "  " + p.Dim("no topology yet")
	}
	if s.GetStale() {
		title += "  " + p.Warn(view.Staleness(s))
	}
	right := s.GetCluster() + " " + word.Clock(s.GetTime()) + " UTC"
	lines := []string{" " + justify(title, p.Dim(right), look.Width-2)}

	var members []string
	for _, member := range view.ByName(s.GetMembers()) {
		name := cmp.Or(member.GetName(), member.GetId())
		switch {
		case member.GetState() == v1.MemberState_MEMBER_STATE_SILENT:
			members = append(members, p.Warn("○ "+name+" "+word.NoAnswer(member.GetSilentDuration())))
		case member.GetLeader():
			members = append(members, p.Note("★ "+name+" "+member.GetAddress()))
		case member.GetVoter():
			members = append(members, p.Dim("● ")+name+p.Dim(" "+member.GetAddress()))
		default:
			members = append(members, p.Warn("◌ "+name+" joining"))
		}
	}
	if len(members) > 0 {
		lines = append(lines, table.Flow(" members ", members, "   ", look.Width)...)
	}
	if rollout := view.RolloutLine(look, s.GetRollout()); rollout != "" {
		lines = append(lines, p.Dim(" rollout ")+rollout)
	}
	for line := range strings.Lines(strings.TrimPrefix(view.Findings(view.Look{Paint: p, Width: look.Width - 2}, s, findingLines), "\n")) {
		lines = append(lines, " "+strings.TrimSuffix(line, "\n"))
	}
	return append(withLastError(lines, frame, look), rule(look, ""))
}

// withLastError adds the error of the last status read.
func withLastError(lines []string, frame Frame, look view.Look) []string {
	if frame.LastError == "" {
		return lines
	}
	return append(lines, wrapped(look, look.Paint.Bad, frame.LastError)...)
}

// wrapped returns a text in a colour, as lines that fit the screen.
func wrapped(look view.Look, style func(string) string, text string) (lines []string) {
	return slice.Map(table.Wrap(text, max(look.Width-2, 20)), func(part string) string { return " " + style(part) })
}

// foot returns the lines with the notes.
func foot(frame Frame, look view.Look) []string {
	var lines []string
	if len(frame.Notes) > 0 {
		lines = append(lines, rule(look, ""))
	}
	for _, note := range frame.Notes {
		lines = append(lines, wrapped(look, look.Paint.Dim, note)...)
	}
	return lines
}

// rule returns a horizontal line, with a name in it if that is not empty.
func rule(look view.Look, name string) string {
	line := strings.Repeat("─", max(look.Width-2, 0))
	if name != "" {
		line = "─ " + name + " " + strings.Repeat("─", max(look.Width-len(name)-5, 0))
	}
	return " " + look.Paint.Dim(line)
}

// justify writes left and right at both ends of a line. If there is not enough
// space, it omits right.
func justify(left, right string, width int) string {
	space := width - table.Width(left) - table.Width(right)
	if space < 1 {
		return left
	}
	return left + strings.Repeat(" ", space) + right
}

// services returns the services that are wanted on a node or have a floor,
// sorted.
func services(s *v1.Status) []string {
	return slices.Sorted(maps.Keys(s.GetServices()))
}
