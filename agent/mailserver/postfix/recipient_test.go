package postfix

import (
	"testing"

	"roster/agent/mailserver/postfix/postconf"
)

func TestTheRecipientIsInADomainWithUsers(t *testing.T) {
	for want, settings := range map[string]postconf.Values{
		"users.example":  {"virtual_mailbox_domains": "users.example, b.example", "mydestination": "mx.example"},
		"origin.example": {"relay_domains": "ldap:/domains.cf", "myorigin": "origin.example", "mydestination": "mx.example"},
		"mx.example":     {"relay_domains": "ldap:/domains.cf !no.example /file", "mydestination": "localhost mx.example"},
		"own.example":    {},
	} {
		settings["mydomain"] = "own.example"
		if got := localDomain(settings, func(domain, _ string) bool { return domain == "origin.example" }); got != want {
			t.Errorf("%v: %s", settings, got)
		}
	}
}

func TestNoRecipientMakesPostfixCallAnotherServer(t *testing.T) {
	const verifies = "permit_mynetworks, reject_unverified_recipient"
	if !verifiesRecipients(postconf.Values{"smtpd_relay_restrictions": verifies}) ||
		!verifiesRecipients(postconf.Values{"smtpd_restriction_classes": "strict", "strict": verifies}) ||
		verifiesRecipients(postconf.Values{"smtpd_relay_restrictions": "reject_unauth_destination"}) {
		t.Error("a restriction is misread")
	}
}
