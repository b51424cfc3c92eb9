package view

import (
	"fmt"
	"strings"

	"roster/cmd/internal/word"
	v1 "roster/proto/roster/v1"
)

// PastStatus returns the services and nodes of a moment, and the last change before it.
func PastStatus(look Look, past *v1.GetPastStatusResponse) string {
	var out strings.Builder
	s := past.GetStatus()
	parts := []string{look.Paint.Bold(word.Time(s.GetTime()))}
	if s.GetTopology() != nil {
		parts = append(parts, topologyTitle(s.GetTopology()))
	}
	fmt.Fprintln(&out, strings.Join(parts, " · "))
	section(&out, statusServices(look, s))
	statusNodes(&out, look, s, len(s.GetNodes()))
	if changes := past.GetChanges(); len(changes) > 0 {
		fmt.Fprintln(&out, "\nThe last change:")
		out.WriteString(EventLines(look, changes))
	}
	return out.String()
}
