package screen

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/cmd/internal/view"
	"roster/internal/diagnosis"
	"roster/internal/explain"
	"roster/proto/duration"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// changeLog writes frames as lines of text: a summary if it has changed, and
// each new note and event.
type changeLog struct {
	summary   string
	notes     []string
	lastError string
	// told has the faults that were written already. See newFaults.
	told     map[string]bool
	index    uint64
	ordinal  uint32
	hasEvent bool
	// began and spoke are the times of the first frame and of the last output.
	began, spoke time.Time
}

// LongestSilence is how long a command that waits prints nothing.
const LongestSilence = 30 * time.Second

// orReminder returns the lines of a frame. After a silence, it says what a command still waits for.
func (c *changeLog) orReminder(lines string, frame Frame, now time.Time) string {
	c.began, c.spoke = cmp.Or(c.began, now), cmp.Or(c.spoke, now)
	if lines == "" && frame.Waits && now.Sub(c.spoke) >= LongestSilence {
		why := slices.Concat([]string{frame.LastError}, frame.Notes, reasons.Texts(reasons.Folded(frame.Status.GetRollout().GetWaiting())), []string{c.summary})
		lines = fmt.Sprintf("waiting for %s: %s\n", duration.Seconds(now.Sub(c.began)), cmp.Or(why...))
	}
	if lines != "" {
		c.spoke = now
	}
	return lines
}

func (c *changeLog) lines(frame Frame) string {
	var out strings.Builder
	for _, note := range frame.Notes {
		if !slices.Contains(c.notes, note) {
			out.WriteString(note + "\n")
		}
	}
	c.notes = frame.Notes
	for _, event := range slices.Backward(frame.Events) {
		if c.hasEvent && (event.GetIndex() < c.index || event.GetIndex() == c.index && event.GetOrdinal() <= c.ordinal) {
			continue
		}
		c.hasEvent, c.index, c.ordinal = true, event.GetIndex(), event.GetOrdinal()
		out.WriteString(view.Event(view.Look{}, event) + "\n")
	}
	if frame.LastError != c.lastError {
		c.lastError = frame.LastError
		if c.lastError != "" {
			out.WriteString(c.lastError + "\n")
		}
	}
	if frame.Status != nil {
		if summary := Summary(frame.Status); summary != c.summary {
			c.summary = summary
			out.WriteString(summary + "\n")
		}
	}
	if frame.Waits {
		for _, cause := range c.newFaults(frame.Status) {
			out.WriteString(reasons.Text(cause) + "\n")
		}
	}
	return out.String()
}

// newFaults returns the causes of the failing daemons that no earlier status had. A command that waits may wait
// for one of them until its timeout. A cause with other figures, such as a pid or a time, is not new.
func (c *changeLog) newFaults(s *v1.Status) (causes []*v1.Reason) {
	if c.told == nil {
		c.told = map[string]bool{}
	}
	for _, finding := range s.GetFindings() {
		cause := finding.GetCause()
		key := cause.GetArgs()["nodes"] + " " + diagnosis.SharedFault(diagnosis.Quoted(cause), nil)
		if cause.GetCode() == reasons.DaemonFails && !c.told[key] {
			c.told[key] = true
			causes = append(causes, cause)
		}
	}
	return causes
}

// Summary returns a status as one line: the state, any freeze or safe mode, the
// topology, and the ready and wanted number of each service. Scripts wait for its
// word "settled", which is also the key in JSON.
func Summary(s *v1.Status) string {
	parts := append([]string{explain.Headline(s)}, view.Restraints(s)...)
	switch topology := s.GetTopology(); {
	case topology == nil:
		parts = append(parts, "no topology yet")
	case s.GetSettled():
		parts = append(parts, fmt.Sprintf("%s r%d settled", topology.GetName(), topology.GetRevision()))
	default:
		parts = append(parts, fmt.Sprintf("%s r%d not settled", topology.GetName(), topology.GetRevision()))
	}
	for _, name := range services(s) {
		service := s.GetServices()[name]
		parts = append(parts, fmt.Sprintf("%s %d/%d", name, service.GetReady(), view.Wanted(service)))
	}
	return strings.Join(parts, " · ")
}
