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
