package reasons

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	v1 "roster/proto/roster/v1"
)

// Causes of events.
const (
	ProbePassed       = "PROBE_PASSED"
	AgentConnected    = "AGENT_CONNECTED"
	NotHeardFor       = "NOT_HEARD_FOR"
	SessionBroke      = "SESSION_BROKE"
	HeartbeatsMissed  = "HEARTBEATS_MISSED"
	AgentReports      = "AGENT_REPORTS"
	CheckFails        = "CHECK_FAILS"
	NotReported       = "NOT_REPORTED"
	NotWanted         = "NOT_WANTED"
	Draining          = "DRAINING"
	NodeGone          = "NODE_GONE"
	ServedAlready     = "SERVED_ALREADY"
	ServedWhenAdopted = "SERVED_WHEN_ADOPTED"
	ServedAtRestore   = "SERVED_AT_RESTORE"
	DrainCancelled    = "DRAIN_CANCELLED"
	CanaryNotWell     = "CANARY_NOT_WELL"
)

// kindTexts has a text for each kind of event. Texts for events about freezes,
// safe mode and plans are in other catalogs.
var kindTexts = map[string]string{
	"cluster.initialised":         `cluster {{.name}} was initialised`,
	"cluster.schema":              `the cluster now uses data format (schema) {{.schema}}, because all members support it`,
	"topology.applied":            `topology "{{.name}}" was applied as revision {{.revision}}`,
	"topology.rolled_back":        `topology "{{.name}}" of revision {{.from}} was applied again, as revision {{.revision}}`,
	"node.registered":             `{{.node}} registered{{if .instance}} again, from a new agent{{end}}`,
	"node.up":                     `{{.node}} is up`,
	"node.suspect":                `{{.node}} is suspect`,
	"node.down":                   `{{.node}} is down`,
	"node.updated":                `the {{if .claims}}configuration{{else}}settings{{end}} of {{.node}} changed`,
	"node.cordoned":               `{{.node}} is cordoned, and gets no new services`,
	"node.uncordoned":             `{{.node}} is no longer cordoned`,
	"node.removed":                `{{.node}} was removed from the cluster; its services keep running`,
	"node.drain":                  `{{.node}} is draining{{if .until}}; its sessions end by {{.until}}{{end}}`,
	"node.undrain":                `{{.node}} is no longer drained`,
	"node.drained":                `{{.node}} serves nothing any more; its host may be stopped`,
	"node.activated":              `Roster manages the services of {{.node}} from now on`,
	"node.observing":              `the agent of {{.node}} only observes from now on`,
	"node.adopted":                `the agent of {{.node}} takes orders from the cluster again{{if .joined}}; Roster found {{plural .joined "more service"}} there{{end}}`,
	"node.retried":                `Roster tries {{or .service "the failed services"}} on {{.node}} again`,
	"queue.move":                  `the queue of {{.node}} moves to {{.to}}, {{if .keep_held}}without{{else}}with{{end}} its held messages{{if .other_tls}}; the target may use another TLS policy{{end}}{{if .other_transport}}; the target may use another transport{{end}}`,
	"queue.moved":                 `{{plural .messages "message"}} moved from {{.node}} to {{.to}}`,
	"queue.move_failed":           `the queue of {{.node}} could not move to {{.to}}`,
	"queue.move_cancelled":        `the move of the queue from {{.node}} to {{.to}} was cancelled`,
	"node.ahead":                  unshown("epoch", "generation") + "{{.node}} has newer orders than the members have, perhaps because the cluster was restored; its agent changes nothing until you run `roster node adopt {{.node}}`",
	"node.renamed":                `{{.node}} is called {{.name}} now, and keeps its services`,
	"node.replaced":               `the agent of {{.node}} was replaced; the next agent that registers as {{.node}} takes over the node`,
	"node.confirmed":              `{{.node}} has reported what it serves{{if .joined}}; Roster found {{plural .joined "more service"}} there{{end}}`,
	"node.frozen":                 `the agent of {{.node}} is no longer allowed to start or stop services`,
	"node.unfrozen":               `the agent of {{.node}} is allowed to start and stop services again`,
	"node.notice":                 `the agent of {{.node}} has a notice`,
	"agent.refused":               `an agent{{with .address}} at {{.}}{{end}} with the name {{.node}} was refused; its instance id is {{.instance}}`,
	"assignment.start":            `{{subject .service "starts" "start"}} on {{.node}}`,
	"assignment.stand_in":         `{{subject .service "starts" "start"}} on {{.node}}, which stands in{{with .pool}} for pool {{.}}{{end}}`,
	"assignment.drain":            `{{subject .service "drains" "drain"}} on {{.node}}`,
	"assignment.stop":             `{{subject .service "stops" "stop"}} on {{.node}}`,
	"assignment.returned":         `{{subject .service "stops" "stop"}} on {{.node}}, which {{with .pool}}stood in for pool {{.}}{{else}}had no slot for it{{end}}`,
	"assignment.removed":          `Roster no longer manages {{list .service}} on {{.node}}`,
	"assignment.undrain":          `{{subject .service "takes" "take"}} clients on {{.node}} again`,
	"assignment.pool":             `{{list .service}} on {{.node}} belong{{if not (several .service)}}s{{end}} to {{with .pool}}pool {{.}}{{else}}no pool{{end}} now{{if .stand_in}}, as a stand-in{{end}}`,
	"service.ready":               `{{subject .service "is" "are"}} ready on {{.node}}`,
	"service.not_ready":           `{{subject .service "is" "are"}} {{if .sick}}sick{{else}}no longer ready{{end}} on {{.node}}`,
	"floor.reached":               `{{subject .service "has reached its" "have reached their"}} floor of {{.floor}}{{with .part}} in {{part .}}{{end}}`,
	"floor.broken":                `{{subject .service "is" "are"}} ready on {{plural .ready "node"}}{{with .part}} in {{part .}}{{end}}, below {{if several .service}}their{{else}}its{{end}} floor of {{.floor}}`,
	"floor.restored":              `{{subject .service "is" "are"}} ready on {{plural .ready "node"}}{{with .part}} in {{part .}}{{end}} again, with a floor of {{.floor}}{{with .unchecked}}, but its check has never passed on {{list .}}{{end}}`,
	"pool.grows":                  `pool {{.pool}} grows from {{.from}} to {{plural .to "node"}}`,
	"pool.shrinks":                `pool {{.pool}} shrinks from {{.from}} to {{plural .to "node"}}`,
	"pool.limited":                `pool {{.pool}} needs more nodes for its load, but does not grow`,
	"member.added":                `member {{.name}} at {{.address}} was added`,
	"member.changed":              `the record of member {{.name}} at {{.address}} changed`,
	"member.removed":              `member {{.name}} was removed`,
	"member.diverged":             "member {{.name}} has a different state from most members; fix: stop it, move its data folder away, and run `roster join` there",
	"doctor.accepted":             `in the checklist for production, {{subject .items "is" "are"}} accepted`,
	"doctor.withdrawn":            `in the checklist for production, {{subject .items "is" "are"}} no longer accepted`,
	"snapshot.saved":              `a snapshot of the cluster's state was saved{{with .address}} by a client at {{.}}{{end}}`,
	"user.created":                `{{.subject}} got a certificate`,
	"access.refused":              `a request of {{.subject}}{{with .address}} from {{.}}{{end}} was refused`,
	"certificate.revoked":         `the certificates of {{.party}} are refused from now on`,
	"member.agrees":               `member {{.name}} has the same state as the others again`,
	"authority.created":           `the cluster has its own certificate authority`,
	"authority.added":             `a second certificate authority is trusted; it replaces the first one once every member and node trusts both`,
	"authority.issues":            `the new certificate authority issues all certificates; the old one is trusted until every member and node has a new certificate`,
	"authority.replaced":          `the old certificate authority is no longer trusted`,
	"authority.changed":           `the settings of the certificate authority changed`,
	"authority.exported":          `the recovery file of the certificate authority was written`,
	"token.created":               `join token {{.token}} was created; {{plural .count .kind}} can join with it until {{.until}}`,
	"users.regrouped":             `on store {{.store}}, {{if eq .grouping "off"}}every node may now open the mailboxes of every user{{else}}only one node now opens the mailboxes of each {{if eq .grouping "by_domain"}}domain{{else}}user{{end}}{{end}}`,
	"users.moved":                 `{{.node}} got {{plural .count "group"}} of users{{with .from}} from {{.}}{{end}}` + whyUsersMoved + `{{with .groups}}: {{.}}{{end}}`,
	"fence.ordered":               `{{.by}} was told to power {{.node}} off`,
	"fence.done":                  `{{.node}} was powered off`,
	"fence.failed":                `{{.node}} could not be powered off`,
	"fence.confirmed":             `an operator stated that {{.node}} is powered off`,
	"host.trusted":                `The nodes know the {{.kind}} {{.name}} by {{with .addresses}}{{list .}}{{else}}no address{{end}}`,
	"renderer.forgotten":          `Roster no longer expects reports from the balancer {{.name}}`,
	"verifier.forgotten":          `Roster no longer expects reports from the verifier {{.verifier}}`,
	"sessions.rebalancing":        `Roster begins to end quiet sessions of {{.service}}{{with .store}} (store {{.}}){{end}} on {{list .nodes}}`,
	"sessions.rebalanced":         `the sessions of {{.service}}{{with .store}} (store {{.}}){{end}} are spread evenly now; Roster ended {{amount .ended}} of them{{with .nodes}} on {{list .}}{{end}}`,
	"sessions.stopped":            `Roster no longer evens out the sessions of {{.service}}{{with .store}} (store {{.}}){{end}}; it ended {{plural .ended "quiet session"}}{{with .nodes}} on {{list .}}{{end}}`,
	"incident.began":              `{{if .planned}}planned work{{else}}incident{{end}} {{.incident}} began{{if .again}} again{{end}}`,
	"incident.worsened":           `incident {{.incident}} got worse`,
	"incident.changed":            `{{if .planned}}planned work{{else}}incident{{end}} {{.incident}} goes on`,
	"incident.ended":              `{{if .planned}}planned work{{else}}incident{{end}} {{.incident}} is over after {{.duration}}`,
	"token.revoked":               `join token {{.token}} was revoked`,
	"token.used":                  `{{.kind}} {{.name}} got a certificate with join token {{.token}}{{with .address}} from {{.}}{{end}}`,
	"token.repeated":              `{{.subject}} repeated its join{{with .address}} from {{.}}{{end}}, and got another certificate for the same key`,
	"token.refused":               `a join token{{with .address}} from {{.}}{{end}}{{with .name}} for {{.}}{{end}} was refused`,
	"certificate.expiring":        `the certificate of {{.identity}} expires at {{.until}}`,
	"certificate.renewed":         `the certificate of {{.identity}} was renewed`,
	"epoch.raised":                unshown("epoch") + `the cluster was restored or recovered; Roster changes nothing on a node until that node has reported its services`,
	"rollout.settled":             `the rollout of revision {{.revision}} is finished`,
	"rollout.paused":              `the rollout of revision {{.revision}} is paused; Roster still finishes the moves that have begun, and still repairs`,
	"rollout.resumed":             `the rollout of revision {{.revision}} goes on`,
	"rollout.aborted":             `the rollout of revision {{.revision}} is aborted and goes back to revision {{.to}}`,
	"rollout.below_floor_allowed": `the rollout of revision {{.revision}} is allowed to go below a floor if there is no other way, one node at a time`,
	"maintenance.started":         `a maintenance of {{plural .count "node"}} has started{{if .no_drain}}, without drains{{end}}{{with .program}}; it runs {{.}}{{end}}`,
	"maintenance.granted":         `the work on {{.node}} may begin{{if .program}}: {{.actor}} runs {{.program}}{{end}}`,
	"maintenance.undo":            `{{.node}} has failed, so {{.actor}} must undo the work there`,
	"maintenance.node_done":       `the maintenance of {{.node}} is done`,
	"maintenance.stopped":         `the maintenance has stopped at {{.node}}`,
	"maintenance.resumed":         `the maintenance continues{{with .program}}; it runs {{.}}{{end}}`,
	"maintenance.aborted":         `the maintenance was aborted`,
	"maintenance.done":            `the maintenance is done`,
	"canary.passed":               `the canary passed: revision {{.revision}} works on the first {{plural .count "node"}}`,
	"canary.failed":               `revision {{.revision}} failed on its first nodes (the canary)`,
}

var causeTexts = map[string]string{
	ProbePassed:       `the service answered the agent's probe`,
	AgentConnected:    `the node's agent connected`,
	NotHeardFor:       `no member has had a report from the node's agent for {{.duration}}`,
	SessionBroke:      `the node's agent lost its connection`,
	HeartbeatsMissed:  `the node's agent has not reported for {{.duration}}`,
	AgentReports:      `the agent reports {{reported .state}}`,
	CheckFails:        `the service fails its check` + checkSays,
	NotReported:       `the agent does not report this service`,
	NotWanted:         `the service is no longer assigned to this node`,
	Draining:          `the service is draining`,
	NodeGone:          `the node was removed`,
	ServedAlready:     `the service was already running`,
	ServedWhenAdopted: `the service was running when an operator adopted its node`,
	ServedAtRestore:   `the service was running when the cluster was restored`,
	DrainCancelled:    `{{.node}} is no longer drained`,
	CanaryNotWell:     `the change failed on its first nodes (the canary)`,
}

// Event returns a reason that describes an event. Its arguments are the event's
// own fields and the arguments of its message.
func Event(e *v1.Event) *v1.Reason {
	r := cmp.Or(e.GetMessage(), OfEvent(e.GetKind()))
	if !strings.HasPrefix(r.GetCode(), "EVENT_") || r.GetText() != "" {
		return r
	}
	isSick := e.GetKind() == "service.not_ready" && e.GetReason().GetCode() == CheckFails
	all := New(r.GetCode(), "node", e.GetNode(), "service", e.GetService(), "pool", e.GetPool(),
		"revision", NumberOrEmpty(e.GetRevision()), "sick", Flag(isSick))
	for name, value := range r.GetArgs() {
		if all.Args == nil {
			all.Args = map[string]string{}
		}
		all.Args[name] = value
	}
	all.Details = r.GetDetails()
	return all
}

// EventKinds returns the kinds of events that have a text in this file.
func EventKinds() []string { return slices.Sorted(maps.Keys(kindTexts)) }

// eventTexts returns the texts of events, by code.
func eventTexts() map[string]string {
	texts := make(map[string]string, len(kindTexts))
	for kind, text := range kindTexts {
		texts[EventCode(kind)] = text
	}
	return texts
}

// OfEvent returns the reason that describes an event of the given kind.
func OfEvent(kind string, args ...string) *v1.Reason {
	if code, known := eventCodes[kind]; known {
		return New(code, args...)
	}
	return New(EventCode(kind), args...)
}

// eventCodes has the result of EventCode for each kind, so that all events of a kind share it.
var eventCodes = func() map[string]string {
	codes := make(map[string]string, len(kindTexts))
	for kind := range kindTexts {
		codes[kind] = EventCode(kind)
	}
	return codes
}()

// EventCode returns the code for a kind of event: EVENT_NODE_DOWN for
// node.down.
func EventCode(kind string) string {
	return "EVENT_" + strings.ToUpper(strings.ReplaceAll(kind, ".", "_"))
}

const whyUsersMoved = `{{if eq .cause "no_owner"}}, which had no owner{{else if eq .cause "off"}}, which is off` +
	`{{else if eq .cause "fault"}}, which fails` +
	`{{else if eq .cause "drain"}}, which must give up its users{{else if eq .cause "trial"}}, so that a verifier can test it` +
	`{{else if eq .cause "shares"}}, to even out the shares{{end}}`
