package handover

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file says which differences in TLS can weaken a delivery, or make it fail. Its facts are from
// smtp_tls_security_level and smtp_tls_policy_maps in postconf(5).

// The security levels of Postfix.
const (
	levelNone        = "none"
	levelMay         = "may"
	levelEncrypt     = "encrypt"
	levelDANE        = "dane"
	levelDANEOnly    = "dane-only"
	levelFingerprint = "fingerprint"
	levelVerify      = "verify"
	levelSecure      = "secure"
)

var (
	// mandatoryLevels may refuse to deliver. With dane, the receiver's DNS decides that.
	mandatoryLevels = []string{levelEncrypt, levelDANE, levelDANEOnly, levelFingerprint, levelVerify, levelSecure}
	tlsLevels       = append([]string{levelMay}, mandatoryLevels...)
	allLevels       = append([]string{levelNone}, tlsLevels...)
)

// security is the TLS policy that is in force for a delivery.
type security struct {
	Level string `json:"level"`
	// Attributes has a digest of each attribute of its entry in a policy table, by name.
	Attributes map[string]string `json:"attributes,omitempty"`
}

// parseSecurity reads an entry of a policy table, or a level. Further entries may follow, and do not
// count. It returns nil for a text that it does not understand.
func parseSecurity(entry string) *security {
	words := wordsOf(entry)
	if len(words) == 0 || !isLevel(words[0]) {
		return nil
	}
	s := &security{Level: strings.ToLower(words[0]), Attributes: make(map[string]string)}
	for _, word := range words[1:] {
		if isLevel(word) {
			break
		}
		name, value, has := strings.Cut(word, "=")
		if !has {
			return nil
		}
		s.Attributes[strings.ToLower(name)] += digest(value) // `match` may be repeated
	}
	if s.Level != levelNone {
		delete(s.Attributes, "connection_reuse")
	}
	return s
}

func isLevel(word string) bool { return slices.Contains(allLevels, strings.ToLower(word)) }

func (s *security) equal(other *security) bool {
	return s != nil && other != nil && s.Level == other.Level && maps.Equal(s.Attributes, other.Attributes)
}

// isOptional reports whether the mail also leaves without TLS.
func (s *security) isOptional() bool { return s != nil && !slices.Contains(mandatoryLevels, s.Level) }

// tlsSettings says at which levels a setting has an effect. The first row that matches counts.
var tlsSettings = []struct {
	names  *regexp.Regexp
	levels []string
	// attribute replaces the setting in an entry of a policy table.
	attribute string
}{
	// These only give the level.
	{names: regexp.MustCompile(`_(tls_security_level|use_tls|enforce_tls|tls_enforce_peername)$`)},
	{names: regexp.MustCompile(`_tls_wrappermode$`), levels: allLevels},
	{names: regexp.MustCompile(`_tls_protocols$`), levels: []string{levelMay, levelDANE}, attribute: "protocols"},
	{names: regexp.MustCompile(`_tls_ciphers$`), levels: []string{levelMay, levelDANE}, attribute: "ciphers"},
	{names: regexp.MustCompile(`_tls_mandatory_protocols$`), levels: mandatoryLevels, attribute: "protocols"},
	{names: regexp.MustCompile(`_tls_mandatory_ciphers$`), levels: mandatoryLevels, attribute: "ciphers"},
	{names: regexp.MustCompile(`_tls_mandatory_`), levels: mandatoryLevels},
	{names: regexp.MustCompile(`_tls_(CAfile|CApath|trust_anchor_file)$|^tls_append_default_CA$`), levels: []string{levelVerify, levelSecure}},
	{names: regexp.MustCompile(`_tls_scert_verifydepth$|^tls_wildcard_`), levels: []string{levelDANE, levelDANEOnly, levelVerify, levelSecure}},
	{names: regexp.MustCompile(`_tls_verify_cert_match$`), levels: []string{levelVerify}, attribute: "match"},
	{names: regexp.MustCompile(`_tls_secure_cert_match$`), levels: []string{levelSecure}, attribute: "match"},
	{names: regexp.MustCompile(`_tls_fingerprint_cert_match$`), levels: []string{levelFingerprint}, attribute: "match"},
	{names: regexp.MustCompile(`_tls_fingerprint_digest$|^tls_legacy_public_key_`), levels: []string{levelFingerprint}},
	{names: regexp.MustCompile(`tls_dane_|_tlsa_lookup$|_dns_support_level$|_host_lookup$`), levels: []string{levelDANE, levelDANEOnly}},
	// A client that discards the keyword STARTTLS uses no TLS.
	{names: regexp.MustCompile(`_discard_[el]hlo_keyword`), levels: tlsLevels},
	{names: regexp.MustCompile(`_tls_servername$`), levels: tlsLevels, attribute: "servername"},
	// A setting of a later Postfix may demand TLS at any level, as REQUIRETLS does.
	{names: regexp.MustCompile(`^tls_required_|requiretls`), levels: allLevels},
	{names: regexp.MustCompile(`tls`), levels: tlsLevels},
}

// dependsOn reports whether a setting changes the TLS of a delivery.
func (s *security) dependsOn(setting string) bool {
	for _, row := range tlsSettings {
		if row.names.MatchString(setting) {
			return slices.Contains(row.levels, s.Level) && s.Attributes[row.attribute] == ""
		}
	}
	return false
}

func isAboutTLS(setting string) bool { return strings.Contains(setting, "tls") }

// tlsDifference returns the name of a setting with which the target could send a message with weaker
// TLS than the source, or fail to send it. It returns "" if there is none.
func tlsDifference(from, to leg) string {
	setting := func(name string) string { return from.by.Program + "_" + name }
	if from.Security == nil || to.Security == nil {
		return unknownTLSDifference(from, to)
	}
	switch {
	case !from.Security.equal(to.Security) && !onlyAddsTLS(from, to):
		if from.Policy != to.Policy {
			return setting("tls_policy_maps")
		}
		return setting("tls_security_level")
	case !from.Security.isOptional() && !sameHop(from, to):
		return setting("tls_security_level") // another next hop would not apply it on its way to the receiver
	case from.Security.Level == levelNone && to.Security.Level == levelMay && !hasValidServerName(to.by):
		return setting("tls_servername")
	case from.Security.Level != levelNone && from.by.Certificate != to.by.Certificate && !bothUsual(from, to):
		return setting("tls_cert_file")
	}
	return from.by.firstDifference(to.by, from.Security.dependsOn)
}

// onlyAddsTLS reports whether the source uses no TLS, and the target tries it. After a failed handshake,
// the target delivers without TLS. So its protocols and ciphers do not matter.
func onlyAddsTLS(from, to leg) bool {
	for name := range to.Security.Attributes {
		if !slices.Contains([]string{"protocols", "ciphers", "exclude"}, name) {
			return false // Postfix defers the mail if an attribute is wrong
		}
	}
	return from.Security.Level == levelNone && to.Security.Level == levelMay
}

// hasValidServerName reports whether the name for SNI is known to be valid. Postfix defers the mail if it is not.
func hasValidServerName(t transport) bool {
	name, has := t.Values[t.Program+"_tls_servername"]
	return !has || slices.Contains([]string{digest(""), digest("hostname"), digest("nexthop")}, name)
}

// unknownTLSDifference is tlsDifference if a level is unknown. Every difference counts then.
func unknownTLSDifference(from, to leg) string {
	switch {
	case from.Policy != to.Policy:
		return from.by.Program + "_tls_policy_maps"
	case from.by.Program != to.by.Program, from.NextHop != "" && !sameHop(from, to):
		return from.by.Program + "_tls_security_level"
	case from.by.Certificate != to.by.Certificate && !bothUsual(from, to):
		return from.by.Program + "_tls_cert_file"
	}
	return from.by.firstDifference(to.by, isAboutTLS)
}
