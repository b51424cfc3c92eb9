package dovecot

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"roster/agent/mailserver/dovecot/doveconf"
)

func TestThePasswordsOfDoveadmAndDatabasesAreSecrets(t *testing.T) {
	password, sql := filepath.Join(t.TempDir(), "password"), filepath.Join(t.TempDir(), "sql.conf.ext")
	for path, text := range map[string]string{password: "one\n", sql: "driver = pgsql\nconnect = host=db password=two\n"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	found := secretsIn(doveconf.Parse(fmt.Sprintf(`doveadm_password = <%s
mail_location = maildir:~/Maildir
passdb {
  args = %s
  driver = sql
}
userdb ldap {
  ldap_auth_dn_password = three
}
`, password, sql)))
	slices.Sort(found)
	if want := []string{"one", "three", "two"}; !slices.Equal(found, want) {
		t.Errorf("got %q, want %q", found, want)
	}
}
