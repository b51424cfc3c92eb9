package reasons

// Evidence from outside: something contradicts that a node is ready.
const (
	MailStalls    = "MAIL_STALLS"
	EvidenceHolds = "EVIDENCE_HOLDS"
)

var evidenceTexts = map[string]string{
	MailStalls: `mail does not leave ` + ofDaemon +
		`{{if eq .why "not_picked_up"}}: mail of local programs waits untried in maildrop` +
		`{{else if eq .why "untried"}}: it waits untried` +
		`{{else if eq .why "peer_delivers"}} for {{.domain}}, although {{.peer}} delivers there` +
		`{{else if eq .why "all_fail"}} for any destination` +
		`{{else if .domain}} for {{.domain}}{{end}}{{with .details}}: {{join . "; "}}{{end}}` +
		"; fix: find the cause with `roster queue list` and the log of {{.daemon}}" +
		"{{with .command}}; after the repair, run `{{.}}` there{{end}}",
	EvidenceHolds: `the {{if .canary}}rollout{{else}}maintenance{{end}} waits, because {{.node}} has a new fault after its change` +
		`{{with .details}}: {{join . "; "}}{{end}}; fix: repair it, ` +
		"{{if .canary}}go back with `roster rollout abort`, {{end}}or go on without it: `roster node cordon {{.node}}`",
}
