package view

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// StopCheck returns whether nodes or members may be stopped, why, and how many
// ready nodes would be left.
func StopCheck(look Look, asked []string, afterDrain bool, response *v1.CheckStopResponse) string {
	var out strings.Builder
	look = look.forText()
	what, when := english.And(asked), "now"
	if afterDrain {
		when = "after a drain"
	}
	if response.GetOk() {
		fmt.Fprintf(&out, "%s %s may be stopped %s.\n", look.Paint.Bold(look.Paint.Good("Yes:")), what, when)
	} else {
		fmt.Fprintf(&out, "%s %s must not be stopped now.\n", look.Paint.Bold(look.Paint.Bad("No:")), what)
	}
	others := slices.DeleteFunc(slices.Clone(response.GetReasons()), func(r *v1.Reason) bool { return hasRow(look, r) })
	look.sentences(&out, "", reasons.Texts(reasons.Folded(others)))
	if members := response.GetMembers(); len(members) > 0 {
		look.sentences(&out, "", []string{"Members that would stop too: " + word.List(members) + "."})
	}
	look.warnings(&out, response.GetWarnings())
	breaksFloor := slice.Find(others, (*v1.Reason).GetCode, reasons.StopBreaksFloor) != nil
	if breaksFloor && !afterDrain {
		look.text(&out, look.Paint.Note("Next: "), "add `--drain` to see whether other nodes can take over first")
	}
	if look.inPipe() {
		section(&out, allReadyLeft(look, response))
	} else {
		section(&out, readyLeft(look, response))
	}
	return look.Wrapped(out.String())
}

func keepsFloor(r *v1.Reason) bool { return r.GetCode() == reasons.StopKeepsFloor }

// hasRow reports whether the table says all that a reason says. In a pipe, only whole services have rows.
func hasRow(look Look, r *v1.Reason) bool {
	return keepsFloor(r) && (!look.inPipe() || r.GetArgs()["part"] == "")
}

func missesFloor(r *v1.Reason) bool {
	return explain.Is(r, reasons.StopBreaksFloor, reasons.StopUnderFloor)
}

// allReadyLeft returns one row for each service.
func allReadyLeft(look Look, response *v1.CheckStopResponse) *table.Table {
	floors := make(map[string]string)
	for _, r := range response.GetReasons() {
		if args := r.GetArgs(); (keepsFloor(r) || missesFloor(r)) && args["part"] == "" {
			floors[args["service"]] = args["floor"]
		}
	}
	t := look.table("SERVICE", ">READY NODES LEFT", ">FLOOR")
	for _, service := range slices.Sorted(maps.Keys(response.GetReady())) {
		t.Row(service, response.GetReady()[service], word.Or(floors[service]))
	}
	if len(floors) == 0 {
		t.Drop("FLOOR")
	}
	return t
}

// readyLeft returns the counts that no sentence has: those of the floors that are kept, and of the other services.
func readyLeft(look Look, response *v1.CheckStopResponse) *table.Table {
	title := "SERVICE"
	if slices.ContainsFunc(response.GetReasons(), missesFloor) {
		title = "OTHER SERVICE"
	}
	t := look.table(title, ">READY NODES LEFT", ">FLOOR")
	others := maps.Clone(response.GetReady())
	for _, r := range response.GetReasons() {
		args := r.GetArgs()
		if keepsFloor(r) {
			t.Row(Where(args["service"], args["part"]), args["ready"], args["floor"])
		}
		if hasCount := keepsFloor(r) || missesFloor(r); hasCount && args["part"] == "" {
			delete(others, args["service"])
		}
	}
	for _, service := range slices.Sorted(maps.Keys(others)) {
		t.Row(service, others[service])
	}
	if !slices.ContainsFunc(response.GetReasons(), keepsFloor) {
		t.Drop("FLOOR")
	}
	return t
}

// warnings writes each reason as a warning.
func (l Look) warnings(out *strings.Builder, all []*v1.Reason) {
	for _, text := range reasons.Texts(all) {
		l.text(out, l.Paint.Warn("Warning:")+" ", text)
	}
}
