package quotapolicy

import (
	"net/textproto"
	"strings"
	"testing"
	"time"
)

func TestOnlyAFullMailboxIsRefused(t *testing.T) {
	for reply, want := range map[textproto.Error]string{
		{Code: 552, Msg: "5.2.2 full"}:                      "552",
		{Code: 452, Msg: "4.2.2 full"}:                      "452",
		{Code: 550, Msg: "5.1.1 unknown"}:                   undecided,
		{Code: 451, Msg: "4.4.0 the node\ndoes not answer"}: "WARN",
	} {
		if got := actionFor(&reply); !strings.HasPrefix(got, want) || strings.Contains(got, "\n") {
			t.Errorf("%v: %q, want %s", reply, got, want)
		}
	}
}

func TestEachRequestGetsOneAnswerWithoutDovecot(t *testing.T) {
	const requests = "protocol_state=RCPT\nrecipient=ann\n\n" + "protocol_state=RCPT\n\n" +
		"protocol_state=DATA\nrecipient=ann\n\n" + "protocol_state=RCPT\nrecipient=a\rb\n\n"
	var out strings.Builder
	err := Serve(t.Context(), strings.NewReader(requests), &out, LMTP{t.TempDir() + "/lmtp", time.Minute})
	first, rest, _ := strings.Cut(out.String(), "\n\n")
	if err != nil || !strings.HasPrefix(first, "action=WARN ") || rest != strings.Repeat("action=DUNNO\n\n", 3) {
		t.Errorf("%v: %q", err, out.String())
	}
}
