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
	NodeNotListed:     `{{nodes . "is" "are"}} not in "nodes" of pool {{.pool}}`,
	NodeExcluded:      `pool {{.pool}} excludes {{nodes .}}`,
	NodeOutsideWhere:  `{{nodes . "does" "do"}} not match "where" of pool {{.pool}}` + wants,
	NodeOutsidePools:  `{{nodes . "does" "do"}} not match "where" of a pool with {{.service}}` + wants,
	NodeLacksRequired: `{{nodes . "does" "do"}} not match "requires" of {{or .service "its services"}}` + wants,
	NodeCannotRun:     `{{nodes .}} cannot run {{or .service "all of its services"}}`,
	NodeWithoutData:   `{{nodes . "does" "do"}} not have the mailboxes of {{or .service "its services"}}{{if .keepers}}, which exist on {{list .keepers}} only{{end}}`,
	NodeHasOtherStore: `{{nodes . "has" "have"}} {{if .store}}storage {{.store}}{{else}}other storage{{end}} for {{or .service "its services"}}` +
		`{{if .stores}}, and {{if .pool}}pool {{.pool}} has{{else}}its pools have{{end}} {{list .stores}}{{end}}`,
	NodeAlsoRuns:      `{{nodes . "does" "do"}} not match "requires" of {{or .also "a service"}}, which runs wherever the daemon of {{or .service "its services"}} does` + wants,
	NodeMayNotStandIn: `{{nodes . "is" "are"}} in a pool with "stand_in: false"`,
	NodeDrained:       `{{nodes . "is" "are"}} drained`,
	NodeUnplaced:      `{{.node}} is in no pool for {{list .services}}, so no client is sent there`,
	NodeObserves:      `{{nodes . "only observes" "only observe"}}`,
	NodeCordoned:      `{{nodes . "is" "are"}} cordoned`,
	NodeDown:          `{{if .place}}all of {{part .place}} is down ({{list .nodes}}){{else if .duration}}{{nodes . "has" "have"}} been down for at least {{.duration}}{{else}}{{nodes . "is" "are"}} down{{end}}`,
	NodeSuspect:       `{{nodes . "is" "are"}} suspect`,
	NodeUnconfirmed:   `{{nodes . "has" "have"}} not reported since the cluster was restored`,
	NodeAhead:         `{{nodes . "has" "have"}} newer orders than the cluster knows, as after a restore`,
	NodeFrozenByHost:  `{{nodes . "has" "have"}} a freeze file, or an agent that may not start and stop services`,
	NodeFrozen:        `{{nodes . "is" "are"}} frozen`,
	ServiceNotReady:   `{{if or .duration .since}}{{subject (or .service "a service") "has" "have"}} been{{else}}{{subject (or .service "a service") "is" "are"}}{{end}} {{if .starting}}starting{{else if .sick}}sick{{else}}sick or stopped{{end}} on {{nodes .}}{{if .duration}} for at least {{.duration}}{{else if .since}} since {{.since}}{{end}}`,
	ServiceInBackoff: `{{list (or .service "a service")}} failed{{with .failures}} {{plural . "time"}}{{end}} on {{nodes .}} and {{if several .service}}are{{else}}is{{end}} in retry backoff{{if .until}} until {{.until}}` + inLeft + `{{end}}` +
		`{{with .details}}; its last failure: {{join . "; "}}{{end}}`,
	ServiceNeverStopped: `the configuration of {{.node}} says that {{.service}} must never stop`,
	OnlyNodeLeaves:      `no other node serves {{list .services}}, which a floor of 0 allows`,
	StoreNotServed:      `no other node serves {{list .services}}{{with .stores}} from store {{either .}}{{end}}`,
	LeftOnNode:          `{{$left := left (or .open "") (or .tasks "") (or .messages "")}}{{with .percent}}{{.}} % of the users{{with $left}}, {{.}}{{end}}{{else}}{{or $left "nothing"}}{{end}} on {{.node}}`,
	MailStranded:        `{{.node}} is down, and last reported {{left "" "" .messages}}; fix: start its host and agent, so that the mail is delivered`,
	DataOnNodes:         `the mailboxes of {{list .services}} on {{list .nodes}} exist there only`,
	Frozen:              `{{scope .scope}} is frozen until {{.until}}` + inLeft + `{{if .actor}} by {{.actor}}{{end}}`,
}

// wants names the label value that a node should have, and the value that it
// has.
const wants = `{{if .label}}: it wants {{.label}} {{either .values}}{{if .has}}, not {{.has}}{{end}}{{end}}`
