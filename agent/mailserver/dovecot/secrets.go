package dovecot

import (
	"context"
	"strings"

	"roster/agent/mailserver/dovecot/doveconf"
	"roster/agent/secrets"
)

// Secrets implements mailserver.SecretHolder.
func (s *Server) Secrets(ctx context.Context) []string {
	settings, err := s.conf().Written(ctx)
	if err != nil {
		return nil
	}
	return secretsIn(settings)
}

func secretsIn(section *doveconf.Section) (all []string) {
	for key, value := range section.Values {
		if path, inFile := strings.CutPrefix(value, "<"); inFile && !strings.HasPrefix(key, "ssl_") {
			value = strings.TrimSpace(secrets.Read(path))
		}
		all = append(all, secrets.InVariable(key, value)...)
	}
	// In Dovecot 2.3, these databases have their login in another file.
	if driver := section.Get("driver"); driver == "sql" || driver == "ldap" {
		all = append(all, secrets.InSettings(secrets.Read(section.Get("args")))...)
	}
	for _, inner := range section.Sections {
		all = append(all, secretsIn(inner)...)
	}
	return all
}
