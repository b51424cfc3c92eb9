package strictyaml

import (
	"math"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/proto/duration"
)

// mostMeant is how many values one fix suggests.
const mostMeant = 2

// guess is a refused value of a field.
type guess struct {
	fault *Error
	at    *Place
	in    protoreflect.Message
	field protoreflect.FieldDescriptor
	// meant has the values that the fix suggests. It is empty if the fix only shows the form.
	meant []protoreflect.Value
	// entry is true for an entry of a list or a mapping. The message already has its suggested value.
	entry bool
}

// suggest notes a value that the fix of the present field suggests.
func (r *reader) suggest(v protoreflect.Value) { r.meant = append(r.meant, v) }

// keep remembers the guess for the last fault.
func (r *reader) keep(g guess) {
	if len(r.faults) <= maxFaults {
		g.fault = r.faults[len(r.faults)-1]
		r.guesses = append(r.guesses, g)
	}
}

// Refine corrects the fixes that suggest a value which the caller's rules refuse. It puts these
// values into the message, so call it only if Err is not nil. rules checks that message.
func (f *File) Refine(rules func() Findings) {
	if len(f.guesses) == 0 {
		return
	}
	refusals := make([][]*Finding, len(f.guesses))
	for round := range mostMeant {
		for _, g := range f.guesses {
			g.set(round)
		}
		found := rules()
		for i, g := range f.guesses {
			var refusal *Finding
			if at := slices.IndexFunc(found, func(one Finding) bool { return !one.OnKey && f.Root.Find(one.Path).Value == g.at.Value }); at >= 0 {
				refusal = &found[at]
			}
			refusals[i] = append(refusals[i], refusal)
		}
	}
	for i, g := range f.guesses {
		g.fault.Fix = g.fix(refusals[i])
	}
}

// set puts a suggested value into the message. Without one, it takes a value that is too large, so
// that the rules answer with their range.
func (g guess) set(round int) {
	switch {
	case g.entry:
	case len(g.meant) > 0:
		g.in.Set(g.field, g.meant[round%len(g.meant)])
	case g.fault.Rule == RuleDuration:
		g.in.Set(g.field, protoreflect.ValueOfMessage(durationpb.New(duration.Max).ProtoReflect()))
	case g.fault.Rule == RulePercent:
		g.in.Set(g.field, percentOf(g.in.NewField(g.field).Message(), math.MaxInt32))
	case g.fault.Rule == RuleNumber && g.field.Kind() != protoreflect.DoubleKind:
		g.in.Set(g.field, wholeOf(g.field.Kind(), math.MaxInt32))
	}
}

// fix returns the fix after the rules have seen the value of each round.
func (g guess) fix(refusals []*Finding) string {
	accepted := slices.Index(refusals, nil)
	switch {
	case accepted < 0 && g.field.IsList() && !g.entry:
		return "write a list in brackets; " + refusals[0].Message
	case accepted < 0 && (len(g.meant) > 0 || slices.Contains([]string{RuleDuration, RulePercent, RuleNumber}, g.fault.Rule)):
		return refusals[0].Fix
	case len(g.meant) > 1 && refusals[1-accepted] != nil:
		return "write " + FormatField(g.field, g.meant[accepted])
	}
	return g.fault.Fix
}
