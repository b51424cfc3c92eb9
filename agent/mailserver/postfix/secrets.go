package postfix

import (
	"context"
	"regexp"
	"strings"

	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/secrets"
)

var (
	// databaseTable matches a table whose file has the login for a database.
	databaseTable = regexp.MustCompile(`\b(?:ldap|mysql|pgsql|mongodb):(/[^\s,}]+)`)
	fileTable     = regexp.MustCompile(`\b\w+:(/[^\s,}]+)`)
	// relayLogin matches user:password in a line of a table, or in a table that main.cf itself has.
	relayLogin = regexp.MustCompile(`(?m)(?:^[^#\s]\S*[ \t]+|static:\{?\s*|=\s*)[^\s:]+:([^\s}]+)`)
)

// Secrets implements mailserver.SecretHolder.
func (s *Server) Secrets(ctx context.Context) []string {
	settings, err := s.conf().Written(ctx)
	if err != nil {
		return nil
	}
	return secretsIn(settings)
}

func secretsIn(settings postconf.Values) (all []string) {
	for name, value := range settings {
		all = append(all, secrets.InVariable(name, value)...)
		for _, table := range databaseTable.FindAllStringSubmatch(value, -1) {
			all = append(all, secrets.InSettings(secrets.Read(table[1]))...)
		}
		if strings.HasSuffix(name, "_sasl_password_maps") {
			all = append(all, relayPasswords(value)...)
		}
	}
	return all
}

func relayPasswords(tables string) (all []string) {
	text := " " + fileTable.ReplaceAllString(tables, "")
	for _, table := range fileTable.FindAllStringSubmatch(databaseTable.ReplaceAllString(tables, ""), -1) {
		text += "\n" + secrets.Read(table[1])
	}
	for _, login := range relayLogin.FindAllStringSubmatch(text, -1) {
		all = append(all, login[1], strings.TrimSuffix(login[1], ","))
	}
	return all
}
