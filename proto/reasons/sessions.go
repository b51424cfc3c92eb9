package reasons

// Sessions that are spread unevenly over the nodes of a service.
const (
	SessionsUneven       = "SESSIONS_UNEVEN"
	SessionsStay         = "SESSIONS_STAY"
	SessionsRebalancing  = "SESSIONS_REBALANCING"
	SessionsAwaitClients = "SESSIONS_AWAIT_CLIENTS"
	SessionsWait         = "SESSIONS_WAIT"
	SessionsNeedPlan     = "SESSIONS_NEED_PLAN"
	SessionsRejected     = "SESSIONS_REJECTED"
	SessionsPlan         = "SESSIONS_PLAN"
	SessionsBeganToEnd   = "SESSIONS_BEGAN_TO_END"
	SessionsEnded        = "SESSIONS_ENDED"
	SessionOrdersUnknown = "SESSION_ORDERS_UNKNOWN"
	SessionsStopped      = "SESSIONS_STOPPED"
	ChangeIsRecent       = "CHANGE_IS_RECENT"
	NodesChanged         = "NODES_CHANGED"
	WorkIsUnderWay       = "WORK_IS_UNDER_WAY"
	PeerNotReady         = "PEER_NOT_READY"
	BalancerLags         = "BALANCER_LAGS"
	AgentEndsNoSessions  = "AGENT_ENDS_NO_SESSIONS"
	ClientsDoNotMove     = "CLIENTS_DO_NOT_MOVE"
	FewQuietSessions     = "FEW_QUIET_SESSIONS"
	EvenedOutOnce        = "EVENED_OUT_ONCE"
)

var sessionTexts = map[string]string{
	SessionsUneven: `{{.node}} has {{amount .sessions}} sessions of {{.service}}, but its fair share is {{amount .share}}` +
		`{{with .others}}; {{list .}} also {{if several .}}have{{else}}has{{end}} far too many{{end}}` +
		`{{with .room}}; {{list .}} {{if several .}}have{{else}}has{{end}} room{{end}}`,
	SessionsStay: "Roster does not move open sessions to other nodes; fix: give {{.service}} {{if not .idle}}`drain_idle: 30s` and {{end}}`rebalance_sessions: true` in the topology",
	SessionsRebalancing: `Roster is ending quiet sessions, so that their clients move to other nodes: it has ended {{amount .ended}}, and about {{amount .surplus}} more must move` +
		`{{if .slow}}; Roster goes slowly, because logins are slow{{end}}`,
	SessionsAwaitClients: `Roster ends no more sessions for now`,
	SessionsWait: `Roster {{if .plan}}ends no sessions{{else}}will even out the sessions later{{end}}{{with .details}} ({{join . "; "}}){{end}}` +
		"{{with .plan}}; fix: read `roster plan show {{.}}`, and set the policy to `approve` or `auto`{{end}}",
	SessionsNeedPlan:     "a plan to end quiet sessions needs your approval; fix: run `roster plan show {{.plan}}`, then `roster plan approve {{.plan}}` or `roster plan reject {{.plan}}`",
	SessionsRejected:     "Roster ends no sessions, because plan {{.plan}} was rejected; fix: to let Roster end sessions, run `roster plan approve {{.plan}}`",
	SessionsPlan:         `the plan ends quiet sessions of {{.service}} on the busiest nodes, at most a tenth of the sessions at a time, so that about {{amount .surplus}} of their clients can move`,
	SessionsBeganToEnd:   `at {{.since}}, Roster began to end quiet sessions of {{.service}} on {{list .nodes}}{{with .details}}, because {{join . "; "}}{{end}}`,
	SessionsEnded:        `Roster ended {{amount .ended}} {{.service}} session{{if ne .ended "1"}}s{{end}} to even out the load, and {{if .details}}stopped early{{else}}finished{{end}} at {{.until}}{{with .details}}: {{join . "; "}}{{end}}`,
	SessionOrdersUnknown: `Roster cannot even out the sessions of {{.service}} on {{list .nodes}}, because the agents there are too old for rebalance_sessions; fix: upgrade Roster there, and restart the agent`,
	SessionsStopped: `Roster ends no more sessions until the nodes or the topology change{{with .details}} ({{join . "; "}}){{end}}; ` +
		`fix: {{if .steering}}check that logins work on the emptier nodes, and that clients may go to any node, then {{end}}` +
		"run `roster node retry {{.node}}` to try again",
	NodesChanged:   `the topology has changed, or a node has joined, left or restarted, or was retried`,
	ChangeIsRecent: `the last change or pause was less than {{.duration}} ago`,
	WorkIsUnderWay: `a {{.during}} is under way`,
	PeerNotReady:   `{{.service}} on {{.node}} is sick, stopped or still starting`,
	BalancerLags:   `the balancer {{.name}} does not use its newest config yet`,
	AgentEndsNoSessions: `the agent of {{.node}} does not end quiet sessions: {{if eq .why "old"}}the agent is too old` +
		`{{else if eq .why "protocol"}}such a session may be waiting for the confirmation of a message` +
		`{{else if eq .why "shared_port"}}another service has the same port{{else}}the agent's log says why{{end}}`,
	ClientsDoNotMove: `Roster ended {{plural .ended "session"}}, but too few of those clients moved to the emptier nodes and stayed there`,
	FewQuietSessions: `too few sessions were quiet for {{.idle}}`,
	EvenedOutOnce:    `Roster has already evened out the sessions once since the last change`,
}
