package redact

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"roster/internal/diagnosis"
)

func without(text string, secrets ...string) string {
	var known []Value
	for _, secret := range secrets {
		known = append(known, NewValue(secret, []string{"mail-10", "smtp-inbound"}))
	}
	return Values(text, known)
}

func TestAValueLeavesInEachSpelling(t *testing.T) {
	const secret = "Zq<7\" ü/+\\\tW'x9"
	inJSON, _ := json.Marshal(secret)
	for _, spelling := range []string{
		secret, strings.ReplaceAll(secret, "\t", " "), url.QueryEscape(secret), url.PathEscape(secret), hex.EncodeToString([]byte(secret)),
		inside(fmt.Sprintf("%q", secret)), inside(string(inJSON)), inside(fmt.Sprintf("%q", inside(string(inJSON)))),
		base64.StdEncoding.EncodeToString([]byte(secret)),
	} {
		if got := without("a-p"+spelling+"b", secret); got != "a-pREMOVEDb" {
			t.Errorf("%s becomes %s", spelling, got)
		}
	}
	for _, before := range []string{"\x00a\x00", "\x00ab\x00", "abcd:"} {
		login := base64.StdEncoding.EncodeToString([]byte(before + secret))
		kept, rest, _ := strings.Cut(without(login, secret), Removed)
		if len(kept) > len(before)*4/3+1 || len(strings.TrimRight(rest, "=")) > 1 {
			t.Errorf("%s becomes %s and %s", login, kept, rest)
		}
	}
}

func TestNoPieceOfAValueStaysBesideACut(t *testing.T) {
	const secret = "QWERTY ZXCVBNKJHGF1234567890"
	text := "the first words " + secret + " and the last words"
	for first := 10; first <= len(text); first++ {
		for second := 10; second <= first; second++ {
			got := without(diagnosis.OneLine(diagnosis.OneLine(text, first), second), secret)
			for i := range len(secret) - shortest {
				if strings.Contains(got, secret[i:i+shortest+1]) {
					t.Fatalf("with %d and %d bytes, it is %s", first, second, got)
				}
			}
		}
	}
	if got := without(string(Secrets([]byte("password="+secret+" fails"))), secret); strings.Contains(got, "ZXC") {
		t.Errorf("after a form, it is %s", got)
	}
}

func TestValuesThatOverlapBothLeave(t *testing.T) {
	if got := without("with abc123xyz789.", "abc123x", "123xyz789"); got != "with REMOVED." {
		t.Error(got)
	}
}

func TestAnOrdinaryValueLeavesOnlyAQuote(t *testing.T) {
	const own = "the mail store of smtp-inbound on mail-10 refuses the password: sh: exit status 1: "
	for _, c := range []struct{ secret, output, want string }{
		{"mail", `mailbox -pmail \nmail email`, `mailbox -pREMOVED \nREMOVED email`},
		{"password", "-wpassword", "-wREMOVED"},
		{"mail-1", "with mail-1", "with REMOVED"},
		{"smtp-inbound", "with smtp-inbound", "with REMOVED"},
		{"1", "line 1", "line 1"},
		{"", "nothing", "nothing"},
	} {
		if got := without(own+c.output, c.secret); got != own+c.want {
			t.Errorf("without %q, it is %s", c.secret, got)
		}
	}
	if got := without(`the secret is refused: "BAD secret"`, "secret"); got != `the secret is refused: "BAD REMOVED"` {
		t.Error(got)
	}
}
