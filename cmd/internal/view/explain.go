package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/word"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Explain returns why a service is on a node, or why it is not. Without a node, it returns why
// pools have their size.
func Explain(look Look, service, node string, r *v1.ExplainResponse) string {
	var out strings.Builder
	look = look.forText()
	if node == "" {
		look.sentences(&out, "", reasons.Texts(slices.Concat(r.GetSizes(), r.GetLoad())))
		return out.String()
	}
	head := look.Paint.Warn("not wanted there")
	switch {
	case r.GetStandIn():
		head = look.Paint.Good("wanted there, as a stand-in for pool " + word.Or(r.GetPool()))
	case r.GetWanted():
		head = look.Paint.Good("wanted there, for pool " + word.Or(r.GetPool()))
	}
	fmt.Fprintf(&out, "%s %s\n", look.Paint.Bold(service+" on "+node+":"), head)
	for _, line := range []struct{ lead, text string }{{"Why: ", reasons.Text(r.GetReason())}, {"Now: ", reasons.Text(r.GetPresent())}} {
		if line.text != "" {
			look.text(&out, "  "+look.Paint.Dim(line.lead), line.text)
		}
	}
	look.sentences(&out, "  ", reasons.Texts(slices.Concat(r.GetSizes(), r.GetLoad())))
	t := look.table("NOT FOR POOL", "BECAUSE")
	t.Indent = "  "
	for _, a := range r.GetAlternatives() {
		t.Row(a.GetPool(), reasons.Text(a.GetReason()))
	}
	section(&out, t)
	return out.String()
}
