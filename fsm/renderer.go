package fsm

import (
	"cmp"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Renderers returns the last report of each renderer, sorted by name.
func (s *State) Renderers() []*v1.Renderer { return tableRenderers.all(s.db.Txn(false)) }

// reportRenderer stores a renderer's report. Another user cannot report under the same name, since
// that would hide a failure.
func (d *draft) reportRenderer(c *storev1.ReportRenderer) *storev1.Result {
	if err := cmp.Or(checkIdentifier("name", c.GetName()), checkText("failure", c.GetFailure(), MaxText)); err != nil {
		return invalid(err)
	}
	switch before, count := d.renderers.get(c.GetName()), len(d.renderers.list()); {
	case before == nil && count >= d.limits.renderers:
		return refused(codeResourceExhausted, reasons.Full, "count", reasons.Number(count), "kind", "renderers")
	case before != nil && before.GetActor() != d.env.GetCaller():
		return refused(codeAlreadyExists, reasons.RendererExists, "name", c.GetName(), "identity", before.GetActor())
	}
	d.renderers.put(&v1.Renderer{Name: c.GetName(), Failure: c.GetFailure(), Actor: d.env.GetCaller(), ReportTime: d.env.GetTime()})
	return &storev1.Result{Changed: true}
}

func (d *draft) forgetRenderer(c *storev1.ForgetRenderer) *storev1.Result {
	if d.renderers.get(c.GetName()) == nil {
		return refused(codeNotFound, reasons.NoRenderer, "name", clip(c.GetName()))
	}
	d.renderers.drop(c.GetName())
	d.emit(&v1.Event{Kind: EventRendererForgotten, Message: reasons.OfEvent(EventRendererForgotten, "name", c.GetName())})
	return &storev1.Result{Changed: true}
}
