package view

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/cmd/internal/word"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// StopCheck returns whether nodes or members may be stopped, why, and how many
// ready nodes would be left.
func StopCheck(look Look, asked []string, response *v1.CheckStopResponse) string {
	var out strings.Builder
	what := word.List(asked)
	if response.GetOk() {
		fmt.Fprintf(&out, "%s %s may be stopped now.\n", look.Paint.Bold(look.Paint.Good("Yes:")), what)
	} else {
		fmt.Fprintf(&out, "%s %s must not be stopped now.\n", look.Paint.Bold(look.Paint.Bad("No:")), what)
	}
	look.sentences(&out, "", reasons.Texts(response.GetReasons()))
	if members := response.GetMembers(); len(members) > 0 {
		look.sentences(&out, "", []string{"Members that would stop too: " + word.List(members) + "."})
	}
	look.warnings(&out, response.GetWarnings())
	t := look.table("SERVICE", ">READY NODES LEFT")
	for _, service := range slices.Sorted(maps.Keys(response.GetReady())) {
		t.Row(service, response.GetReady()[service])
	}
	section(&out, t)
	return out.String()
}

// warnings writes each reason as a warning.
func (l Look) warnings(out *strings.Builder, all []*v1.Reason) {
	for _, text := range reasons.Texts(all) {
		l.flow(out, l.Paint.Warn("Warning:")+" ", strings.Fields(text), " ")
	}
}
