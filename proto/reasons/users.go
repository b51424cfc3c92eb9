package reasons

// The users of Dovecot on shared files.
const (
	UsersMixed        = "USERS_MIXED"
	SecondDovecot     = "SECOND_DOVECOT"
	DovecotMayRun     = "DOVECOT_MAY_RUN"
	UsersOffline      = "USERS_OFFLINE"
	UsersMove         = "USERS_MOVE"
	UsersArrive       = "USERS_ARRIVE"
	UsersRegroup      = "USERS_REGROUP"
	UsersStayOn       = "USERS_STAY_ON"
	UsersStillOpen    = "USERS_STILL_OPEN"
	UsersStranded     = "USERS_STRANDED"
	UsersOnNode       = "USERS_ON_NODE"
	UsersNotBegun     = "USERS_NOT_BEGUN"
	UserHostLost      = "USER_HOST_LOST"
	UserHostSilent    = "USER_HOST_SILENT"
	UserHostFails     = "USER_HOST_FAILS"
	OldUserHost       = "OLD_USER_HOST"
	OwnersUnknown     = "OWNERS_UNKNOWN"
	NoNodeForUsers    = "NO_NODE_FOR_USERS"
	NoUserGuard       = "NO_USER_GUARD"
	SamePeerAddress   = "SAME_PEER_ADDRESS"
	UserReportIgnored = "USER_REPORT_IGNORED"
	PeerUnreached     = "PEER_UNREACHED"
	PeerUntrusted     = "PEER_UNTRUSTED"
	FenceAssumed      = "FENCE_ASSUMED"
	NoFence           = "NO_FENCE"
	FenceFailed       = "FENCE_FAILED"
	FenceUntested     = "FENCE_UNTESTED"
	FenceTestFails    = "FENCE_TEST_FAILS"
	HostNotOff        = "HOST_NOT_OFF"
)

const (
	userShare      = `{{.percent}} % of the users of store {{.store}}`
	keepUsersApart = "add the lines that `roster agent check` prints to Dovecot's config, and give its pool `users: by-name`; " +
		"or, if your own proxy keeps each user on one node, write `user_proxy: true` in the agent's config"
	fenceByHand = "power the host off" + thenConfirm
	thenConfirm = ", and only then run `roster node fenced {{if .node}}{{.node}}{{else if several .nodes}}NODE{{else}}{{.nodes}}{{end}}`; " +
		"if the host is still on, that command corrupts mailboxes"
)

var userTexts = map[string]string{
	UsersMixed: `Dovecot corrupts mailboxes on store {{.store}} if two nodes open the same user's mailbox; fix: ` +
		"{{if .asked}}let `users` begin, which needs each node of the store up and activated{{else}}" + keepUsersApart + "{{with .nodes}} on {{list .}}{{end}}{{end}}",
	SecondDovecot: `{{nodes .}} must not serve beside another node, because two Dovecots corrupt the mailboxes that they share; fix: ` + keepUsersApart,
	DovecotMayRun: `no spare starts, because {{.node}} may still have mailboxes open; ` +
		"fix: bring {{.node}} back; if you cannot, power the host off, and only then run `roster node remove --force {{.node}}`",
	UsersOffline: userShare + ` {{if .maybe}}may be{{else}}are{{end}} offline`,
	UsersMove:    userShare + ` {{if .details}}wait to move to another node: {{join .details "; "}}{{else}}move {{with .node}}from {{.}} {{end}}to another node{{end}}`,
	UsersArrive:  `other nodes are taking these users over`,
	UsersRegroup: `all clients of store {{.store}} are disconnected one time; afterwards ` +
		`{{if .on}}only one node opens each user's mailbox{{else}}every node may open every mailbox, and that corrupts mailboxes unless a proxy keeps each user on one node{{end}}`,
	UsersStayOn:    "store {{.store}} keeps `users: {{.grouping}}`, although the topology does not say so; fix: apply a topology with that key, or with `users: off`",
	UsersStillOpen: "{{.node}} has not confirmed yet that it has closed the mailboxes of these users{{if .stuck}}; fix: if that lasts, " + fenceByHand + "{{end}}",
	UsersStranded:  `the users of {{list .nodes}} stay offline until an operator acts`,
	UsersOnNode:    "{{.percent}} % of the users would be offline without {{.node}}; fix: run `roster node drain {{.node}} --wait` first",
	UsersNotBegun:  `{{.service}} starts on {{.node}} as soon as Dovecot there has begun to refuse the users of other nodes`,
	UserHostLost: `{{.node}} {{if .details}}is lost and was not powered off (fenced), because {{join .details "; "}}{{else}}does not answer{{end}}` +
		`{{with .by}}; {{.}} is powering it off{{end}}{{if .details}}; fix: bring {{.node}} back; if you cannot, ` + fenceByHand + `{{end}}`,
	UserHostSilent: `the users of {{nodes .}} cannot move to other nodes, because no agent reports from there; fix: repair the agent; if you cannot, ` + fenceByHand,
	UserHostFails:  `Dovecot is sick or stopped on {{.node}}`,
	OldUserHost:    `the old machine of {{.node}} may still have mailboxes open; fix: power off the old machine, not the new one with the same name` + thenConfirm,
	OwnersUnknown: `Roster moves no user of store {{.store}} until {{with .nodes}}{{nodes $ "reports its" "report their"}}{{else}}the agents report their{{end}} users` +
		`{{if .nodes}}; fix: start the agent; if you cannot, ` + fenceByHand + `{{end}}`,
	NoNodeForUsers: `no ready node can take these users`,
	NoUserGuard: `{{nodes .}} {{if .runs}}can open the mailboxes of other nodes' users{{else}}cannot get users{{end}}{{with .details}}: {{join . "; "}}{{else}}; ` +
		"fix: run `roster agent check` there; the node needs Roster's guard in Dovecot's config, a current agent, `preset: dovecot` and a shared `storage`{{end}}",
	NoFence: `{{if eq .cause "no_command"}}no other agent has ` + "a `fence` command" + `{{else if eq .cause "policy"}}the policy leaves repairs to an operator` +
		`{{else}}the node's name may belong to another machine by now{{end}}`,
	SamePeerAddress: "{{.node}} has the address {{.address}} too; fix: give each node its own `peer_address`",
	UserReportIgnored: `Roster ignores the agent's report of its users, because the report {{with .node}}is for the host of {{.}}{{else}}has an impossible version{{end}}; ` +
		`fix: reboot its host, and revoke its certificate if that does not help`,
	PeerUnreached: `{{list .nodes}} cannot pass sessions to {{.peer}}, which is overloaded or behind a firewall; ` +
		`fix: let the other nodes reach its peer ports, which begin at {{.address}}`,
	PeerUntrusted: `Dovecot on {{list .nodes}} does not trust {{.peer}}, so it does not see the real addresses of clients from there; fix: reload Dovecot, and set login_trusted_networks only above Roster's include`,
	FenceAssumed:  "this answer assumes that the agents have a `fence` command; without one, the users of a lost node stay offline until an operator acts",
	FenceFailed:   "the `fence` command has failed{{with .details}} ({{join . \"; \"}}){{end}}",
	FenceUntested: "the command that powers off {{list .nodes}} (`fence`) is untested; fix: add `fence_test` to the config of each agent",
	FenceTestFails: `the fence command that powers off {{list .peers}} fails its test on {{list .nodes}}{{with .details}} ({{join . "; "}}){{end}}; ` +
		"fix: repair the fence until `roster agent check` passes there",
	HostNotOff: `{{.node}} is not {{if eq .cause "unknown_host"}}a node with users of Dovecot; fix: use the name that ` + "`roster status`" + ` gives` +
		`{{else}}off: its {{if eq .cause "heard"}}agent still reports{{else}}Dovecot answers other nodes{{end}}; fix: power it off, wait some seconds, and try again{{end}}`,
}
