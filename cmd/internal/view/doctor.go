package view

import (
	"fmt"
	"strings"

	"roster/cmd/internal/word"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// mostCauses is how many causes of one item the checklist shows.
const mostCauses = 3

// Checklist returns the open items with their commands, and then all other items.
func Checklist(look Look, list *v1.GetChecklistResponse) string {
	look = look.forText()
	var out strings.Builder
	inState := func(state v1.ItemState) []*v1.ChecklistItem {
		return slice.Filter(list.GetItems(), func(item *v1.ChecklistItem) bool { return item.GetState() == state })
	}
	open := inState(v1.ItemState_ITEM_STATE_OPEN)
	if len(open) == 0 {
		fmt.Fprintln(&out, look.Paint.Bold("No item is open."))
	} else {
		fmt.Fprintln(&out, look.Paint.Bold(openItems(len(open))+"."))
	}
	var personal []*v1.ChecklistItem
	for _, item := range open {
		if item.GetNeedsPerson() {
			personal = append(personal, item)
		} else {
			look.openItem(&out, item)
		}
	}
	look.personalItems(&out, personal)
	out.WriteString("\n")
	look.acceptedItems(&out, inState(v1.ItemState_ITEM_STATE_ACCEPTED))
	closed := inState(v1.ItemState_ITEM_STATE_CLOSED)
	look.itemNames(&out, "Closed: ", closed)
	for _, item := range closed {
		if item.GetNote() != nil {
			look.text(&out, "  "+item.GetName()+": ", reasons.Text(item.GetNote()))
		}
	}
	look.itemNames(&out, "Not applicable: ", inState(v1.ItemState_ITEM_STATE_NOT_APPLICABLE))
	return out.String()
}

func openItems(count int) string {
	if count == 1 {
		return "1 item is open"
	}
	return english.Count(count, "item") + " are open"
}

func (l Look) openItem(out *strings.Builder, item *v1.ChecklistItem) {
	fmt.Fprintf(out, "\n%s\n", l.Paint.Warn(item.GetName()))
	causes := item.GetCauses()
	for _, cause := range causes[:min(len(causes), mostCauses)] {
		l.text(out, "  Cause: ", reasons.Text(cause))
	}
	if more := len(causes) - mostCauses; more > 0 {
		fmt.Fprintf(out, "  … and %d more\n", more)
	}
	if item.GetFix() != nil {
		l.text(out, "  Next:  ", reasons.Text(item.GetFix()))
	}
	fmt.Fprintf(out, "  Run:   %s\n", item.GetCommand())
}

// personalItems has one command for all of them.
func (l Look) personalItems(out *strings.Builder, all []*v1.ChecklistItem) {
	if len(all) == 0 {
		return
	}
	fmt.Fprintf(out, "\n%s\n", l.Paint.Warn("Check these yourself, and then accept them"))
	for _, item := range all {
		l.text(out, "  "+item.GetName()+": ", strings.Join(slice.Map(item.GetCauses(), reasons.Text), "; "))
	}
	fmt.Fprintf(out, "  Run:   roster doctor --accept %s --reason TEXT\n", strings.Join(slice.Map(all, (*v1.ChecklistItem).GetName), ","))
}

// acceptedItems has one line for the items that were accepted together.
func (l Look) acceptedItems(out *strings.Builder, all []*v1.ChecklistItem) {
	var together namesByText
	for _, item := range all {
		a := item.GetAcceptance()
		together.add(fmt.Sprintf("by %s at %s: %s", word.Person(a.GetActor()), word.Time(a.GetTime()), a.GetReason()), item.GetName())
	}
	for _, text := range together.texts {
		l.text(out, l.Paint.Dim("Accepted: "), strings.Join(together.names[text], ", ")+"; "+text)
	}
}

func (l Look) itemNames(out *strings.Builder, lead string, all []*v1.ChecklistItem) {
	if len(all) > 0 {
		l.text(out, l.Paint.Dim(lead), strings.Join(slice.Map(all, (*v1.ChecklistItem).GetName), ", "))
	}
}

// openItemsLine returns the line of a status about the checklist, or "".
func openItemsLine(look Look, s *v1.Status) string {
	if s.GetOpenItems() == 0 {
		return ""
	}
	return look.Paint.Dim("Before production: ") + openItems(int(s.GetOpenItems())) + "; see `roster doctor`\n"
}
