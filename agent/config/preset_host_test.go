package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/agent/mailserver"
	"roster/agent/mailserver/dovecot"
	"roster/agent/mailserver/known"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// answer replaces the host's programs. Each command that contains a key prints its value.
func answer(t *testing.T, answers map[string]string) {
	dir, script := t.TempDir(), "#!/bin/sh\n"
	for part, text := range answers {
		script += fmt.Sprintf(`case "${0##*/} $*" in *'%s'*) echo '%s';; esac;`, part, text)
	}
	for _, program := range []string{"systemctl", "postmulti", "postconf", "doveconf"} {
		if err := os.WriteFile(filepath.Join(dir, program), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir)
}

func TestTheConfigFileOfDovecotIsReadFromItsUnit(t *testing.T) {
	for options, want := range map[string]string{"-F": "doveadm", "-F -c /srv/d.conf": "doveadm -c /srv/d.conf", "-c $FILE": "doveadm"} {
		answer(t, map[string]string{"ExecStart": "ExecStart={ path=/usr/sbin/dovecot ; argv[]=/usr/sbin/dovecot " + options + " ; pid=0 }"})
		d := &filev1.DaemonConfig{Systemd: &filev1.SystemdConfig{Unit: "dovecot.service"}}
		if got := strings.Join(dovecot.New(mailserver.Daemon{Config: d}).Tool("doveadm"), " "); got != want {
			t.Errorf("%s: %s", options, got)
		}
	}
}

func TestUnitsAndInstancesAreReadFromTheHost(t *testing.T) {
	for _, c := range []struct{ preset, written, question, answer, unit, folder string }{
		{"postfix", "", "Type -- postfix.service", "LoadState=loaded\nType=oneshot", "postfix@-.service", ""},
		{"postfix", "", "Type -- postfix.service", "LoadState=loaded\nType=forking", "postfix.service", ""},
		{"postfix", "postfix@out.service", "Environment", "Environment=MAIL_CONFIG=/etc/postfix-out", "postfix@out.service", "/etc/postfix-out"},
		{"postfix", "postfix@postfix-b.service", "postmulti", "postfix-b - y /srv/b", "postfix@postfix-b.service", "/srv/b"},
		{"apache", "", "httpd.service", "LoadState=loaded\nType=notify", "httpd.service", ""},
		{"apache", "", "httpd.service", "LoadState=not-found", "apache2.service", ""},
	} {
		answer(t, map[string]string{c.question: c.answer})
		d := &filev1.DaemonConfig{Preset: c.preset, Systemd: &filev1.SystemdConfig{Unit: c.written}}
		applyPreset(d, true, &strictyaml.Schema{})
		second := c.folder != ""
		if d.GetSystemd().GetUnit() != c.unit || d.GetKeepRunning() != (c.preset == "postfix" && !second) ||
			slices.Contains(d.GetSystemd().GetQueue(), "MAIL_CONFIG="+c.folder) != second {
			t.Errorf("%+v: %v", c, d)
		}
	}
}

func TestPostfixNeedsTheDaemonsThatItsSettingsUse(t *testing.T) {
	all := []*filev1.DaemonConfig{{Preset: "postfix"}, {Preset: "dovecot"}, {Preset: "cyrus"}}
	for settings, want := range map[string]string{
		"myhostname = a":            "",
		"smtpd_sasl_type = dovecot": "dovecot",
		"smtpd_sasl_type = dovecot\nsmtpd_sasl_path = inet:203.0.113.9:1": "",
		"virtual_transport = lmtp:unix:private/dovecot-lmtp":              "dovecot",
		"mailbox_transport = lmtp:unix:/run/cyrus/socket/lmtp":            "cyrus",
		"virtual_transport = lmtp:inet:127.0.0.1:24":                      "dovecot cyrus",
		"virtual_transport = lmtp:inet:203.0.113.9:24":                    "",
	} {
		answer(t, map[string]string{"-nx": settings})
		var got []string
		for _, d := range known.Needs(all[0], all) {
			got = append(got, d.GetPreset())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q needs %v", settings, got)
		}
	}
}
