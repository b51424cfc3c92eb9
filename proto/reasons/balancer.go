package reasons

import v1 "roster/proto/roster/v1"

// Unsafe ways from a balancer to the nodes.
const (
	BalancerIsTrusted     = "BALANCER_IS_TRUSTED"
	BalancerMayBeTrusted  = "BALANCER_MAY_BE_TRUSTED"
	BalancerHidesClients  = "BALANCER_HIDES_CLIENTS"
	BalancerSendsPlain    = "BALANCER_SENDS_PLAIN"
	BalancerCannotVerify  = "BALANCER_CANNOT_VERIFY"
	BalancerMixesStores   = "BALANCER_MIXES_STORES"
	BalancerLacksStore    = "BALANCER_LACKS_STORE"
	BalancerAwaitsStart   = "BALANCER_AWAITS_START"
	OldPortTrustsBalancer = "OLD_PORT_TRUSTS_BALANCER"
	DaemonTrustsBalancer  = "DAEMON_TRUSTS_BALANCER"
	HeaderPortUnguarded   = "HEADER_PORT_UNGUARDED"
)

const (
	theBalancer = `the balancer{{with .name}} {{.}}{{end}}`
	// ofRisk is followed by what happens, or would happen, on these nodes.
	ofRisk      = theBalancer + ` {{if .left_out}}does not offer{{else}}offers{{end}} {{list .backends}} on {{list .nodes}}`
	setUpHeader = "run `roster agent proxy-header` on each of these nodes (with --balancer, unless the nodes know the balancer)"
	// sendHeader is for a risk, which may be that of a template.
	sendHeader   = setUpHeader + "{{if .template}}, and let the template send the header to each server that has .Proxy{{end}}"
	ifRoutesMail = "{{if .smtp}}; if each MTA passes a message to the host with its mailbox, write `routes_mail: true` in the agents' configs instead{{end}}"
	ifOnlyChecks = "; if the balancer keeps the clients' addresses, move it from `balancer.allow` to `balancer.health_checks` in the agents' configs"
)

var balancerTexts = map[string]string{
	BalancerIsTrusted: ofRisk + `: without the PROXY header, all clients {{if .left_out}}would {{end}}get the trust that {{.list}} gives to the balancer's address` + withAnswer +
		"; fix: " + sendHeader + ", or remove the balancer from {{.list}}",
	BalancerMayBeTrusted: ofRisk + ": it sends no PROXY header there, and Roster cannot read whether the daemon trusts the balancer's address" +
		"; fix: " + setUpHeader + ", or upgrade their agents, and list the single address of each balancer in `balancer.allow`",
	BalancerHidesClients: ofRisk + `: without the PROXY header, the daemon {{if .left_out}}would see{{else}}sees{{end}} one address for all clients` + withAnswer +
		"; fix: " + setUpHeader + "; if the header cannot be used, give the renderer --allow-one-address",
	BalancerSendsPlain: theBalancer + ` {{if .left_out}}does not offer {{list .backends}}, because it would pass{{else}}passes{{end}}` +
		` the passwords of web clients without TLS{{with .nodes}} to {{list .}}{{end}}` + withAnswer +
		"; fix: upgrade the renderer if it is old, give it --https-cert, and give each web service an endpoint with `tls: implicit`; " +
		"if other means protect that network, give the renderer --allow-plain-passwords",
	BalancerCannotVerify: ofRisk + `, {{if .left_out}}because{{else}}although{{end}} it cannot verify the TLS certificate there` + withAnswer +
		"; fix: let the balancer's host trust the certificate's authority, or see docs/operate/traffic.md#tls-for-jmap-and-webdav",
	BalancerMixesStores: theBalancer + ` has one port for {{list .backends}} on {{list .nodes}}, which have different stores, so mail can land where its user does not read it` +
		"; fix: give the renderer one of {{.flags}}" + ifRoutesMail,
	BalancerLacksStore: theBalancer + ` has no port for {{list .backends}}, because it must not guess which store gets the clients` +
		"; fix: choose the store in the renderer's flags, as in {{.flags}}" + ifRoutesMail,
	BalancerAwaitsStart: ofRisk + `: the daemon takes the PROXY header only after its next start, and until then it {{if .left_out}}would test{{else}}tests{{end}} SPF with the balancer's address` +
		"; fix: restart it with `roster maintenance run`",
	OldPortTrustsBalancer: ofDaemon + ` has the balancer {{list .balancers}} in {{.list}}, and no renderer reports that this balancer has left port {{list .ports}}, where each of its clients gets the same trust` +
		"; fix: let the balancer send the PROXY header to port {{list .header_ports}}, and then remove it from {{.list}}, or let `roster endpoint enable` write its config" + ifOnlyChecks,
	DaemonTrustsBalancer: ofDaemon + ` has a balancer in {{.list}}, and no port with the PROXY header for {{list .services}}, so each client of that balancer gets the same trust` +
		"; fix: " + setUpHeader + ", or remove the balancer from {{.list}}" + ifOnlyChecks,
	HeaderPortUnguarded: ofDaemon + ` takes a PROXY header from any host at port {{list .ports}}, because the firewall rule is missing, so a stranger can pose as a trusted host` +
		"; fix: " + setUpHeader,
}

// OfBalancerRisk returns the reason for a risk that a renderer has found. name is that of the balancer, or "".
func OfBalancerRisk(name string, risk *v1.BalancerRisk) *v1.Reason {
	args := []string{
		"name", name, "backends", List(risk.GetBackends()), "nodes", List(risk.GetNodes()), "left_out", Flag(risk.GetLeftOut()),
		"template", Flag(risk.GetOfTemplate()), "smtp", Flag(risk.GetOfSmtp()),
	}
	detail, obstacle := risk.GetDetail(), risk.GetObstacle()
	switch risk.GetKind() {
	case v1.RiskKind_RISK_KIND_TRUSTED:
		return quoting(New(BalancerIsTrusted, append(args, "list", detail)...), obstacle)
	case v1.RiskKind_RISK_KIND_ONE_ADDRESS:
		return quoting(New(BalancerHidesClients, args...), obstacle)
	case v1.RiskKind_RISK_KIND_PLAIN_PASSWORDS:
		return quoting(New(BalancerSendsPlain, args...), obstacle)
	case v1.RiskKind_RISK_KIND_UNVERIFIED:
		return quoting(New(BalancerCannotVerify, args...), detail)
	case v1.RiskKind_RISK_KIND_MIXED_STORES:
		return New(BalancerMixesStores, append(args, "flags", detail)...)
	case v1.RiskKind_RISK_KIND_WHICH_STORE:
		return New(BalancerLacksStore, append(args, "flags", detail)...)
	case v1.RiskKind_RISK_KIND_AWAITS_START:
		return New(BalancerAwaitsStart, args...)
	default:
		return New(BalancerMayBeTrusted, args...)
	}
}

// quoting adds a renderer's own words to a reason, if there are any.
func quoting(r *v1.Reason, text string) *v1.Reason {
	if text == "" {
		return r
	}
	return With(r, Quote(text))
}
