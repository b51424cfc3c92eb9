package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// mostLosses is the largest number of harmful losses that are listed.
const mostLosses = 24

// Survive returns the number of losses by kind, and then those that interrupt a
// service, with a fix for each.
func Survive(look Look, r *v1.SurviveResponse) string {
	var out strings.Builder
	look = look.forText()
	verdict := look.Paint.Good("Every loss below leaves each service a ready node at once, and its floor after failover.")
	switch {
	case len(r.GetUnkept()) > 0:
		verdict = look.Paint.Bad("What `survives` promises is not kept.")
	case slice.Find(r.GetLeftOut(), (*v1.Reason).GetCode, reasons.OutBeforeLoss) != nil:
		verdict = look.Paint.Bad("A service is out already.")
	case len(r.GetFatalAtOnce())+len(r.GetFatal()) > 0:
		verdict = look.Paint.Warn("Some losses cost a service.")
	}
	out.WriteString(look.Paint.Bold(verdict) + "\n")
	look.sentences(&out, "", reasons.Texts(r.GetUnkept()))
	look.warnings(&out, r.GetWarnings())
	out.WriteByte('\n')
	out.WriteString(lossCounts(look, r).String())
	if n, known := toleratedMembers(r.GetLosses()); known {
		fmt.Fprintf(&out, "Without a quorum, nodes keep serving, and nothing is repaired.\nThe quorum survives the loss of %s.\n", english.Count(n, "member"))
	}
	spares(&out, look, r.GetSpares(), true)
	look.sentences(&out, "", reasons.Texts(r.GetLeftOut()))
	losses(&out, look, "Out until failover: a service has no ready node until another one has started it", r.GetFatalAtOnce(), true)
	losses(&out, look, "Stays broken: even after failover, a service is below its floor or mailboxes have no node", r.GetFatal(), false)
	return out.String()
}

// lossKinds are the kinds of losses in the order of the table.
var lossKinds = []v1.LossKind{
	v1.LossKind_LOSS_KIND_NODE, v1.LossKind_LOSS_KIND_NODES, v1.LossKind_LOSS_KIND_ZONE, v1.LossKind_LOSS_KIND_REGION, v1.LossKind_LOSS_KIND_MEMBERS,
}

var lossWords = map[v1.LossKind]string{
	v1.LossKind_LOSS_KIND_NODE:   "one node",
	v1.LossKind_LOSS_KIND_NODES:  "two nodes",
	v1.LossKind_LOSS_KIND_ZONE:   "a zone",
	v1.LossKind_LOSS_KIND_REGION: "a region",
}

func lossWord(kind v1.LossKind) string { return cmp.Or(lossWords[kind], word.Of(kind)) }

// lossCounts returns a table with the number of losses of each kind, and how
// many are fatal.
func lossCounts(look Look, r *v1.SurviveResponse) *table.Table {
	count := func(all []*v1.Loss, kind v1.LossKind) (n uint32) {
		each := listsEveryLoss(all)
		for _, l := range all {
			switch {
			case l.GetKind() != kind:
			case each && kind != v1.LossKind_LOSS_KIND_MEMBERS:
				n++
			default:
				n += max(l.GetAlike(), 1)
			}
		}
		return n
	}
	t := look.table("LOSS OF", ">CASES", ">OUT UNTIL FAILOVER", ">STAYS BROKEN")
	for _, kind := range lossKinds {
		cases := count(r.GetLosses(), kind)
		if cases == 0 {
			if kind == v1.LossKind_LOSS_KIND_NODES && slices.ContainsFunc(r.GetLeftOut(), isPairs) {
				t.Row(lossWord(kind), "left out", "", "")
			}
			continue
		}
		row := []any{lossWord(kind), cases}
		for _, bad := range []uint32{count(r.GetFatalAtOnce(), kind), count(r.GetFatal(), kind)} {
			style := look.Paint.Good
			if bad > 0 {
				style = look.Paint.Bad
			}
			row = append(row, table.Paint(style, bad))
		}
		t.Row(row...)
	}
	return t
}

func isPairs(r *v1.Reason) bool { return r.GetCode() == reasons.PairsLeftOut }

func isLostStore(r *v1.Reason) bool { return r.GetCode() == reasons.StoreLost }

// listsEveryLoss reports whether the list has an entry for every loss. Losses that
// no rule tells apart may instead share one entry with their number. If each
// has its own entry, the number of entries is a multiple of that number.
func listsEveryLoss(all []*v1.Loss) bool {
	type figures struct {
		kind  v1.LossKind
		alike uint32
	}
	seen := map[figures]uint32{}
	for _, l := range all {
		if l.GetKind() == v1.LossKind_LOSS_KIND_NODE || l.GetKind() == v1.LossKind_LOSS_KIND_NODES {
			seen[figures{l.GetKind(), l.GetAlike()}]++
		}
	}
	for f, n := range seen {
		if f.alike > 1 && n%f.alike != 0 {
			return false
		}
	}
	return true
}

// toleratedMembers returns how many members may be lost at the same time.
func toleratedMembers(all []*v1.Loss) (n int, known bool) {
	for _, l := range all {
		if l.GetKind() == v1.LossKind_LOSS_KIND_MEMBERS {
			known = true
			if l.GetQuorum() {
				n = max(n, len(l.GetLost()))
			}
		}
	}
	return n, known
}

func losses(out *strings.Builder, look Look, title string, all []*v1.Loss, atOnce bool) {
	if len(all) == 0 {
		return
	}
	out.WriteString("\n" + look.Paint.Bold(title) + "\n")
	each := listsEveryLoss(all)
	for i, l := range all {
		if i == mostLosses {
			fmt.Fprintf(out, "  %d more: -o json has them all\n", len(all)-i)
			break
		}
		text := lossName(l)
		if l.GetAlike() > 1 && !each {
			text += fmt.Sprintf(" (one of %d that no rule tells apart)", l.GetAlike())
		}
		if costs := lossCosts(l, atOnce); costs != "" {
			text += ": " + costs
		}
		look.sentences(out, "  ", []string{text})
		if !atOnce {
			look.sentences(out, "      ", reasons.Texts(l.GetShortages()))
		}
		for _, fix := range reasons.Texts(l.GetFixes()) {
			look.sentences(out, "      ", []string{"fix: " + fix})
		}
	}
}

func lossName(l *v1.Loss) string {
	names := strings.Join(l.GetLost(), " and ")
	if l.GetKind() == v1.LossKind_LOSS_KIND_NODE || l.GetKind() == v1.LossKind_LOSS_KIND_NODES {
		return names
	}
	return word.Of(l.GetKind()) + " " + names
}

// lossCosts returns the services that a loss interrupts.
func lossCosts(l *v1.Loss, atOnce bool) string {
	if l.GetKind() == v1.LossKind_LOSS_KIND_MEMBERS && !l.GetQuorum() {
		return "no quorum is left; the nodes keep serving, and nothing is repaired"
	}
	if slices.ContainsFunc(l.GetUnreachable(), isLostStore) { // that reason names the services
		return strings.Join(reasons.Texts(l.GetUnreachable()), "; ")
	}
	var parts []string
	for _, s := range l.GetServices() {
		name := Where(s.GetService(), s.GetPart())
		switch {
		case atOnce && interrupted(s):
			parts = append(parts, fmt.Sprintf("no %s, %d after failover", name, s.GetRecovered()))
		case !atOnce && s.GetRecovered() < s.GetFloor():
			parts = append(parts, fmt.Sprintf("%s stays at %d of %d", name, s.GetRecovered(), s.GetFloor()))
		}
	}
	if !atOnce {
		parts = append(parts, reasons.Texts(l.GetUnreachable())...)
	} else if outage := l.GetOutageDuration(); outage != nil {
		parts = append(parts, "out for about "+reasons.Duration(outage.AsDuration()))
	}
	return strings.Join(parts, "; ")
}

// interrupted reports whether a service has no ready node immediately after the
// loss, although it had one before or needs one.
func interrupted(s *v1.ServiceLoss) bool {
	return s.GetReady() == 0 && s.GetBefore()+s.GetFloor() > 0
}

// survival returns the losses that the cluster would survive. Status has a sentence for each
// broken promise, and `roster survive` shows all other losses.
func survival(look Look, status *v1.Status) string {
	s := status.GetSurvival()
	var parts []string
	for _, loss := range []struct {
		survived bool
		name     string
	}{{s.GetAnyNode(), "any node"}, {s.GetAnyZone(), "any zone"}, {s.GetAnyRegion(), "any region"}, {s.GetMembers() > 0, english.Count(s.GetMembers(), "member")}} {
		if loss.survived {
			parts = append(parts, look.Paint.Good(loss.name))
		}
	}
	if s.GetAnyZone() || s.GetAnyRegion() {
		// Roster knows the place of a store only if the topology has it.
		return strings.Join(parts, ", ") + " (if the store survives)"
	}
	return strings.Join(parts, ", ")
}
