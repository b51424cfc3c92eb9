package reasons

// What verifiers report, their own faults, and refusals about them.
const (
	VerifyFails     = "VERIFY_FAILS"
	VerifyNotTried  = "VERIFY_NOT_TRIED"
	VerifyAwaited   = "VERIFY_AWAITED"
	OwnersUntested  = "OWNERS_UNTESTED"
	VerifierFailing = "VERIFIER_FAILING"
	VerifierSilent  = "VERIFIER_SILENT"
	VerifierExists  = "VERIFIER_EXISTS"
	NoVerifier      = "NO_SUCH_VERIFIER"
)

const (
	ifVerifierIsWrong = ". If only the verifier is at fault, stop it, and run `roster verify forget {{.verifier}}`"
	fixVerifier       = "; fix: read `journalctl -u roster-verify` on its host. To do without it, stop it, and run `roster verify forget {{.verifier}}`"
	verifiedPath      = `{{list .services}}{{with .nodes}} on {{list .}}{{end}}{{with .via}} at {{.}}{{end}}`
	withAnswer        = `{{with .details}}: {{join . "; "}}{{end}}`
)

var verifierTexts = map[string]string{
	VerifyFails: `a test of ` + verifiedPath + ` fails at the step "{{.step}}" (verifier {{.verifier}})` + withAnswer +
		"; fix: {{if .nodes}}read the mail server's log there{{if .everywhere}}, and look for what these nodes share" +
		"{{else}}. `roster node drain` moves the users away from a faulty node{{end}}" +
		"{{else}}if the tests of the nodes pass, check the balancer, the firewall and DNS{{end}}",
	VerifyNotTried: `the verifier {{.verifier}} has not tested ` + verifiedPath +
		`{{if eq .why "unreachable"}}, because it cannot connect` +
		`{{else if eq .why "untrusted"}}, because it does not trust the certificate` +
		`{{else if eq .why "caller_refused"}}, because the server limits or delays the verifier` +
		`{{else if eq .why "no_account"}}, because it has no account there{{end}}` + withAnswer +
		"; fix: `roster verify list` shows why",
	VerifyAwaited: `the {{if .canary}}rollout{{else}}maintenance{{end}} waits until a test message of the verifier {{.verifier}} ` +
		`has passed through {{.node}}{{if .mailbox}} into a test mailbox on that node; the node gets its other users afterwards{{end}}` + withAnswer +
		"{{if .stuck}}; fix: repair that" + ifVerifierIsWrong + "{{end}}",
	OwnersUntested: `a verifier tests only one of the nodes that own the users of store {{.store}}, because on {{list .nodes}}, ` +
		`{{if eq .cause "agent"}}the agent is too old; fix: upgrade it` +
		"{{else if eq .cause \"config\"}}Dovecot has not read Roster's newest config; fix: run `roster agent check` there, and then `doveadm reload`" +
		`{{else}}a process may still use the test account; fix: close the account's other sessions, or wait until doveadm has ended{{end}}`,
	VerifierFailing: `the verifier {{.verifier}} cannot test mail` + withAnswer + fixVerifier,
	VerifierSilent:  `the verifier {{.verifier}} has not reported since {{.since}}` + fixVerifier,
	VerifierExists:  "{{.identity}} already uses the verifier name {{.verifier}}; fix: choose another --name, or run `roster verify forget {{.verifier}}`",
	NoVerifier:      "no verifier has reported with the name {{.verifier}}; fix: `roster verify list` shows the names",
}
