package smtpreply

import "testing"

func TestWhichRefusalsOfAMessageAreOnlyForTheCaller(t *testing.T) {
	for line, want := range map[string]bool{
		"450 4.2.0 <p@x.test>: Recipient address rejected: Greylisted":      true,
		"451 4.7.1 Try again later":                                         true,
		"452 4.4.5 Rate limit exceeded, try again later.":                   true,
		"450 4.7.25 Client host rejected: cannot find your hostname":        true,
		"554 5.7.1 Service unavailable; Client host blocked using rbl.test": true,
		"550 5.7.23 SPF validation failed":                                  true,
		"451 4.7.1 Service unavailable - try again later":                   false,
		"451 4.3.0 <p@x.test>: Temporary lookup failure":                    false,
		"454 4.7.1 <p@x.test>: Relay access denied":                         false,
		"550 5.1.1 <p@x.test>: Recipient address rejected: User unknown":    false,
		"554 5.7.1 <p@x.test>: Recipient address rejected: Access denied":   false,
		"550 5.7.1 message content rejected":                                false,
		"552 5.2.2 Mailbox is full":                                         false,
	} {
		if got := OnlyForCaller(Recipient, line); got != want {
			t.Errorf("%s: got %t", line, got)
		}
	}
}
