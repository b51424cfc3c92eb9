package diagnosis

import (
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// A report has two fields for a text. One has the whole sentence, which Apply and scripts read.
// The other has its parts.

// Fields returns the values of those two fields. A sentence that cannot be misread needs no parts.
func (t Text) Fields() (string, *v1.Diagnosis) {
	if t.Fix == "" && Read(t.Cause, nil) == t {
		return t.Cause, nil
	}
	return t.String(), &v1.Diagnosis{Cause: t.Cause, Fix: t.Fix}
}

// Longest is how many bytes of a text members store.
const Longest = 512

// Stored is like Fields, for one line that members store whole.
func (t Text) Stored() (string, *v1.Diagnosis) { return t.Line(Longest).Fields() }

// Read returns the text in two such fields. It also reads a sentence without parts, as stored reports have.
func Read(whole string, parts *v1.Diagnosis) Text {
	if whole == "" {
		return Text{}
	}
	return in(reasons.QuoteAgent(whole, parts))
}

// Quoted returns the text that a reason quotes. It may be empty.
func Quoted(r *v1.Reason) Text {
	return in(slice.Find(r.GetDetails(), (*v1.Reason).GetCode, reasons.Quoted))
}

func in(r *v1.Reason) Text {
	cause, fix := reasons.CutFix(r)
	return Text{reasons.Text(cause), reasons.Text(fix)}
}

// Quote returns a text as a reason, or nil if it is empty.
func (t Text) Quote() *v1.Reason { return reasons.QuoteAgent(t.Fields()) }

// Detailed is the report of a service, or a signal.
type Detailed interface {
	GetDetail() string
	GetDiagnosis() *v1.Diagnosis
}

// Detail returns the text of a report or a signal.
func Detail(m Detailed) Text { return Read(m.GetDetail(), m.GetDiagnosis()) }

// QuoteDetail returns the text of a report or a signal as a reason, or nil if it is empty. Apply may use it.
func QuoteDetail(m Detailed) *v1.Reason { return reasons.QuoteAgent(m.GetDetail(), m.GetDiagnosis()) }

// OfNotice returns the text of a notice.
func OfNotice(n *v1.Notice) Text { return Read(n.GetText(), n.GetDiagnosis()) }

// Warning returns the text as a notice with a code.
func (t Text) Warning(code string) *v1.Notice {
	n := &v1.Notice{Code: code}
	n.Text, n.Diagnosis = t.Fields()
	return n
}

// Advice is like Warning, for a risk that makes no user fail.
func (t Text) Advice(code string) *v1.Notice {
	n := t.Warning(code)
	n.Advice = true
	return n
}

// Unknown returns the text as the notice that something could not be observed.
func (t Text) Unknown(what v1.Observed) *v1.Notice {
	n := t.Warning("")
	n.Unknown = what
	return n
}
