package reasons

// Evidence from outside: something contradicts that a node is ready.
const (
	MailStalls        = "MAIL_STALLS"
	BalancerCannotUse = "BALANCER_CANNOT_USE"
	EvidenceHolds     = "EVIDENCE_HOLDS"
)

// Nodes that have not done a client's work since their change.
const (
	NodeUnproven  = "NODE_UNPROVEN"
	NodeFailsTest = "NODE_FAILS_TEST"
	ProofPending  = "PROOF_PENDING"
	ProofFailed   = "PROOF_FAILED"
	NoTestAccount = "NO_TEST_ACCOUNT"
)

var evidenceTexts = map[string]string{
	MailStalls: `mail does not leave ` + ofDaemon +
		`{{if eq .why "not_picked_up"}}: mail of local programs waits in maildrop, and nothing picks it up` +
		`{{else if eq .why "untried"}}: the daemon tries no delivery` +
		`{{else if eq .why "peer_delivers"}} for {{.domain}}, although {{.peer}} delivers there` +
		`{{else if eq .why "all_fail"}} for {{.domain}}, or for any other domain with the same route` +
		`{{else if .domain}} for {{.domain}}{{end}}{{with .details}}: {{join . "; "}}{{end}}` +
		"; fix: find the cause with `roster queue list` and the log of {{.daemon}}" +
		"{{with .command}}; after the repair, run `{{.}}` there{{end}}",
	BalancerCannotUse: `the balancer {{.name}} cannot use {{list .services}} on {{list .nodes}}, although the checks there pass` + withAnswer +
		"; fix: " + tryFromBalancer,
	EvidenceHolds: `the {{if .canary}}rollout{{else}}maintenance{{end}} waits, because there is a new fault after the change of {{.node}}` +
		withAnswer + "; fix: repair it{{if .retry}} and run `roster node retry {{.node}}`{{end}}{{if .canary}}, or go back with `roster rollout abort`{{end}}" +
		"{{if not .verifier}}, or go on without the node: `roster node cordon {{.node}}`{{else}}" +
		"{{if not .canary}}, or run `roster maintenance abort`{{end}}. " +
		"You may drain {{.node}} meanwhile, but the wait ends only when a test message passes through that node" + ifVerifierIsWrong + "{{end}}",

	NodeUnproven: `{{list .nodes}} {{if several .nodes}}get{{else}}gets{{end}} {{if .test}}no{{else}}few{{end}} clients of {{list .services}}` +
		` until {{if .test}}a verifier's test has passed{{else}}the first one has worked{{end}} there`,
	NodeFailsTest: `{{list .services}} on {{list .nodes}} {{if several .services}}have{{else}}has{{end}} not ` +
		`{{if .clients}}worked since clients failed there{{else}}passed a test yet{{end}}` + withAnswer +
		"; fix: read the mail server's log there, and repair it. " +
		"{{if .clients}}Then run `roster node retry` for that node{{else}}The node gets clients by itself once the test passes{{end}}",
	ProofPending: `the drain of {{.service}} on {{.node}} waits until {{.peer}} has {{if .test}}passed a verifier's test` +
		`{{else}}served a client, or none has come for a while{{end}}`,
	ProofFailed: `the drain of {{.service}} on {{.node}} waits, because it depends on {{.peer}}, where a verifier's test fails` +
		"; fix: repair {{.peer}}, or drain it so that another node takes its place",
	NoTestAccount: `no verifier has a test account, so real clients will test each changed node. If the work breaks a node, the first of them fail` +
		"; fix: to test with an account instead, run `roster verify enable` first",
}
