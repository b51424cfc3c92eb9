package reasons

// Faults of the programs that keep a balancer's file current, and refusals about them.
const (
	BalancerFails       = "BALANCER_FAILS"
	BalancerHasNoNode   = "BALANCER_HAS_NO_NODE"
	ServersDisabled     = "SERVERS_DISABLED"
	RendererFailing     = "RENDERER_FAILING"
	RendererSilent      = "RENDERER_SILENT"
	RendererLockedOut   = "RENDERER_LOCKED_OUT"
	BalancerHolds       = "BALANCER_HOLDS"
	RendererExists      = "RENDERER_EXISTS"
	RendererOfOtherHost = "RENDERER_OF_OTHER_HOST"
	HostIsTrusted       = "HOST_IS_TRUSTED"
	NoRenderer          = "NO_SUCH_RENDERER"
)

const (
	ifRendererIsGone = ", or run `roster endpoint forget {{.name}}` if that balancer no longer exists"
	workingBalancers = `{{if .total}}; {{.working}} of {{.total}} balancers {{if eq .working "1"}}works{{else}}work{{end}}{{end}}`
	tryFromBalancer  = "connect from the balancer's host to the service, and look for what is in the way, such as a firewall or a ban"
	enableServers    = "enable each server that HAProxy's `show stat` lists as MAINT, as in `enable server {{.server}}`"
)

var rendererTexts = map[string]string{
	BalancerFails: `the balancer {{.name}} {{if eq .how "unreached"}}does not answer` +
		`{{else if eq .how "stalled"}}lets clients wait{{else}}does not listen{{end}}` +
		` at port{{if several .ports}}s{{end}} {{list .ports}}` + workingBalancers +
		`; fix: {{if eq .how "unreached"}}start its host{{else if eq .how "stalled"}}read its log for a limit that it has reached, or restart it` +
		`{{else}}start it, and read its log{{end}}` + ifRendererIsGone,
	BalancerHasNoNode: `the balancer {{.name}} can use none of the ready nodes for {{list .services}}` +
		`{{if .server}}, because an operator has disabled them there{{end}}` + withAnswer + workingBalancers +
		"; fix: {{if .server}}" + enableServers + "{{else}}" + tryFromBalancer + "{{end}}",
	ServersDisabled: `an operator has disabled {{list .services}} on {{list .nodes}} in the balancer {{.name}}` +
		"{{if .all}}, which leaves it no ready node{{end}}; fix: " + enableServers,
	RendererFailing:   `the balancer {{.name}} does not use the current config from Roster`,
	RendererSilent:    "the balancer {{.name}} may have an old config, because roster-render on its host has not reported since {{.since}}; fix: read `journalctl -u roster-render` there" + ifRendererIsGone,
	RendererLockedOut: "the balancer {{.name}} gets no new config, because the certificate of {{.identity}} was revoked; fix: run `roster endpoint enable` there with a new token" + ifRendererIsGone,
	BalancerHolds: "the drain of {{.service}} on {{.node}} waits, because the balancer {{.name}} " +
		"{{if .old_config}}may have an old config{{else}}can use no other node for it{{end}}; fix: repair the fault that `roster status` names for it" + ifRendererIsGone,
	RendererExists:      "{{.identity}} already uses the balancer name {{.name}}; fix: choose another --name, or run `roster endpoint forget {{.name}}`",
	HostIsTrusted:       "the name {{.name}} belongs to a host that has joined with another kind of token; fix: choose another --name, or run `roster certs revoke {{.party}}` if that host no longer exists",
	RendererOfOtherHost: "another host has joined as {{.name}}; fix: choose another --name, or run `roster certs revoke {{.party}}` if that host no longer exists",
	NoRenderer:          `no balancer has reported with the name {{.name}}`,
}
