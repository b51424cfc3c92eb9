package secrets

import (
	"slices"
	"testing"
)

func TestSecretsAreFound(t *testing.T) {
	const secret = "s3cr3t/x+"
	for place, found := range map[string][]string{
		"an LDAP table":     InSettings("server_host = db\nbind_pw = s3cr3t/x+\n"),
		"a connect string":  InSettings("connect = host=db password=s3cr3t/x+ dbname=mail"),
		"Cyrus's config":    InSettings("sasl_sql_passwd: s3cr3t/x+"),
		"TOML":              InSettings(`store.db.password = "s3cr3t/x+" # new`),
		"JSON":              InSettings(`{"authSecret":{"@type":"Value","secret":"s3cr3t/x+"},"port":1}`),
		"a URL":             InSettings(`urls = ["redis://:s3cr3t%2Fx+@db"]`),
		"a private key":     InSettings("-----BEGIN PRIVATE KEY-----\nabc\ns3cr3t/x+\n-----END PRIVATE KEY-----"),
		"a variable":        InVariable("MYSQL_PWD", secret),
		"any own variable":  InOwnVariable("BIND", secret),
		"an option":         InCommand([]string{"fence", "--api-token", secret}),
		"an option's value": InCommand([]string{"fence", "--password=" + secret}),
		"a known tool":      InCommand([]string{"sh", "-c", "mysql -p" + secret + " -e 'select 1'"}),
	} {
		if !slices.Contains(found, secret) {
			t.Errorf("in %s, it finds %q", place, found)
		}
	}
}

func TestOtherSettingsAreNoSecrets(t *testing.T) {
	found := InSettings(`#dnpass = example
ssl_key = </etc/ssl/key.pem
password_query = SELECT password FROM users WHERE password = '%w'
default_pass_scheme = SHA512-CRYPT
pass = yes
secret = "%{env:SECRET}%"
private_key = /etc/ssl/key.pem`)
	found = append(found, InVariable("PWD", "/root")...)
	found = append(found, InCommand([]string{"sh", "-c", "check --password=$PASSWORD", "--password-file", "/etc/password"})...)
	for _, value := range []string{"db.example.org:5432", "en_US.UTF-8", "Europe/Berlin", "/var/lib/mail", "production", "12345678", "https://example.org/a", "admin@example.org"} {
		found = append(found, InOwnVariable("SETTING", value)...)
	}
	if len(found) > 0 {
		t.Errorf("it finds %q", found)
	}
}
