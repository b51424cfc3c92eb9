// Package doctor decides the checklist for production. The API, `roster doctor` and the count in status all
// come from Checklist.
//
// An item only reads facts that status and the state have. It must not add a rule, or simulate a loss. A fact
// that is unknown leaves its item open. The package is pure.
package doctor

import (
	"fmt"
	"slices"

	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

// Input is everything that the checklist is computed from.
type Input struct {
	State *fsm.State
	// Status is that of State. Its time is the present.
	Status *v1.Status
	// Setups has what the members have said about themselves, by id. An entry may be missing.
	Setups map[string]*peerv1.MemberSetup
}

const (
	open          = v1.ItemState_ITEM_STATE_OPEN
	closed        = v1.ItemState_ITEM_STATE_CLOSED
	accepted      = v1.ItemState_ITEM_STATE_ACCEPTED
	notApplicable = v1.ItemState_ITEM_STATE_NOT_APPLICABLE
)

// items has the test of each item, in the order in which an operator should close them.
var items = []struct {
	name string
	test func(Input) *v1.ChecklistItem
}{
	{"safety", safety},
	{"status", faults},
	{"members", members},
	{"timing", timing},
	{"snapshots", snapshots},
	{"nodes", nodes},
	{"postgresql", postgreSQL},
	{"survive", survive},
	{"spares", spares},
	{"senders", senders},
	{"balancer", balancer},
	{"second-balancer", secondBalancer},
	{"verifier", verifier},
	{"backup", backup},
	{"store-failover", needsPerson("store-failover")},
	{"on-call", needsPerson("on-call")},
	{"mail-backup", needsPerson("mail-backup")},
	{"trial-restore", needsPerson("trial-restore")},
}

// Checklist returns all items.
func Checklist(in Input) (all []*v1.ChecklistItem) {
	for _, kind := range items {
		item := kind.test(in)
		item.Name, item.Acceptance = kind.name, in.State.Acceptance(kind.name)
		if item.GetState() == open && isAccepted(item) {
			item.State = accepted
		}
		all = append(all, item)
	}
	return all
}

// isAccepted reports whether an operator has accepted each kind of cause that an item has now.
func isAccepted(item *v1.ChecklistItem) bool {
	isNew := func(code string) bool { return !slices.Contains(item.GetAcceptance().GetCodes(), code) }
	return !item.GetUnsafe() && !slices.ContainsFunc(codesOf(item), isNew)
}

func codesOf(item *v1.ChecklistItem) []string {
	codes := slice.Map(item.GetCauses(), (*v1.Reason).GetCode)
	slices.Sort(codes)
	return slices.Compact(codes)
}

// CountOpen returns the number of open items.
func CountOpen(all []*v1.ChecklistItem) uint32 {
	return uint32(len(slice.Filter(all, func(item *v1.ChecklistItem) bool { return item.GetState() == open })))
}

// Accept returns the acceptances of the named items, or why one of them cannot be accepted.
func Accept(all []*v1.ChecklistItem, names []string, reason string) (acceptances []*v1.Acceptance, refusal *v1.Reason) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		item := slice.Find(all, (*v1.ChecklistItem).GetName, name)
		switch {
		case item == nil:
			return nil, reasons.New(reasons.NoSuchItem, "item", quoted(name))
		case item.GetUnsafe():
			return nil, reasons.New(reasons.ItemUnsafe, "item", name)
		case len(item.GetCauses()) == 0:
			return nil, reasons.New(reasons.ItemNotOpen, "item", name)
		}
		acceptances = append(acceptances, &v1.Acceptance{Item: name, Codes: codesOf(item), Reason: reason})
	}
	return acceptances, nil
}

// quoted makes a caller's word fit for a message.
func quoted(word string) string { return fmt.Sprintf("%.40q", word) }

// step is what closes an item.
type step struct {
	fix     *v1.Reason
	command string
}

// run returns a step. name selects its text in reasons.ItemStep.
func run(name, command string) step {
	return step{reasons.New(reasons.ItemStep, "step", name), command}
}

// openIf returns an item that is open if it has a cause.
func openIf(next step, causes ...*v1.Reason) *v1.ChecklistItem {
	if len(causes) == 0 {
		return &v1.ChecklistItem{State: closed}
	}
	return &v1.ChecklistItem{State: open, Causes: causes, Fix: next.fix, Command: next.command}
}

func isClosed(note *v1.Reason) *v1.ChecklistItem { return &v1.ChecklistItem{State: closed, Note: note} }

func doesNotApply() *v1.ChecklistItem { return &v1.ChecklistItem{State: notApplicable} }

func needsPerson(name string) func(Input) *v1.ChecklistItem {
	return func(Input) *v1.ChecklistItem {
		item := openIf(step{command: "roster doctor --accept " + name + " --reason TEXT"}, reasons.New(reasons.NeedsPerson, "item", name))
		item.NeedsPerson = true
		return item
	}
}
