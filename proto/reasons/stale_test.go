package reasons

import (
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// harms is independent of the list in stale.go, so it notices a new text that this list lacks.
var harms = regexp.MustCompile(`power [^;]*off|--force|--allow-stop|data folder away|roster \w+ (fenced|remove|replace|forget|revoke|recover)`)

// onlyInErrors has the codes that refuse a write. No answer has them.
var onlyInErrors = map[string]bool{HostNotOff: true, NodeInUse: true}

func TestNoReasonInAStaleAnswerGivesDestructiveAdvice(t *testing.T) {
	for code := range templates() {
		_, least, most := examples(t, code)
		for _, r := range []*v1.Reason{least, most} {
			text := FilledForStale(r).GetText()
			_, advice, _ := strings.Cut(text, beforeFix)
			isAdvice := isAdvice(r) || strings.Contains(text, "`")
			if !onlyInErrors[code] && (harms.MatchString(advice) || isAdvice && harms.MatchString(text)) {
				t.Errorf("%s: %s", code, text)
			}
		}
	}
}

func TestAStaleAnswerKeepsCausesAndHarmlessAdvice(t *testing.T) {
	start, remove := New(FixStartAgents, "nodes", "mail-3"), New(FixRemoveNode, "node", "mail-3")
	open := New(UsersStillOpen, "node", "mail-3", "stuck", "true")
	cause, fence := CutFix(open)
	freeze := With(New(Frozen, "scope", "all", "until", "2100-01-01T00:00:00Z"), Quote("before roster node remove"))
	given := &v1.Status{
		Sentences: []*v1.Reason{With(New(NodeDown, "nodes", "mail-3"), start, remove), open, freeze},
		Findings:  []*v1.Finding{{Cause: cause, Fix: fence}, {Cause: cause, Fix: remove}, {Cause: cause, Fix: start}},
		Freezes:   []*v1.Freeze{{Reason: Quote("until roster node remove --force is done")}},
	}
	before := proto.CloneOf(given)
	want := Filled(&v1.Status{
		Sentences: []*v1.Reason{With(New(NodeDown, "nodes", "mail-3"), start), cause, freeze},
		Findings:  []*v1.Finding{{Cause: cause, Fix: New(FixAskAgain)}, {Cause: cause, Fix: New(FixAskAgain)}, {Cause: cause, Fix: start}},
		Freezes:   []*v1.Freeze{{Reason: Quote("until roster node remove --force is done")}},
	})
	if got := FilledForStale(given); !proto.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	if !proto.Equal(given, before) {
		t.Error("the message has changed")
	}
}
