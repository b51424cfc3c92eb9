package reasons

import "strings"

// Versions and queues of daemons.
const (
	DaemonVersions    = "DAEMON_VERSIONS"
	VersionUnknown    = "VERSION_UNKNOWN"
	NeedsRestart      = "NEEDS_RESTART"
	NeedsReload       = "NEEDS_RELOAD"
	SeriesConflict    = "SERIES_CONFLICT"
	PushRepeated      = "PUSH_REPEATED"
	PushMissing       = "PUSH_MISSING"
	QueueLeft         = "QUEUE_LEFT"
	QueueDestination  = "QUEUE_DESTINATION"
	QueueNotListed    = "QUEUE_NOT_LISTED"
	QueueNotFlushed   = "QUEUE_NOT_FLUSHED"
	QueueMoving       = "QUEUE_MOVING"
	QueueRelayRefused = "QUEUE_RELAY_REFUSED"
	QueueStays        = "QUEUE_STAYS"
	QueueMayMove      = "QUEUE_MAY_MOVE"
	QueueKept         = "QUEUE_KEPT"
	QueueWillMove     = "QUEUE_WILL_MOVE"
	QueueHoldsWork    = "QUEUE_HOLDS_WORK"
)

var daemonTexts = map[string]string{
	DaemonVersions: `{{.software}} runs in several versions{{with .details}}: {{join . "; "}}{{end}}`,
	VersionUnknown: `the version of {{.software}} on {{list .nodes}} is unknown`,
	NeedsRestart:   `{{.software}} on {{list .nodes}} needs a restart, because its program on disk is newer{{with .version}} ({{.}}){{end}}`,
	NeedsReload:    `{{.software}} on {{list .nodes}} needs a reload or a restart, because its config on disk is newer`,
	SeriesConflict: `Stalwart {{series .series}} {{if .running}}runs{{else}}must not start{{end}} on {{.node}}{{if .running}}, but{{else}}, because{{end}} {{list .nodes}} {{if several .nodes}}have{{else}}has{{end}} Stalwart {{series .other}} ` +
		`on {{with .store}}store {{.}}{{else}}the same store{{end}}; these versions destroy data if they share a store; ` +
		`fix: {{if .running}}stop one of them now; {{end}}install the same version on all these nodes while Stalwart is stopped on all of them, and remove nodes that no longer exist`,
	PushRepeated: `push notifications arrive {{.processes}} times, because push shard {{.shard}}{{with .store}} of store {{.}}{{end}} runs on {{list .nodes}}; ` +
		"fix: {{if .unlisted}}use `driver: stalwart` with the service `push` on {{list .unlisted}}{{if not .placed}}, and give it a pool{{end}}" +
		"; Roster cannot move `push` if Stalwart runs in a container" +
		"{{else if not .placed}}give `push` a pool with `count: 1` and `shared: true`" +
		"{{else if .old}}Stalwart on {{list .old}} needs a new process: run `roster maintenance run`" +
		"{{else}}if `push` is moving to another node, wait some seconds; otherwise look for a freeze or a sick node{{end}}",
	PushMissing: `some users get no push notifications, because no known process runs push {{if several .shards}}shards{{else}}shard{{end}} {{list .shards}} of {{.total}}` +
		`{{with .store}} on store {{.}}{{end}}{{with .unknown}} (the shards on {{list .}} are unknown){{end}}; ` +
		"fix: let a node serve `push` with Stalwart's pushShardsTotal at 2, or start one process for each shard",
	QueueLeft: `the queue of {{.daemon}} on {{.node}} has {{if .partial}}at least {{end}}{{plural .messages "message"}}` +
		`{{with .deferred}}, {{.}} deferred{{end}}{{with .held}}, {{.}} held{{end}}` +
		`{{if .age}}, the oldest is {{.age}} old{{else if .since}}, the oldest from {{.since}}{{end}}{{with .details}}: {{join . "; "}}{{end}}`,
	QueueDestination: `{{.messages}} for {{.domain}}{{with .details}} ({{join . "; "}}){{end}}`,
	QueueNotListed:   `Roster cannot list the queue of {{.daemon}} on {{.node}}`,
	QueueNotFlushed:  `Roster cannot tell {{.daemon}} on {{.node}} to deliver its queue`,
	QueueMoving:      `the queue of {{.node}} moves to {{.to}}{{with .messages}}, {{plural . "message"}} left{{end}}`,
	QueueRelayRefused: `{{.to}} refuses to relay mail for {{.node}}{{with .details}} ({{join . "; "}}){{end}}; ` +
		`fix: let {{.to}} relay for the address of {{.node}}, in Postfix with mynetworks, and move the queue again`,
	QueueKept:     `{{.node}} keeps {{left "" "" .messages}} on its disk during the work`,
	QueueWillMove: `{{.node}} has {{left "" "" .messages}}, and moves them to another node before the work`,
	QueueHoldsWork: `{{.node}} has {{left "" "" .messages}}; the maintenance stops if this queue is not empty {{.delay}} after the drain begins; fix: ` +
		"{{if eq .why \"agent\"}}upgrade its agent, which does not know --queue, or use `roster queue move` during the drain" +
		"{{else if eq .why \"deliveries\"}}give its daemon a command `list_queue`, because --queue keep needs one" +
		`{{else if eq .why "target"}}use --queue keep, because no other node can take this queue` +
		`{{else}}add --queue keep, or --queue move if the work erases the disk{{end}}`,
	QueueMayMove: "to hand the queue of {{.node}} to another node, run `roster queue move {{.node}} --to NODE`",
	QueueStays:   `{{plural .messages "message"}}{{with .ids}} ({{list .}}){{end}} cannot move from {{.node}}: ` + staysBecause,
}

// staysBecause is the part of QueueStays that has the cause and its fix.
const staysBecause = `{{if eq .why "filter"}}the mail waits for the content filter {{.detail}}, which the target does not have; ` +
	`fix: repair the filter, or choose a target with the same content_filter` +
	`{{else if eq .why "mailbox"}}the mail for {{.detail}} is delivered on this host, and the target does not have the same store; ` +
	`fix: repair the delivery, or choose a target with the same storage` +
	`{{else if eq .why "route"}}the target would deliver the mail for {{.detail}} to another place; fix: choose a target with the same domains and transports` +
	allowTransport +
	`{{else if eq .why "transport"}}the target may use another transport for {{.detail}}; fix: use the same transport on both nodes, or choose another target` +
	allowTransport +
	`{{else if eq .why "tls"}}the target's TLS policy may weaken or fail the delivery to {{.detail}}; fix: use the same TLS policy on both nodes, or choose another target` +
	allowTLS +
	`{{else if eq .why "requiretls"}}the sender asked for REQUIRETLS, and a move would lose that option; fix: let this node deliver the mail` +
	`{{else if eq .why "option"}}the mail has a property that a move would drop ({{.detail}}); fix: let this node deliver the mail` +
	`{{else if eq .why "pickup"}}Postfix has not taken the mail from sendmail yet; fix: repair the milter in non_smtpd_milters, or see the log of pickup` +
	`{{else if eq .why "held"}}the mail is held, and the target cannot hold it; fix: add --keep-held or --release-held` +
	`{{else if eq .why "expanded"}}aliases or automatic copies were applied, and the target could apply them again; ` +
	`fix: choose a target with the preset postfix and a current agent that this node can reach` +
	"{{else if eq .why \"unconfirmed\"}}{{.detail}} may have the mail already, so the mail is held here, and you must not release it; " +
	"fix: run `roster queue move {{.node}} --to {{.detail}}` again. " +
	"If the mail still stays, read the log there, and run `postsuper -d ID` if it arrived, or else `postsuper -H ID`" +
	`{{else}}the target refuses the mail{{with .detail}} ({{.}}){{end}}; fix: correct the target, or choose another one{{end}}`

// allowTLS and allowTransport name the command, since a maintenance has no such flags.
const (
	allowTLS       = "{{if .allowable}}. If you accept that TLS may be weaker or that mail may expire there, run `roster queue move` with --allow-other-tls{{end}}"
	allowTransport = "{{if .allowable}}. If you accept that the next hop may bounce the mail, run `roster queue move` with --allow-other-transport{{end}}"
)

// lateBecause is the part of NodeDraining that says why a drain has passed its deadline.
const lateBecause = `{{with .why}}, but {{if eq . "floor"}}a floor would break{{else if eq . "queue"}}its queue is not empty` +
	`{{else if eq . "down"}}it is down{{else if eq . "observes"}}its agent only observes{{else if eq . "frozen"}}it is frozen` +
	`{{else if eq . "never_stop"}}never_stop in its agent's config keeps a service running{{else if eq . "safe_mode"}}safe mode is on{{else if eq . "paused"}}the rollout is paused` +
	`{{else if eq . "replacement"}}a service waits for its turn or for its replacement{{else}}its services have not stopped yet{{end}}{{end}}`

// series returns a series as its makers write it. From 1.0 on, all versions with the same first number are one.
func series(first string) string {
	if major, isFirst := strings.CutSuffix(first, ".0"); isFirst {
		return major + ".x"
	}
	return first
}
