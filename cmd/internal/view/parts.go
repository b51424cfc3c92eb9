package view

import (
	"cmp"
	"strings"

	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// triedParts collects the parts of the default checks. Services with the same result share a line.
type triedParts struct{ namesByText }

func (t *triedParts) addService(service string, parts []*v1.Signal) {
	for _, p := range parts {
		detail := cmp.Or(reasons.CheckMessage(p.GetDetail()), "it does not run now")
		t.add(p.GetName()+" "+partResult(p.GetValue())+": "+detail, service)
	}
}

func partResult(value v1.SignalValue) string {
	switch value {
	case health.True:
		return "passes"
	case health.False:
		return "fails"
	case health.NoResult:
		return "has no result"
	}
	return "is not tried"
}

func (t *triedParts) write(out *strings.Builder, look Look, indent string) {
	if len(t.texts) == 0 {
		return
	}
	out.WriteString("\n" + indent + look.Paint.Bold("What the check tries:") + "\n")
	t.writeItems(out, look, indent)
}
