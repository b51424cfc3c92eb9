// Package diagnosis keeps the cause of a fault apart from its fix, from an agent's error to a member's status.
// A cause often quotes a daemon or a remote server, and no part of such a quote may become Roster's advice.
//
// A fix begins at `; fix: ` in the format of [Errorf] or [Sprintf], as it does in the template of a reason.
// It never begins in an argument. The package is pure, and must not know what any text means.
package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"roster/proto/readable"
)

const beforeFix = "; fix: "

// Text is a message for people. Fix may be empty. The zero value says nothing.
type Text struct{ Cause, Fix string }

// Plain returns a text without a fix.
func Plain(cause string) Text { return Text{Cause: cause} }

// String returns the cause and the fix as one sentence.
func (t Text) String() string { return t.Cause + t.ending() }

func (t Text) ending() string {
	if t.Fix == "" {
		return ""
	}
	return beforeFix + t.Fix
}

// Sprintf is like fmt.Sprintf. The fixes of errors and texts among args come before the one in the format.
func Sprintf(format string, args ...any) Text {
	return divide(fmt.Sprintf(format, args...), format, args)
}

// divide returns the parts of a sentence that a format has made.
func divide(whole, format string, args []any) Text {
	t := Plain(whole)
	if strings.Contains(format, beforeFix) {
		// With another separator, the sentence first differs where its fix begins.
		other := fmt.Errorf(strings.Replace(format, beforeFix, "|", 1), args...).Error()
		at := 0
		for at < min(len(whole), len(other)) && whole[at] == other[at] {
			at++
		}
		t = Text{whole[:at], strings.TrimPrefix(whole[at:], beforeFix)}
	}
	var parts []Text
	for _, arg := range args {
		switch arg := arg.(type) {
		case Text:
			parts = append(parts, arg)
		case error:
			parts = append(parts, textsIn(arg)...)
		}
	}
	return t.withFixesOf(parts)
}

// withFixesOf moves the fixes of some parts of the cause to the fix.
func (t Text) withFixesOf(parts []Text) Text {
	var fixes []string
	for _, part := range parts {
		t.Cause = strings.Replace(t.Cause, part.String(), part.Cause, 1)
		fixes = append(fixes, part.Fix)
	}
	return Text{t.Cause, joined(append(fixes, t.Fix))}
}

// Join returns one text with all causes, and then all fixes. It leaves out repeats.
func Join(all ...Text) Text {
	var causes, fixes []string
	for _, t := range all {
		causes, fixes = append(causes, t.Cause), append(fixes, t.Fix)
	}
	return Text{joined(causes), joined(fixes)}
}

func joined(all []string) string {
	var kept []string
	for _, text := range all {
		if text != "" && !slices.Contains(kept, text) {
			kept = append(kept, text)
		}
	}
	return strings.Join(kept, "; ")
}

// OrFix returns the text with a fix, if it has none.
func (t Text) OrFix(fix string) Text {
	if t.Fix == "" {
		t.Fix = fix
	}
	return t
}

// Line returns a text whose sentence is one printable line of at most so many bytes. If cause and fix are
// both long, the fix gets two thirds.
func (t Text) Line(most int) Text {
	t.Cause = readable.Line(t.Cause, len(t.Cause))
	t.Fix = OneLine(t.Fix, max(most*2/3, most-len(t.Cause))-len(beforeFix))
	t.Cause = OneLine(t.Cause, most-len(t.ending()))
	return t
}
