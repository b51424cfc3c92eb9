package reasons

// Reasons to refuse a command. Callers get the code with the error. docs/reference/api.md
// says what to do about each code.
const (
	Invalid              = "INVALID"
	Internal             = "INTERNAL"
	NotInitialised       = "NOT_INITIALISED"
	AlreadyInitialised   = "ALREADY_INITIALISED"
	RequestIDInvalid     = "REQUEST_ID_INVALID"
	RequestIDReused      = "REQUEST_ID_REUSED"
	RequestIDTooOld      = "REQUEST_ID_TOO_OLD"
	RequestIDAhead       = "REQUEST_ID_AHEAD"
	StaleRevision        = "STALE_REVISION"
	StaleBasis           = "STALE_BASIS"
	ChangedWhilePlanning = "CHANGED_WHILE_PLANNING"
	StaleGeneration      = "STALE_GENERATION"
	StaleReport          = "STALE_REPORT"
	WrongCluster         = "WRONG_CLUSTER"
	RevisionNotKept      = "REVISION_NOT_KEPT"
	NoNode               = "NO_SUCH_NODE"
	NodeRemoved          = "NODE_REMOVED"
	NodeInUse            = "NODE_IN_USE"
	OtherInstance        = "OTHER_INSTANCE"
	NoMember             = "NO_SUCH_MEMBER"
	MemberExists         = "MEMBER_EXISTS"
	LastMember           = "LAST_MEMBER"
	SchemaNotRead        = "SCHEMA"
	AgentsTooOld         = "AGENTS_TOO_OLD"
	Full                 = "FULL"
	FreezeExists         = "FREEZE_EXISTS"
	NoFreeze             = "NO_SUCH_FREEZE"
	Observes             = "OBSERVES"
	Acts                 = "ACTS"
	NotAhead             = "NOT_AHEAD"
	NothingFailed        = "NOTHING_FAILED"
	QueueCannotMove      = "QUEUE_CANNOT_MOVE"
	QueueTargetUnfit     = "QUEUE_TARGET_UNFIT"
	AgentRunsStalwart    = "AGENT_RUNS_STALWART"
	QueueMoveRuns        = "QUEUE_MOVE_RUNS"
	NoQueueMove          = "NO_QUEUE_MOVE"
	NoTopology           = "NO_TOPOLOGY"
	NotAsked             = "NOT_ASKED"
	StaleOrder           = "STALE_ORDER"
	StaleEpoch           = "STALE_EPOCH"
	NoRollout            = "NO_ROLLOUT"
	NotPaused            = "NOT_PAUSED"
	Aborting             = "ABORTING"
	NothingBefore        = "NOTHING_BEFORE"
	Unsettled            = "UNSETTLED"
	NeedsAllowBelowFloor = "NEEDS_ALLOW_BELOW_FLOOR"
	StaleAuthorities     = "STALE_AUTHORITIES"
	NoToken              = "NO_SUCH_TOKEN"
	TokenExists          = "TOKEN_EXISTS"
	TokenUnknown         = "TOKEN_UNKNOWN"
	TokenWrongKind       = "TOKEN_WRONG_KIND"
	TokenExpired         = "TOKEN_EXPIRED"
	TokenUsedUp          = "TOKEN_USED_UP"
)

var refusalTexts = map[string]string{
	Invalid:              `the request is not valid`,
	Internal:             `internal error in Roster`,
	NotInitialised:       "the cluster is not initialised; run `roster init` on its first member",
	AlreadyInitialised:   `the cluster is initialised already, as {{.name}}`,
	RequestIDInvalid:     `request id {{.id}} is not valid: it must be a UUID (a UUIDv7 if the cluster uses schema 1 or 2); fix: send such an id, or leave request_id out`,
	RequestIDReused:      `request id {{.id}} was used before for another request; make a new id for each request`,
	RequestIDTooOld:      `request id {{.id}} is so old that Roster no longer knows whether it did the request; check that yourself, and repeat the request with a new id if needed`,
	RequestIDAhead:       `request id {{.id}} is more than a day ahead of the clock of the cluster, {{.time}}; set the clock of the host that made it`,
	StaleRevision:        `the topology is at revision {{.revision}}, not {{.expected}}; read the current topology, and plan again`,
	StaleBasis:           `the topology or some nodes changed since the plan was made; plan again`,
	ChangedWhilePlanning: `the topology or the node changed while the leader planned; try again`,
	StaleGeneration:      "the services of {{.node}} have changed since you looked (`generation` is {{.generation}}, not {{.expected}}); look again",
	StaleReport:          `this report of {{.node}} is out of date: it is about change {{.reported}}, and the node has already reported change {{.generation}}`,
	WrongCluster:         `the request is for another cluster`,
	RevisionNotKept:      "topology revision {{.revision}} is not stored; `roster topology history` shows the stored revisions",
	NoNode:               "there is no node {{.node}}; `roster node list` shows all nodes",
	NodeRemoved:          `this agent of {{.node}} was removed or replaced; to bring its host back, move its data directory away and give it another id`,
	NodeInUse:            "{{.node}} is in use: {{if .assignments}}it still has {{plural .assignments \"assigned service\"}}; use --drain, or --force{{else if .down}}it is not down; use --drain, stop its agent first, or use --force{{else}}its agent{{with .address}} at {{.}}{{end}} still runs; stop that agent, use another id, or run `roster node replace`{{end}}",
	OtherInstance:        `another agent is registered as {{.node}} now, so Roster ignores the reports of this agent`,
	NoMember:             "there is no member {{.member}}; `roster member list` shows all members",
	MemberExists:         `member {{.member}} has the same {{.field}}; use another one, or remove that member first`,
	LastMember:           `member {{.member}} is the last one; a cluster keeps at least one`,
	SchemaNotRead:        "this needs schema {{.schema}}, which {{with .members}}{{list .}}{{else}}a member{{end}} cannot use yet; fix: {{with .keys}}remove {{list .}} from the file, or {{end}}upgrade every member, and start it without --max-schema",
	AgentsTooOld:         unshown("capability") + "the agent on {{list .nodes}} is too old for this; fix: upgrade Roster there, and restart the agent",
	Full: `there are {{.count}} {{.kind}}{{with .identity}} of {{.}}{{end}} already, and no more are allowed; remove one first` +
		"{{if eq .kind \"verifiers\"}}; fix: as an operator, run `roster verify forget NAME`{{end}}" +
		"{{if eq .kind \"renderers\"}}; fix: as an operator, run `roster endpoint forget NAME`{{end}}",
	FreezeExists:         `there is a freeze with the id {{.id}} already; use another one`,
	NoFreeze:             "there is no such freeze{{with .id}}: {{.}}{{end}}{{with .scope}} of {{.}}{{end}}; `roster freeze list` shows all freezes",
	Observes:             "{{.node}} only observes, so its agent stops nothing; run `roster node activate {{.node}}` first, or stop its services on the host",
	Acts:                 "{{.node}} has `mode: act` in its agent's config; write `mode: observe` there, or run `roster freeze --scope node:{{.node}}`",
	NothingFailed:        "{{or .service \"no service\"}} {{if .service}}did not fail{{else}}failed{{end}} on {{.node}}, so there is nothing to try again; `roster node get {{.node}}` shows its services",
	NotAhead:             `the agent of {{.node}} already takes orders from the cluster`,
	NoTopology:           `the cluster has no topology yet, so there is no plan to approve or reject`,
	NotAsked:             `policy.{{.policy}} is {{.automation}}, so its plans need no approval`,
	StaleOrder:           `the rollout of revision {{.revision}} has changed meanwhile (its order is now {{.order}}); look at it again`,
	StaleEpoch:           unshown("epoch", "next") + `the cluster has been restored or recovered meanwhile`,
	NoRollout:            "no rollout is in progress; `roster freeze` stops what Roster does by itself, and `roster topology rollback` goes back to an older revision",
	NotPaused:            "the rollout is not paused; `roster rollout status` says what it waits for",
	Aborting:             `the rollout is already aborted, and is going back to revision {{.revision}}`,
	NothingBefore:        "there is nothing to go back to: {{if .revision}}the topology is still at revision {{.revision}}, as before the rollout{{else}}there was no topology before, or only a drain is in progress; `roster node undrain` cancels a drain{{end}}",
	Unsettled:            `the rollout of revision {{.revision}} is paused, or its canary has not passed`,
	StaleAuthorities:     `the certificate authorities changed meanwhile; try again`,
	NoToken:              "there is no join token {{.token}}; `roster token list` shows those that can be used",
	TokenExists:          `there is a join token with the id {{.token}} already; create another one`,
	TokenUnknown:         "the cluster does not know this join token; it was revoked, or belongs to another cluster; create one with `roster token create`",
	TokenWrongKind:       "the join token is for {{if eq .kind \"member\"}}members; run `roster join`{{else}}agents; run `roster agent join`{{end}}, or create another one",
	TokenExpired:         "the join token expired at {{.since}}; create another one with `roster token create`",
	TokenUsedUp:          "the join token has reached its limit of {{plural .count \"use\"}}; create another one with `roster token create`",
	NeedsAllowBelowFloor: `the operator did not allow the rollout of revision {{.revision}} to break a floor`,

	QueueCannotMove: `the queue of {{.node}} cannot move, because {{if eq .why "down"}}the node is down; fix: start its agent` +
		`{{else if eq .why "passive"}}its agent only observes, or its host has a freeze file; fix: activate the node, or remove its freeze file` +
		`{{else if eq .why "several"}}several daemons have messages{{with .names}}: {{list .}}{{end}}; fix: choose one with --daemon` +
		"{{else if eq .why \"serves\"}}the node still serves {{or .service \"SMTP\"}}, and could get the messages back; fix: run `roster node drain {{.node}}` first" +
		"{{else}}its agent knows no way to move {{with .daemon}}the queue of daemon {{.}}{{else}}this queue{{end}}; fix: upgrade the agent; in its config, the mail server needs `preset: postfix` or the command `move_queue`{{end}}",
	QueueTargetUnfit: `{{.node}} cannot take the queue, because {{if eq .why "same"}}the queue is already on that node{{else if eq .why "drains"}}it is drained, or its own queue moves` +
		`{{else if eq .why "uncompared"}}it has no Postfix whose transports and TLS policies its agent can compare` +
		`{{else if eq .why "sends"}}smtp-outbound is sick or does not run there{{else}}it has no suitable SMTP endpoint (ready, reachable from other hosts, no implicit TLS, no PROXY header){{end}}; fix: choose another node` +
		`{{if eq .why "uncompared"}}. If you accept that mail may get weaker TLS or bounce there, add --allow-other-tls and --allow-other-transport{{end}}`,
	AgentRunsStalwart: "the agent of {{.node}} runs its Stalwart, so nothing else would restart that process after a crash; " +
		"fix: first run `roster agent give-back` on that host. If Stalwart has no unit there, run `roster node drain {{.node}} --wait`",
	QueueMoveRuns: "the queue of {{.node}} already moves to {{.to}}; fix: wait, or run `roster queue move {{.node}} --cancel`",
	NoQueueMove:   `no queue move from {{.node}} is in progress`,
}
