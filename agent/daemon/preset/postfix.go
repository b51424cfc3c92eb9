package preset

import (
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"roster/agent/daemon/sockets"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// mainInstance is the config folder of the Postfix that takes the mail of sendmail.
const mainInstance = "/etc/postfix"

// completePostfix adds the settings that depend on which instance of Postfix d is. own has
// only what the operator wrote.
func completePostfix(d, own *filev1.DaemonConfig) {
	folder := postfixFolder(d)
	if in := []string{"env", "MAIL_CONFIG=" + folder}; folder != mainInstance {
		if own.GetCheck() == nil {
			d.Check.Command = slices.Concat(in, d.GetCheck().GetCommand())
		}
		if s := d.GetSystemd(); len(s.GetQueue()) > 0 && len(own.GetSystemd().GetQueue()) == 0 {
			s.Queue = slices.Concat(in, s.GetQueue())
		}
		if p := d.GetProcess(); len(p.GetQueue()) > 0 && len(own.GetProcess().GetQueue()) == 0 {
			p.Queue = slices.Concat(in, p.GetQueue())
		}
	}
	if len(own.GetFlushQueue()) == 0 {
		d.FlushQueue = []string{"postqueue", "-c", folder, "-f"}
	}
	if len(own.GetListQueue()) == 0 {
		d.ListQueue = []string{"postqueue", "-c", folder, "-j"}
	}
	if len(own.GetConfigFiles()) == 0 {
		d.ConfigFiles = []string{filepath.Join(folder, "main.cf"), filepath.Join(folder, "master.cf")}
	}
	closesPorts := d.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_GATE || len(d.GetProcess().GetApply())+len(d.GetSystemd().GetApply()) > 0
	if d.KeepRunning == nil && closesPorts && folder == mainInstance {
		d.KeepRunning = new(true)
	}
}

// PostfixFolder returns the config folder of a daemon with the preset postfix, and "" for others.
func PostfixFolder(d *filev1.DaemonConfig) string {
	if d.GetPreset() != "postfix" {
		return ""
	}
	return postfixFolder(d)
}

// postfixFolder returns the config folder of a Postfix instance.
func postfixFolder(d *filev1.DaemonConfig) string {
	argv := d.GetProcess().GetArgv()
	if i := slices.Index(argv, "-c"); i >= 0 && i+1 < len(argv) && filepath.IsAbs(argv[i+1]) && !strings.Contains(argv[i+1], " ") {
		return filepath.Clean(argv[i+1])
	}
	for _, env := range []map[string]string{d.GetProcess().GetEnv(), d.GetExec().GetEnv()} {
		if folder := env["MAIL_CONFIG"]; folder != "" {
			return filepath.Clean(folder)
		}
	}
	return folderOfUnit(d.GetSystemd().GetUnit())
}

// folderOfUnit returns the config folder of the instance that a unit runs. Debian 13 sets
// it in the unit. In Debian 12, the unit's name has the name of the instance.
func folderOfUnit(unit string) string {
	if unit == "" {
		return mainInstance
	}
	for _, variable := range strings.Fields(properties(unit, "Environment")["Environment"]) {
		if folder, ok := strings.CutPrefix(variable, "MAIL_CONFIG="); ok {
			return filepath.Clean(folder)
		}
	}
	_, instance, _ := strings.Cut(strings.TrimSuffix(unit, ".service"), "@")
	if instance == "" || instance == "-" {
		return mainInstance
	}
	list, _ := ask("postmulti", "-l", "-i", instance)
	if words := strings.Fields(list); len(words) == 4 {
		return filepath.Clean(words[3])
	}
	return filepath.Join("/etc", instance)
}

// Needs returns those of the host's daemons that d uses: the Dovecot or Cyrus with which
// a Postfix checks logins or delivers mail. It asks the programs for their settings. If
// Postfix does not answer, Needs assumes that it uses them.
func Needs(d *filev1.DaemonConfig, all []*filev1.DaemonConfig) []*filev1.DaemonConfig {
	stores := slices.DeleteFunc(slices.Clone(all), func(o *filev1.DaemonConfig) bool { return o.GetPreset() != "dovecot" && o.GetPreset() != "cyrus" })
	if d.GetPreset() != "postfix" || len(stores) == 0 {
		return nil
	}
	folder := postfixFolder(d)
	main, err := ask("postconf", "-c", folder, "-nx")
	master, err2 := ask("postconf", "-c", folder, "-Mx")
	queue, err3 := ask("postconf", "-c", folder, "-xh", "queue_directory")
	if err != nil || err2 != nil || err3 != nil {
		return stores
	}
	return slices.DeleteFunc(stores, func(o *filev1.DaemonConfig) bool {
		return !uses(main+master, o.GetPreset()) && !(o.GetPreset() == "dovecot" && dovecotListensIn(strings.TrimSpace(queue)))
	})
}

var (
	dovecotLogins = regexp.MustCompile(`smtpd_sasl_type ?= ?dovecot`)
	loginsOverTCP = regexp.MustCompile(`smtpd_sasl_path ?= ?inet:([^\s,}]+)`)
	lmtpTarget    = regexp.MustCompile(`[\s=]lmtp:(unix:|inet:)?([^\s,}]+)`)
	// deliveryPrograms matches the programs and sockets through which Postfix reaches a daemon.
	deliveryPrograms = map[string]*regexp.Regexp{
		"dovecot": regexp.MustCompile(`dovecot-lda|dovecot/deliver|dovecot-lmtp|quota-status`),
		"cyrus":   regexp.MustCompile(`cyrdeliver|cyrus\S*/deliver|cyrus\S*/lmtp`),
	}
)

// uses reports whether the settings of a Postfix use this host's Dovecot or Cyrus.
func uses(settings, daemon string) bool {
	if deliveryPrograms[daemon].MatchString(settings) {
		return true
	}
	for _, m := range lmtpTarget.FindAllStringSubmatch(settings, -1) {
		namesOther := !strings.Contains(m[2], daemon) && (strings.Contains(m[2], "dovecot") || strings.Contains(m[2], "cyrus"))
		if m[1] == "unix:" && !namesOther || m[1] != "unix:" && onThisHost(m[2]) {
			return true
		}
	}
	remote := loginsOverTCP.FindStringSubmatch(settings)
	return daemon == "dovecot" && dovecotLogins.MatchString(settings) && (remote == nil || onThisHost(remote[1]))
}

// onThisHost reports whether an address, with or without a port, may be one of this host.
// A name may be, because its addresses can change.
func onThisHost(address string) bool {
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	address = strings.TrimPrefix(strings.Trim(address, "[]"), "ipv6:")
	return net.ParseIP(address) == nil || len(sockets.Addresses(address)) > 0
}

// dovecotListensIn reports whether Dovecot has a socket in the queue folder of a Postfix.
// This finds uses that only a lookup table of Postfix names.
func dovecotListensIn(queue string) bool {
	settings, _ := ask("doveconf", "-n")
	return strings.Contains(settings, "unix_listener "+queue+"/")
}
