package handover

import (
	"regexp"
	"slices"
	"strings"
)

// deliveries says how a Postfix would deliver one message. A message moves only if the target is
// known to deliver it as well as the source, or if the operator allows the difference.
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
	// Security is nil if it is unknown, or differs between the hosts of the next hop.
	Security *security `json:"security,omitempty"`
	// HopLogin and SenderLogin mean that there is a password for the next hop, or for the sender.
	HopLogin    bool `json:"hop_login"`
	SenderLogin bool `json:"sender_login"`
}

// transport has the settings of a service of master.cf.
type transport struct {
	Program string `json:"program"`
	// Values has a digest of each setting, since some contain passwords.
	Values map[string]string `json:"values"`
	// Contents has a digest of the tables and files that a chosen setting names. An agent of 0.5.0 sends none.
	Contents map[string]string `json:"contents,omitempty"`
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

// allowed has the differences that the operator accepts; see v1.MoveQueueRequest.
type allowed struct {
	TLS       bool `json:"tls,omitempty"`
	Transport bool `json:"transport,omitempty"`
}

// leg is a delivery with its transport.
type leg struct {
	delivery
	by transport
}

func (d deliveries) leg(i int) leg {
	return leg{d.Recipients[i], d.Transports[d.Recipients[i].Transport]}
}

// bothUsual reports whether both hosts send the mail as they send all mail. Each of them then has the
// credentials that its own relayhost needs.
func bothUsual(from, to leg) bool { return from.Usual && to.Usual }

func sameHop(from, to leg) bool { return bothUsual(from, to) || from.NextHop == to.NextHop }

// allowMove returns nil if a message may move from a source with these deliveries to a target, and else a *Stay.
func (d deliveries) allowMove(target deliveries, e envelope, allow allowed) error {
	for i, r := range e.Recipients {
		from, to := d.leg(i), target.leg(i)
		if !allow.Transport {
			if from.by.Program != to.by.Program || !sameHop(from, to) {
				return &Stay{Cause: Route, Detail: domainOf(r.Address), Allowable: true}
			}
			if setting := transportDifference(from, to); setting != "" {
				return staysFor(Transport, r, setting)
			}
		}
		if setting := tlsDifference(from, to); setting != "" && !allow.TLS {
			return staysFor(TLS, r, setting)
		}
	}
	return nil
}

// transportDifference returns the name of a setting that differs and is not about TLS, or "".
func transportDifference(from, to leg) string {
	switch {
	case from.SenderLogin != to.SenderLogin:
		return from.by.Program + "_sender_dependent_authentication"
	case from.HopLogin != to.HopLogin && !bothUsual(from, to):
		return from.by.Program + "_sasl_password_maps"
	}
	return from.by.firstDifference(to.by, func(name string) bool { return !isAboutTLS(name) })
}

// firstDifference returns the name of a setting that counts and differs between two transports, or "".
func (t transport) firstDifference(other transport, counts func(setting string) bool) string {
	for _, name := range slices.Concat(t.Chosen, other.Chosen) {
		if t.differsFrom(other, name) && counts(name) {
			return name
		}
	}
	return ""
}

func (t transport) differsFrom(other transport, setting string) bool {
	own, others := t.Contents[setting], other.Contents[setting]
	bothHaveContent := own != "" && others != ""
	return t.Values[setting] != other.Values[setting] || bothHaveContent && own != others
}

// staysFor returns the error for a recipient whose delivery depends on a setting that differs, or is unknown.
func staysFor(cause string, r recipient, setting string) *Stay {
	return &Stay{Cause: cause, Detail: domainOf(r.Address) + " (" + setting + ")", Allowable: true}
}
