package reasons

// Conditions that prevent a service from starting on a node, and faults of
// nodes and services. The same code is used for one node (`node`), several
// named nodes (`nodes`) and a number of nodes (`count`).
const (
	NodeNotListed       = "NODE_NOT_LISTED"
	NodeExcluded        = "NODE_EXCLUDED"
	NodeOutsideWhere    = "NODE_OUTSIDE_WHERE"
	NodeOutsidePools    = "NODE_OUTSIDE_POOLS"
	NodeCannotRun       = "NODE_CANNOT_RUN"
	NodeLacksRequired   = "NODE_LACKS_REQUIRED"
	NodeWithoutData     = "NODE_WITHOUT_DATA"
	NodeHasOtherStore   = "NODE_HAS_OTHER_STORE"
	NodeAlsoRuns        = "NODE_ALSO_RUNS"
	NodeMayNotStandIn   = "NODE_MAY_NOT_STAND_IN"
	NodeDrained         = "NODE_DRAINED"
	NodeUnplaced        = "NODE_UNPLACED"
	NodeObserves        = "NODE_OBSERVES"
	NodeCordoned        = "NODE_CORDONED"
	NodeDown            = "NODE_DOWN"
	NodeSuspect         = "NODE_SUSPECT"
	AgentRefused        = "AGENT_REFUSED"
	NodeUnconfirmed     = "NODE_UNCONFIRMED"
	NodeAhead           = "NODE_AHEAD"
	NodeFrozenByHost    = "NODE_FROZEN_BY_HOST"
	NodeFrozen          = "NODE_FROZEN"
	ServiceNotReady     = "SERVICE_NOT_READY"
	ServiceInBackoff    = "SERVICE_IN_BACKOFF"
	ServiceNeverStopped = "SERVICE_NEVER_STOPPED"
	LeftOnNode          = "LEFT_ON_NODE"
	MailStranded        = "MAIL_STRANDED"
	DataOnNodes         = "DATA_ON_NODES"
	OnlyNodeLeaves      = "ONLY_NODE_LEAVES"
	StoreNotServed      = "STORE_NOT_SERVED"
	Frozen              = "FROZEN"
)

var nodeTexts = map[string]string{
	NodeNotListed:     `{{nodes . "is" "are"}} not in the "nodes" list of pool {{.pool}}`,
	NodeExcluded:      `pool {{.pool}} excludes {{nodes .}}`,
	NodeOutsideWhere:  `{{nodes . "does" "do"}} not match the "where" rule of pool {{.pool}}` + wants,
	NodeOutsidePools:  `{{nodes . "does" "do"}} not match the "where" rule of any pool that serves {{.service}}` + wants,
	NodeLacksRequired: `{{nodes . "does" "do"}} not match the "requires" rule of {{or .service "the pool's services"}}` + wants,
	NodeCannotRun:     `{{nodes .}} cannot run {{or .service "all services of the pool"}}`,
	NodeWithoutData:   `{{nodes . "does" "do"}} not have the mailboxes of {{or .service "the pool's services"}}{{if .keepers}}, which exist only on {{list .keepers}}{{end}}`,
	NodeHasOtherStore: `{{nodes . "has" "have"}} {{if .store}}store {{.store}}{{else}}another store{{end}} for {{or .service "the pool's services"}}` +
		`{{if .stores}}, but {{if .pool}}pool {{.pool}} uses{{else}}the service's pools use{{end}} {{list .stores}}{{end}}`,
	NodeAlsoRuns:      `{{nodes . "does" "do"}} not match the "requires" rule of {{or .also "a service"}}, and that service always runs with the daemon of {{or .service "the pool's services"}}` + wants,
	NodeMayNotStandIn: `{{nodes . "is" "are"}} in a pool with "stand_in: false"`,
	NodeDrained:       `{{nodes . "is" "are"}} drained`,
	NodeUnplaced:      `{{.node}} is in no pool for {{list .services}}, so no client is sent there`,
	NodeObserves:      `{{nodes . "only observes" "only observe"}}`,
	NodeCordoned:      `{{nodes . "is cordoned, and gets" "are cordoned, and get"}} no new services`,
	NodeDown:          `{{if .place}}all of {{part .place}} is down ({{list .nodes}}){{else if .duration}}{{nodes . "has" "have"}} been down for at least {{.duration}}{{else}}{{nodes . "is" "are"}} down{{end}}`,
	NodeSuspect:       `{{nodes . "is" "are"}} suspect (no contact with the agent)`,
	AgentRefused: `the members refuse the agent on {{list .nodes}}, because it is older than 0.5.0; mail keeps running there, but Roster cannot see or change it; ` +
		"fix: install this version of Roster there, and run `systemctl restart roster-agent`",
	NodeUnconfirmed:  `{{nodes . "has" "have"}} not reported since the cluster was restored`,
	NodeAhead:        `{{nodes . "has" "have"}} newer orders than the members have, perhaps because the cluster was restored`,
	NodeFrozenByHost: `Roster cannot start or stop services on {{nodes .}}, because of a freeze file there or missing rights of the agent`,
	NodeFrozen:       `{{nodes . "is" "are"}} frozen, so Roster changes nothing there`,
	ServiceNotReady:  `{{if or .duration .since}}{{subject (or .service "a service") "has" "have"}} been{{else}}{{subject (or .service "a service") "is" "are"}}{{end}} {{if .starting}}starting{{else if .sick}}sick{{else}}sick or stopped{{end}} on {{nodes .}}{{if .duration}} for at least {{.duration}}{{else if .since}} since {{.since}}{{end}}`,
	ServiceInBackoff: `{{list (or .service "a service")}} failed{{with .failures}} {{plural . "time"}}{{end}} on {{nodes .}} and {{if several .service}}are{{else}}is{{end}} in retry backoff{{if .until}} until {{.until}}` + inLeft + `{{end}}` +
		`{{with .details}}; its last failure: {{join . "; "}}{{end}}`,
	ServiceNeverStopped: `the configuration of {{.node}} says that {{.service}} must never stop`,
	OnlyNodeLeaves:      `no other node serves {{list .services}}; the topology allows this outage, because it sets a floor of 0`,
	StoreNotServed:      `no other node serves {{list .services}}{{with .stores}} from store {{either .}}{{end}}`,
	LeftOnNode:          `{{$left := left (or .open "") (or .tasks "") (or .messages "")}}{{with .percent}}{{.}} % of the users{{with $left}}, {{.}}{{end}}{{else}}{{or $left "nothing"}}{{end}} on {{.node}}`,
	MailStranded:        `{{.node}} is down, and last reported {{left "" "" .messages}}; fix: start its host and agent, so that the mail is delivered`,
	DataOnNodes:         `the mailboxes of {{list .services}} on {{list .nodes}} exist on no other node`,
	Frozen:              `{{scope .scope}} is frozen until {{.until}}` + inLeft + `{{if .actor}} by {{.actor}}{{end}}`,
}

// wants names the label value that a node should have, and the value that it
// has.
const wants = `{{if .label}}: the rule asks for {{.label}} {{either .values}}{{if .has}}, but the node has {{.label}} {{.has}}{{end}}{{end}}`
