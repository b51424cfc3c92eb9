package handover

import (
	"slices"
	"strings"

	"roster/agent/mailserver/postfix/postconf"
)

// client is a service that delivers mail, with all parameters as it sees them.
type client struct {
	postconf.Service
	values postconf.Values
}

func (c client) connects() bool { return c.Program == "smtp" || c.Program == "lmtp" }

func (c client) setting(name string) string { return c.values[c.Program+"_"+name] }

func (c client) on(name string) bool { return c.values.On(c.Program + "_" + name) }

// level returns the TLS level for a next hop without a policy. Two older settings can also give it.
func (c client) level() string {
	switch {
	case c.setting("tls_security_level") != "":
		return strings.ToLower(c.setting("tls_security_level"))
	case c.on("enforce_tls") && c.on("tls_enforce_peername"):
		return levelVerify
	case c.on("enforce_tls"):
		return levelEncrypt
	case c.on("use_tls"):
		return levelMay
	}
	return levelNone
}

// transport returns what another host must have too. written are the settings of main.cf, and folder is
// the config folder, whose name may differ.
func (c client) transport(written postconf.Values, folder string) transport {
	t := transport{Program: c.Program, Values: make(map[string]string)}
	put := func(name, value string, chosen bool) {
		t.Values[name] = digest(strings.ReplaceAll(value, folder+"/", ""))
		if chosen {
			t.Chosen = append(t.Chosen, name)
		}
	}
	for name, value := range c.values {
		_, isOption := c.Options[name]
		_, isWritten := written[name]
		if applies := isOption || c.reads(name); applies && !mayDiffer.MatchString(name) {
			put(name, value, isOption || isWritten)
		}
	}
	if c.Program == "pipe" {
		put("the command in master.cf", c.Command, true)
	}
	if c.connects() {
		put(c.Program+"_tls_security_level", c.level(), true)
		put(c.Program+"_fallback_relay", c.setting("fallback_relay"), true)
		t.Certificate = c.setting("tls_cert_file")+c.setting("tls_eccert_file")+c.setting("tls_chain_files") != ""
	}
	slices.Sort(t.Chosen)
	return t
}

// reads reports whether a parameter belongs to this client of SMTP or LMTP.
func (c client) reads(name string) bool {
	isOwn := strings.HasPrefix(name, c.Program+"_") || strings.HasPrefix(name, "tls_")
	return c.connects() && isOwn
}
