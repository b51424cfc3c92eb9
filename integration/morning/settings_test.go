package morning

import (
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

// stoppedServers are a Dovecot and a Postfix whose metric prints the passwords of both.
const stoppedServers = `node: mail-1
dir: DIR/data
members: [127.0.0.1:7401]
daemons:
  - preset: dovecot
    storage: local
    driver: process
    process: {argv: [/usr/sbin/dovecot, -F, -c, DIR/dovecot.conf]}
    services: [{name: lmtp, metrics: [{name: a, command: [cat, DIR/output]}]}]
  - preset: postfix
    driver: process
    process: {argv: [/usr/sbin/postfix, -c, DIR, start-fg], env: {MAIL_CONFIG: DIR}}
    services: [{name: smtp-outbound}]
`

func TestPasswordsInTheSettingsOfMailServersAreKnown(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	h := host{t: t, dir: t.TempDir()}
	for name, text := range map[string]string{
		"agent.yaml":   stoppedServers,
		"dovecot.conf": "ssl = no\ndoveadm_password = hidden1\npassdb {\n  driver = sql\n  args = DIR/sql.ext\n}",
		"sql.ext":      "connect = host=db password=hidden2",
		"main.cf":      "virtual_alias_maps = ldap:DIR/ldap.cf\nsmtp_sasl_password_maps = static:anna:hidden3",
		"master.cf":    "",
		"ldap.cf":      "bind_pw = hidden4",
		"output":       "(hidden1) -phidden2 a LOGIN anna hidden3 bind_pw = hidden4",
	} {
		h.write(name, strings.ReplaceAll(text, "DIR", h.dir))
	}
	r := cluster.Run(t, "agent", "check", "--config", filepath.Join(h.dir, "agent.yaml"), "-o", "json")
	lacks(t, "agent check", r.Stdout, "hidden")
	has(t, "agent check", r.Stdout+r.Stderr, "(REMOVED) -pREMOVED a LOGIN anna REMOVED bind_pw = REMOVED")
}
