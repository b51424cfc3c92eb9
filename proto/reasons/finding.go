package reasons

// The parts of a finding that are not sentences of the status: effects on users, and merged causes.
const (
	EffectNone       = "EFFECT_NONE"
	EffectServed     = "EFFECT_SERVED"
	EffectUnserved   = "EFFECT_UNSERVED"
	EffectBelowFloor = "EFFECT_BELOW_FLOOR"
	EffectMayFail    = "EFFECT_MAY_FAIL"
	EffectMayBeSlow  = "EFFECT_MAY_BE_SLOW"
	EffectUnknown    = "EFFECT_UNKNOWN"
	EffectMailWaits  = "EFFECT_MAIL_WAITS"
	EffectMailAtRisk = "EFFECT_MAIL_AT_RISK"
	EffectExposed    = "EFFECT_EXPOSED"
	EffectOneAddress = "EFFECT_ONE_ADDRESS"
	EffectTaskWaits  = "EFFECT_TASK_WAITS"
	EffectNotStarted = "EFFECT_NOT_STARTED"

	DaemonFails    = "DAEMON_FAILS"
	MembersSilent  = "MEMBERS_SILENT"
	NodesStandIn   = "NODES_STAND_IN"
	HostsFenced    = "HOSTS_FENCED"
	PortsAnswer    = "PORTS_ANSWER"
	PortsUnreached = "PORTS_UNREACHED"
	RepairHeld     = "REPAIR_HELD"
	FixRun         = "FIX_RUN"
	FixSharedStore = "FIX_SHARED_STORE"

	CheckNeverPassed = "CHECK_NEVER_PASSED"
	NoReplacement    = "NO_REPLACEMENT"
	DrainedNodeSick  = "DRAINED_NODE_SICK"
	CheckPassesAgain = "CHECK_PASSES_AGAIN"
)

var findingTexts = map[string]string{
	EffectNone:   `not affected by this so far`,
	EffectServed: `other {{if .balancers}}balancers{{else}}nodes{{end}} serve {{list .services}}{{with .balancers}}, if clients can reach {{either .}}{{end}}`,
	EffectUnserved: `{{if .balancer}}no balancer takes clients{{else}}no node is ready{{end}} for {{list .services}}{{with .stores}} of store {{either .}}{{end}}` +
		`{{if .down}} (unless the host still works, and only its agent is down){{else if .unreached}} (unless only the members are cut off from it){{end}}`,
	EffectBelowFloor: `{{list .services}} {{if several .services}}are below their floors{{else}}is below its floor{{end}}, and may be slow`,
	EffectMayFail:    `some {{with .services}}clients of {{list .}}{{else}}clients{{end}} may fail{{if .down}} (unless the host still works, and only its agent is down){{end}}`,
	EffectMayBeSlow:  `clients{{with .services}} of {{list .}}{{end}} may be slow`,
	EffectUnknown:    `unknown; Roster cannot see {{if .routes}}where clients are sent{{else}}{{with .nodes}}whether {{subject . "still serves" "still serve"}}{{else}}which nodes serve{{end}}{{end}}`,
	EffectMailWaits:  `{{with .messages}}{{plural . "queued message"}} may be delayed{{else}}mail may not be delivered{{end}}`,
	EffectMailAtRisk: `mailboxes may be damaged`,
	EffectExposed:    `strangers may get in, or read passwords`,
	EffectOneAddress: `the mail server sees one address for all clients, so one client can slow or lock out the others`,
	EffectTaskWaits:  `the jobs of {{list .services}} are delayed`,
	EffectNotStarted: `not affected yet; {{subject .services "is" "are"}} starting for the first time`,

	DaemonFails:    `{{subject .daemons "is" "are"}} {{if or .check .sick}}sick{{else if .stopped}}stopped{{else}}sick or stopped{{end}} on {{list .nodes}}`,
	MembersSilent:  `member{{if several .members}}s{{end}} {{list .members}} {{if several .members}}do{{else}}does{{end}} not answer{{with .addresses}} at {{list .}}{{end}}`,
	NodesStandIn:   `{{if .none}}no further node can stand{{else if .starting}}{{nodes . "starts" "start"}} to stand{{else}}{{nodes . "stands" "stand"}}{{end}} in`,
	FixSharedStore: `repair the store that these nodes share`,
	PortsAnswer:    `{{list .nodes}} still answer{{if not (several .nodes)}}s{{end}} other nodes, and keep{{if not (several .nodes)}}s{{end}} getting clients`,
	PortsUnreached: `other nodes cannot reach {{list .nodes}} either, so DNS leaves {{if several .nodes}}them{{else}}it{{end}} out`,
	HostsFenced:    `{{nodes . "was" "were"}} powered off (fenced); fix: power {{list .nodes}} on again; that is safe at any time`,
	RepairHeld:     `the repair waits`,
	FixRun:         "{{with .details}}{{join . \"; \"}}; to check, {{end}}run `{{.command}}`{{with .on}} on {{list .}}{{end}}{{if .host}}, or repair the host{{if several .on}}s{{end}}{{end}}",

	CheckNeverPassed: `the check has never passed on {{nodes .}}, so a drain of another node waits if it depends on {{if several .nodes}}these nodes{{else}}this node{{end}}`,
	NoReplacement:    `no node is free to replace {{nodes .}}`,
	DrainedNodeSick:  `{{nodes . "is" "are"}} drained, and sick` + checkSays,
	CheckPassesAgain: `{{subject .service "was" "were"}} sick on {{list .node}}, and the check passes again`,
}
