package doctor

import (
	"roster/internal/explain"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// safety is open while mail may be damaged, or is open to abuse.
func safety(in Input) *v1.ChecklistItem {
	item := ofFindings(slice.Filter(in.Status.GetFindings(), explain.Unsafe))
	item.Unsafe = true
	return item
}

// faults is open while status has another finding that an operator should act on.
func faults(in Input) *v1.ChecklistItem {
	return ofFindings(slice.Filter(in.Status.GetFindings(), func(f *v1.Finding) bool {
		return f.GetSeverity() >= v1.Severity_SEVERITY_WARNING && !f.GetPlanned() && !explain.Unsafe(f)
	}))
}

// ofFindings takes the next step from the worst finding.
func ofFindings(all []*v1.Finding) *v1.ChecklistItem {
	if len(all) == 0 {
		return isClosed(nil)
	}
	return openIf(step{all[0].GetFix(), "roster status --all"}, slice.Map(all, (*v1.Finding).GetCause)...)
}
