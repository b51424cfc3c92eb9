package handover

import (
	"regexp"
	"slices"
	"strings"
)

// deliveries says how a Postfix would deliver one message. A message moves only if its deliveries on
// source and target are known to be equal.
type deliveries struct {
	// Recipients has the order of the envelope.
	Recipients []delivery `json:"recipients"`
	// Transports has those of the recipients, by name.
	Transports map[string]transport `json:"transports"`
}

// delivery says how one recipient would get a message.
type delivery struct {
	Transport string `json:"transport"`
	NextHop   string `json:"next_hop"`
	// Usual means that the next hop is the host's way for all mail: its relayhost, or else DNS.
	Usual bool `json:"usual"`
	// Policy has the entries of the TLS policy tables for the next hop.
	Policy string `json:"policy"`
	// HopLogin and SenderLogin mean that there is a password for the next hop, or for the sender.
	HopLogin    bool `json:"hop_login"`
	SenderLogin bool `json:"sender_login"`
}

// transport has the settings of a service of master.cf.
type transport struct {
	Program string `json:"program"`
	// Values has a digest of each setting, since some contain passwords.
	Values map[string]string `json:"values"`
	// Chosen names the settings that must be equal. The others are defaults, which change with
	// the version of Postfix.
	Chosen []string `json:"chosen"`
	// Certificate means that it shows a certificate to servers.
	Certificate bool `json:"certificate"`
}

// mayDiffer matches the settings that are not compared by their text. All others are.
var mayDiffer = regexp.MustCompile(strings.Join([]string{
	// The identity of the host.
	`^(myhostname|inet_interfaces|inet_protocols|proxy_interfaces)$`,
	`_(helo_name|lhlo_name|address_preference)$`, `_bind_address`,
	// Logs, caches and pace.
	`^(syslog|debug|tls_random)_`, `_(loglevel|note_starttls_offer|timeout|delay|recipient_limit)$`,
	`_(cache|reuse|concurrency|delivery_slot)`,
	// Settings of the TLS server.
	`^tls_(server_sni_maps|preempt_cipherlist|session_ticket_cipher)$`,
	// The fields of delivery and transport have what follows from these.
	`_sasl_`, `_sender_dependent_authentication$`, `_tls_policy_maps$`, `_tls_(d|ec)?(cert|key)_file$`, `_tls_chain_files$`,
}, "|"))

// sameAs returns nil if a target would deliver a message as its source does, and else a *Stay.
func (source deliveries) sameAs(target deliveries, e envelope) error {
	for i, r := range e.Recipients {
		from, to := source.Recipients[i], target.Recipients[i]
		fromBy, toBy := source.Transports[from.Transport], target.Transports[to.Transport]
		bothUsual := from.Usual && to.Usual
		sameHop := bothUsual || from.NextHop == to.NextHop
		switch setting := fromBy.firstDifference(toBy); {
		case fromBy.Program != toBy.Program || !sameHop:
			return &Stay{Cause: Route, Detail: domainOf(r.Address)}
		case from.Policy != to.Policy:
			return staysFor(r, fromBy.Program+"_tls_policy_maps")
		case setting != "":
			return staysFor(r, setting)
		case from.SenderLogin != to.SenderLogin:
			return staysFor(r, fromBy.Program+"_sender_dependent_authentication")
		case bothUsual:
			continue // each host has the credentials that its own relayhost needs
		case from.HopLogin != to.HopLogin:
			return staysFor(r, fromBy.Program+"_sasl_password_maps")
		case fromBy.Certificate != toBy.Certificate:
			return staysFor(r, fromBy.Program+"_tls_cert_file")
		}
	}
	return nil
}

// firstDifference returns the name of a setting in which two transports differ, or "".
func (t transport) firstDifference(other transport) string {
	for _, name := range slices.Concat(t.Chosen, other.Chosen) {
		if t.Values[name] != other.Values[name] {
			return name
		}
	}
	return ""
}

// staysFor returns the error for a recipient whose delivery depends on a setting that differs, or is unknown.
func staysFor(r recipient, setting string) *Stay {
	cause := Transport
	if strings.Contains(setting, "tls") {
		cause = TLS
	}
	return &Stay{Cause: cause, Detail: domainOf(r.Address) + " (" + setting + ")"}
}
