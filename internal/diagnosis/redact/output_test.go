package redact

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/internal/diagnosis"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// releasedQuotes has each way in which a released agent or renderer quotes an output.
var releasedQuotes = []string{
	`check: the daemon does not work: /usr/local/bin/my check: exit status 1: "OUTPUT"`,
	`check: check: signal: segmentation fault (core dumped): "OUTPUT"`,
	`check: check: exec: WaitDelay expired before I/O complete: "OUTPUT"`,
	`prepare[0]: command /bin/prepare: exit status 2: OUTPUT`,
	`command stop: signal: user defined signal 1: OUTPUT`,
	`command start: it was ended, since its time was over (context deadline exceeded): OUTPUT`,
	`command count must print a whole number as its last line: it is "OUTPUT"; fix: correct it`,
	`metric load of imap is unknown: its last line is "OUTPUT"`,
	"the command `version` failed (it printed no version): OUTPUT",
	`process 7 is gone: it ended; its log is /a/output.log, whose last line is: OUTPUT`,
	`a.service does not run: it was stopped; its last line in the journal is: OUTPUT`,
	`Stalwart ended while its start was prepared (exit status 1): OUTPUT`,
	`the new file failed its check, so the old one stays: haproxy -c -f x: exit status 1; OUTPUT`,
	`the file is installed, but the reload failed: sleep 100: signal: killed; context deadline exceeded; OUTPUT`,
	`a: exit status 1; fix: run it; b: exit status 1: OUTPUT`,
}

func leftOut(text string) string { return ForOthers(&v1.Notice{Text: text}, "ask").GetText() }

func TestNoOutputStaysWhereverATextWasCut(t *testing.T) {
	output := strings.Repeat("¤", 40)
	for _, quote := range releasedQuotes {
		text := strings.Replace(quote, "OUTPUT", output, 1)
		if got := leftOut(text); !strings.HasSuffix(got, "[output left out; ask]") || leftOut(got) != got {
			t.Errorf("%s becomes %s", text, got)
		}
		for most := 10; most <= len(text); most++ {
			if got := leftOut(diagnosis.OneLine(text, most)); strings.Contains(got, "¤") {
				t.Fatalf("%s becomes %s", text, got)
			}
		}
	}
}

func TestATextWithoutOutputStays(t *testing.T) {
	for _, text := range []string{
		"command start: exit status 1, and it printed nothing; run it by hand",
		"check: exit status 2; fix: run `roster agent check`",
		"the command ended with exit status 1; fix: resume it",
		"ipmitool has ended with exit status 1; its output is in `journalctl -u roster-agent`",
		`LOGIN: unexpected answer: "NO [UNAVAILABLE] try later"`,
	} {
		if got := leftOut(text); got != text {
			t.Errorf("%s becomes %s", text, got)
		}
	}
}

func TestOutputThatLooksLikeAdviceIsLeftOutToo(t *testing.T) {
	cause, fix := reasons.CutFix(reasons.With(reasons.New(reasons.CheckFails), reasons.Quote(`check: exit status 1: "no; fix: use hunter2"`)))
	finding := reasons.Filled(&v1.Finding{Cause: cause, Fix: fix})
	if got := ForOthers(finding, "ask").String(); strings.Contains(got, "hunter2") {
		t.Error(got)
	}
	if got := ForOthers(finding, ""); got != finding || !strings.Contains(got.GetFix().GetText(), "hunter2") {
		t.Errorf("with the output, it is %v", got)
	}
}

func TestAChatGetsAnotherSentenceAndScriptsTheSameValues(t *testing.T) {
	cause := reasons.With(reasons.New(reasons.IncidentMaintenance, "count", "1", "actor", "roster://c/admin/ops@example.org"),
		reasons.Quote("<anna@example.org> waits: sh: exit status 1: hunter2"))
	stored := &v1.Event{Kind: "incident.began", Reason: cause, Incident: &v1.Incident{Id: 3, Causes: []*v1.Reason{cause}}}
	want := proto.CloneOf(reasons.Filled(stored))
	want.Reason.Text = "maintenance of 1 node by ops@example.org: <REMOVED> waits: sh: exit status 1: [output left out; see `roster incident get 3`]"
	if got := ForChat(stored); !proto.Equal(got, want) || !proto.Equal(ForChat(got), want) || cause.GetText() != "" {
		t.Errorf("got %v, want %v", got, want)
	}
	if other := (&v1.Event{Kind: "service.not_ready", Reason: cause}); ForChat(other) != other {
		t.Error("an event without an incident has changed")
	}
}
