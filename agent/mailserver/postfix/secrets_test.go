package postfix

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"roster/agent/mailserver/postfix/postconf"
)

func TestThePasswordsOfTablesAndRelaysAreSecrets(t *testing.T) {
	ldap, relays := filepath.Join(t.TempDir(), "ldap.cf"), filepath.Join(t.TempDir(), "sasl_passwd")
	for path, text := range map[string]string{ldap: "bind_dn = cn=mail\nbind_pw = one\n", relays: "[relay.example.org]:587 anna:two\n"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	found := secretsIn(postconf.Values{
		"virtual_alias_maps": "hash:/etc/aliases, proxy:ldap:" + ldap, "smtp_sasl_password_maps": "hash:" + relays + ", static:bob:three",
		"lmtp_sasl_password_maps": "inline:{ [store]:24=bob:four }", "users_bind_pw": "five", "myhostname": "mx.example.org",
	})
	slices.Sort(found)
	if want := []string{"five", "four", "one", "three", "two"}; !slices.Equal(slices.Compact(found), want) {
		t.Errorf("got %q, want %q", found, want)
	}
}
