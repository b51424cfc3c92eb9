package redact

import "testing"

func TestAddressesOfUsersLeave(t *testing.T) {
	for text, want := range map[string]string{
		`from = "anna@example.org", to = ["o'neil+x@a.example.net"]`: `from = "REMOVED", to = ["REMOVED"]`,
		"550 <SRS0=a=b=example.org=anna@example.net>: unknown.":      "550 <REMOVED>: unknown.",
		`<"anna m"@example.org> and jörg@müller.example.`:            "<REMOVED> and REMOVED.",
		"for anna@[192.0.2.1], anna@localhost":                       "for REMOVED, REMOVED",
		"GET /dav/anna%40example.org/ /var/mail/anna@example.org/a":  "GET /dav/REMOVED/ /var/mail/REMOVED/a",
		"not robe@example.org":                                       "not REMOVED",
	} {
		if got := Addresses(text, "probe@example.org"); got != want {
			t.Errorf("%s becomes %s, want %s", text, got, want)
		}
	}
	own := "postfix@-.service dovecot@a.service pOstMaster@example.org roster-check@a.invalid probe@example.org sql://mail:REMOVED@db @all"
	if got := Addresses(own, "probe@example.org"); got != own {
		t.Errorf("%s becomes %s", own, got)
	}
}
