package reasons

import (
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// Certificates of mail servers, and senders.
const (
	MailCertificate        = "MAIL_CERTIFICATE"
	MailCertificateFile    = "MAIL_CERTIFICATE_FILE"
	MailCertificateOld     = "MAIL_CERTIFICATE_OLD"
	MailCertificateReload  = "MAIL_CERTIFICATE_RELOAD"
	MailCertificateName    = "MAIL_CERTIFICATE_NAME"
	MailCertificateUnknown = "MAIL_CERTIFICATE_UNKNOWN"
	LastValidCertificate   = "LAST_VALID_CERTIFICATE"
	SenderFault            = "SENDER_FAULT"
	SenderUnknown          = "SENDER_UNKNOWN"
	SenderUnchecked        = "SENDER_UNCHECKED"
	NodeMayNotSend         = "NODE_MAY_NOT_SEND"
	NodeWouldNotStart      = "NODE_WOULD_NOT_START"
	NodeWouldNotReturn     = "NODE_WOULD_NOT_RETURN"
	DomainsUnchecked       = "DOMAINS_UNCHECKED"
	SendingMayMove         = "SENDING_MAY_MOVE"
	QueueGrows             = "QUEUE_GROWS"
)

const ofDaemon = `{{.daemon}} on {{list .nodes}}`

var identityTexts = map[string]string{
	MailCertificate: `the certificate of ` + ofDaemon + ` {{if eq .validity "expired"}}expired at {{.until}}{{else if eq .validity "ends_soon"}}expires at {{.until}}` +
		`{{else if eq .validity "unusable"}}lacks a trusted chain, or is self-signed{{else}}is not valid yet{{end}}` +
		`{{if not .renewed}}; fix: {{if eq .validity "not_yet_valid"}}check the host's clock{{else}}renew {{or .file "it"}}` +
		`{{if eq .validity "unusable"}}, with all intermediate certificates{{end}}{{end}}{{end}}`,
	MailCertificateFile:    ofDaemon + ` has an unusable {{.file}}{{with .details}}: {{join . "; "}}{{end}}; fix: correct the files before its next reload or start`,
	MailCertificateOld:     ofDaemon + " serves an older certificate than {{.file}}{{with .details}}: {{join . \"; \"}}{{else}}; fix: reload it, or let the agent do that with `reload_certificate: true`{{end}}",
	MailCertificateReload:  "`reload_certificate` does not work for " + ofDaemon,
	MailCertificateName:    `the certificate of ` + ofDaemon + ` is not valid for {{list .names}}, which clients connect to; fix: renew it with all names`,
	MailCertificateUnknown: `the certificate of ` + ofDaemon + " is unknown until the daemon runs{{with .details}}: {{join . \"; \"}}{{end}}; fix: give the agent a `certificate_file` that it can read",
	LastValidCertificate:   `{{.node}} must keep {{.service}}, because no other node that serves it has a valid certificate; renew their certificates first`,
	SenderFault: `{{if eq .check "helo"}}receivers may distrust{{else}}receivers refuse{{end}} mail from {{.node}}, because ` +
		`{{if eq .check "ptr"}}there is no matching PTR record for{{else if eq .check "spf"}}the SPF record of {{.name}} does not allow` +
		`{{else}}its HELO name{{with .name}} {{.}}{{end}} does not resolve to{{end}} {{.address}}; fix: {{.fix}}`,
	SenderUnknown:   `it is unknown whether receivers accept mail from {{list .nodes}}{{with .details}}: {{join . "; "}}{{else}}; fix: upgrade the agent{{end}}`,
	SenderUnchecked: `{{.service}} starts on {{.node}} once the agent there has checked the PTR and SPF records`,
	NodeMayNotSend:  `{{nodes . "fails" "fail"}} the check of PTR or SPF{{with .fix}}; fix: {{.}}{{end}}`,
	NodeWouldNotStart: `a daemon of {{.node}} would not work again after a stop{{with .details}}: {{join . "; "}}{{end}}` +
		"; fix: repair that first; if the repair needs the stop, first run `roster node drain {{.node}} --wait`",
	NodeWouldNotReturn: `{{.node}} would not get its services back after a drain`,
	DomainsUnchecked:   "agents check new `domains` only after you apply the topology, so the nodes that send may differ from this plan",
	SendingMayMove:     "after a failure, smtp-outbound can move to a node that your SPF record does not allow; to prevent that, set `domains` for smtp-outbound",
	QueueGrows:         `the queue of {{.daemon}} on {{.node}} keeps growing, and has {{plural .deferred "deferred message"}}`,
}

// OfCertificate returns what is wrong with a certificate of a daemon.
func OfCertificate(c *v1.MailCertificate, node, daemon string) (all []*v1.Reason) {
	add := func(code string, detail *v1.Reason, args ...string) {
		all = append(all, With(New(code, append(args, "nodes", node, "daemon", daemon, "file", c.GetFile())...), detail))
	}
	if c.GetValidity() > v1.Validity_VALIDITY_VALID && (!c.GetFromFile() || c.GetFileError() == "") {
		add(MailCertificate, nil, "validity", enum.Word(c.GetValidity()), "renewed", Flag(c.GetFileIsNewer()), "until", Time(c.GetEndTime().AsTime()))
	}
	switch {
	case c.GetFileError() != "":
		add(MailCertificateFile, Quote(c.GetFileError()))
	case c.GetFileIsNewer():
		add(MailCertificateOld, QuoteAgent(c.GetReloadError(), c.GetReloadDiagnosis()))
	case c.GetReloadError() != "":
		add(MailCertificateReload, QuoteAgent(c.GetReloadError(), c.GetReloadDiagnosis()))
	case c.GetUnknown() != "":
		add(MailCertificateUnknown, QuoteAgent(c.GetUnknown(), c.GetUnknownDiagnosis()))
	}
	return all
}

// OfSenderFault returns a failed check of a sender as a reason.
func OfSenderFault(f *v1.SenderFault, node string) *v1.Reason {
	return New(SenderFault, "node", node, "check", enum.Word(f.GetCheck()), "address", f.GetAddress(), "name", f.GetName(), "fix", f.GetFix())
}
