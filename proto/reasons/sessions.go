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
	SessionsUneven: `{{.node}} has {{amount .sessions}} sessions of {{.service}}, where its share is {{amount .share}}` +
		`{{with .others}}; {{list .}} {{if several .}}are{{else}}is{{end}} far above {{if several .}}theirs{{else}}its own{{end}} too{{end}}` +
		`{{with .room}}; {{list .}} {{if several .}}have{{else}}has{{end}} room{{end}}`,
	SessionsStay: "open sessions stay where they are; fix: give {{.service}} {{if not .idle}}`drain_idle: 30s` and {{end}}`rebalance_sessions: true` in the topology",
	SessionsRebalancing: `quiet sessions are being ended, so that their clients move: {{amount .ended}} so far, and about {{amount .surplus}} more must move` +
		`{{if .slow}}; fewer end, since logins are slow{{end}}`,
	SessionsAwaitClients: `no more sessions are ended for now`,
	SessionsWait: `{{if .plan}}no session is ended{{else}}the sessions are evened out later{{end}}{{with .details}} ({{join . "; "}}){{end}}` +
		"{{with .plan}}; fix: read `roster plan show {{.}}`, and set the policy to `approve` or `auto`{{end}}",
	SessionsNeedPlan:     "a plan to end quiet sessions needs your approval; fix: run `roster plan show {{.plan}}`, then `roster plan approve {{.plan}}` or `roster plan reject {{.plan}}`",
	SessionsRejected:     "no session is ended, because plan {{.plan}} was rejected; fix: to allow that, run `roster plan approve {{.plan}}`",
	SessionsPlan:         `the plan ends quiet sessions of {{.service}} on the full nodes, at most a tenth at a time, so that about {{amount .surplus}} of their clients can move`,
	SessionsBeganToEnd:   `at {{.since}}, Roster began to end quiet sessions of {{.service}} on {{list .nodes}}{{with .details}}; its reason was: {{join . "; "}}{{end}}`,
	SessionsEnded:        `by {{.until}}, Roster had ended {{amount .ended}} of the sessions of {{.service}}, and {{with .details}}stopped: {{join . "; "}}{{else}}the sessions were even{{end}}`,
	SessionOrdersUnknown: `no session of {{.service}} ends on {{list .nodes}}, whose agents do not know rebalance_sessions; fix: upgrade Roster there, and restart the agent`,
	SessionsStopped: `no more sessions are ended until the nodes or the topology change{{with .details}} ({{join . "; "}}){{end}}; ` +
		`fix: {{if .steering}}check that logins work on the emptier nodes, and that clients may go to any node, then {{end}}` +
		"run `roster node retry {{.node}}` to try again",
	NodesChanged:   `the topology has changed, or a node has joined, left or restarted, or was retried`,
	ChangeIsRecent: `the last change or pause was less than {{.duration}} ago`,
	WorkIsUnderWay: `a {{.during}} is under way`,
	PeerNotReady:   `{{.service}} on {{.node}} is sick, stopped or still starting`,
	BalancerLags:   `the balancer {{.name}} does not run its newest file`,
	AgentEndsNoSessions: `the agent of {{.node}} ends no quiet sessions: {{if eq .why "old"}}it is too old` +
		`{{else if eq .why "protocol"}}they may wait for the confirmation of a message` +
		`{{else if eq .why "shared_port"}}another service has the same port{{else}}its log has the error{{end}}`,
	ClientsDoNotMove: `after {{plural .ended "ended session"}}, too few clients came to the emptier nodes and stayed`,
	FewQuietSessions: `too few sessions were quiet for {{.idle}}`,
	EvenedOutOnce:    `Roster has already evened them out once since the last change`,
}
