package preset

import (
	"context"
	"os/exec"
	"strings"
	"time"

	filev1 "roster/proto/roster/file/v1"
)

// otherUnits and otherPrograms map a name of Debian 12 to that of Debian 13 or Red Hat.
var (
	otherUnits    = map[string]string{"postfix@-.service": "postfix.service", "apache2.service": "httpd.service"}
	otherPrograms = map[string]string{
		"/usr/lib/postfix/sbin/master": "/usr/libexec/postfix/master",
		"/usr/sbin/apache2":            "/usr/sbin/httpd",
		"/usr/sbin/cyrmaster":          "/usr/libexec/cyrus-imapd/master",
	}
)

// adaptToHost changes the unit or program of a preset to the one that this host has.
func adaptToHost(usual, own *filev1.DaemonConfig) {
	if other, ok := otherUnits[usual.GetSystemd().GetUnit()]; ok && own.GetSystemd().GetUnit() == "" {
		// In Debian 12, postfix.service only groups the instances. In Debian 13,
		// postfix@-.service can be loaded, but not started.
		if is := properties(other, "LoadState", "Type"); is["LoadState"] == "loaded" && is["Type"] != "oneshot" {
			usual.Systemd.Unit = other
		}
	}
	if argv := usual.GetProcess().GetArgv(); len(argv) > 0 && !installed(argv[0]) && installed(otherPrograms[argv[0]]) {
		argv[0] = otherPrograms[argv[0]]
	}
}

func installed(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}

// askWithin limits a question to a program of this host.
const askWithin = 20 * time.Second

// ask runs a program that changes nothing, and returns its output. Tests replace it.
var ask = func(argv ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.WaitDelay = time.Second
	output, err := cmd.Output()
	return string(output), err
}

// properties returns properties of a systemd unit. It is empty if systemd does not answer.
func properties(unit string, names ...string) map[string]string {
	output, _ := ask("systemctl", "show", "--property="+strings.Join(names, ","), "--", unit)
	values := make(map[string]string)
	for line := range strings.Lines(output) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[key] = value
	}
	return values
}

// executables has, by preset, how the name of the daemon's executable begins.
var executables = map[string][]string{
	"postfix": {"master"}, "dovecot": {"dovecot"}, "cyrus": {"cyrmaster", "master"}, "apache": {"apache2", "httpd"}, "radicale": {"python"},
}

// Executables returns how the name of a daemon's executable may begin. It is empty without a preset.
func Executables(d *filev1.DaemonConfig) []string { return executables[d.GetPreset()] }
