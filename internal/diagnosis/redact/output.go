package redact

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// beforeOutput matches the words after which a text quotes a command or a log. Agents and renderers of all
// releases write one of them, and old events keep them. So never remove one.
var beforeOutput = regexp.MustCompile(strings.Join([]string{
	`(?:: |\()(?:exit status \d+|signal: [\w /]+(?:\(core dumped\))?)\)?: `,
	`its time was over \(.*?\): `,
	`before I/O complete: `,
	`last line(?: in the journal)?(?:: it)? is:? `,
	"the command `version` failed ",
	`(?:so the old one stays|but the reload failed): `,
	` … `, // the middle of a long text is missing, and may have had such words
}, "|"))

const beforeFix = "; fix: "

// outputStart returns where the output in a text may begin, or the length of the text.
func outputStart(text string) int {
	if mark := beforeOutput.FindStringIndex(text); mark != nil {
		return mark[1]
	}
	return len(text)
}

// ForOthers returns a message without mail addresses in its sentences. Unless note is empty, it also replaces
// the output of commands. Nothing marks the end of an output, so the whole rest of its text goes.
func ForOthers[M proto.Message](m M, note string) M {
	names, fixes := NamesWithAddresses(m), fixesInOutput(m)
	return Strings(m, func(field, text string) string {
		if note != "" {
			text = withoutOutput(field, text, fixes, note)
		}
		if IsSentence(field, text) {
			text = Addresses(text, names...)
		}
		return text
	})
}

func withoutOutput(field, text string, fixes []string, note string) string {
	end := outputStart(text)
	if field == "text" || field == "fix" {
		for _, fix := range fixes {
			if at := strings.Index(text[:end], fix); at >= 0 {
				end = at
			}
		}
	}
	if end == len(text) {
		return text
	}
	return text[:end] + "[output left out; " + note + "]"
}

// fixesInOutput returns the parts of outputs that look like advice. Members cannot tell them from the advice
// in a report without parts, and repeat them in other texts, without the words before the output.
func fixesInOutput(m proto.Message) (fixes []string) {
	Each(m, func(_, text string) {
		for _, fix := range strings.Split(text[outputStart(text):], beforeFix)[1:] {
			if fix != "" && !slices.Contains(fixes, fix) {
				fixes = append(fixes, fix)
			}
		}
	})
	return fixes
}

// ForChat returns an event whose sentence in `reason` has no output and no mail address, if the event is
// about an incident. Scripts post that sentence. All codes and arguments stay, and so does the incident.
func ForChat(e *v1.Event) *v1.Event {
	if e.GetIncident() == nil || e.GetReason() == nil {
		return e
	}
	why := reasons.Filled(e.GetReason())
	text := ForOthers(why, fmt.Sprintf("see `roster incident get %d`", e.GetIncident().GetId())).GetText()
	if text == why.GetText() {
		return e
	}
	e = proto.CloneOf(reasons.Filled(e))
	e.Reason.Text = text
	return e
}
