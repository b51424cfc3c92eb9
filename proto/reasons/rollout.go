package reasons

// Why a move is made. The move's record names the node, the service and the
// pool. A start has the reason of its slot or stand-in.
const (
	ServiceNeededAgain  = "SERVICE_NEEDED_AGAIN"
	SlotGivenAway       = "SLOT_GIVEN_AWAY"
	PoolChanged         = "POOL_CHANGED"
	BecomesStandIn      = "BECOMES_STAND_IN"
	OtherNodesServe     = "OTHER_NODES_SERVE"
	PoolComplete        = "POOL_COMPLETE"
	ServiceReadyOnNodes = "SERVICE_READY_ON_NODES"
	DrainEnded          = "DRAIN_ENDED"
	DrainTimedOut       = "DRAIN_TIMED_OUT"
	NothingToDrain      = "NOTHING_TO_DRAIN"
	MoveBreaksFloor     = "MOVE_BREAKS_FLOOR"
)

// The operator's decisions on plans that Roster proposed.
const (
	PlanApproved = "PLAN_APPROVED"
	PlanRejected = "PLAN_REJECTED"
)

// Why a move must wait although it would break no floor.
const (
	SafeModeHolds       = "SAFE_MODE_HOLDS"
	SafeModeOneNode     = "SAFE_MODE_ONE_NODE"
	RolloutPaused       = "ROLLOUT_PAUSED"
	CanaryFirst         = "CANARY_FIRST"
	PolicyOff           = "POLICY_OFF"
	PolicyNeedsApproval = "POLICY_NEEDS_APPROVAL"
)

// What a rollout waits for.
const (
	LastNodeOfStore    = "LAST_NODE_OF_STORE"
	LastNodeInDNS      = "LAST_NODE_IN_DNS"
	SickNodesNeedIt    = "SICK_NODES_NEED_IT"
	FloorBlocksMove    = "FLOOR_BLOCKS_MOVE"
	MoveHeld           = "MOVE_HELD"
	NodeNotHeard       = "NODE_NOT_HEARD"
	ServiceStarting    = "SERVICE_STARTING"
	ServiceUnchecked   = "SERVICE_UNCHECKED"
	ServiceHasGrade    = "SERVICE_HAS_GRADE"
	FloorNeedsNode     = "FLOOR_NEEDS_NODE"
	DrainHeld          = "DRAIN_HELD"
	OthersUnproven     = "OTHERS_UNPROVEN"
	ServiceFails       = "SERVICE_FAILS"
	ServiceCheckFails  = "SERVICE_CHECK_FAILS"
	ServiceStartLate   = "SERVICE_START_LATE"
	ServiceDrainBegins = "SERVICE_DRAIN_BEGINS"
	ServiceDraining    = "SERVICE_DRAINING"
	ServiceQueued      = "SERVICE_QUEUED"
	StartRetried       = "START_RETRIED"
	StandInDue         = "STAND_IN_DUE"
	RepairWaits        = "REPAIR_WAITS"
	ServiceDrained     = "SERVICE_DRAINED"
	ServiceStays       = "SERVICE_STAYS"
	ChangesWaitForNode = "CHANGES_WAIT_FOR_NODE"
	StartsWaitForNode  = "STARTS_WAIT_FOR_NODE"
	StartsPending      = "STARTS_PENDING"
	DrainsPending      = "DRAINS_PENDING"
	BalancersPending   = "BALANCERS_PENDING"
	PoolMovesFewNodes  = "POOL_MOVES_FEW_NODES"
	MoreReasons        = "MORE_REASONS"
)

// Why safe mode begins and ends.
const (
	ManyNodesSilent  = "MANY_NODES_SILENT"
	ManyChecksFail   = "MANY_CHECKS_FAIL"
	FewNodesSilent   = "FEW_NODES_SILENT"
	AllNodesHeard    = "ALL_NODES_HEARD"
	ChecksPassAgain  = "CHECKS_PASS_AGAIN"
	OnePlaceSilent   = "ONE_PLACE_SILENT"
	OperatorOverrode = "OPERATOR_OVERRODE"
)

// The steps of a move, and how the move is reverted.
const (
	StepStart          = "STEP_START"
	StepRestarts       = "STEP_RESTARTS"
	StepReconnects     = "STEP_RECONNECTS"
	StepReady          = "STEP_READY"
	StepNoNewSessions  = "STEP_NO_NEW_SESSIONS"
	StepSessionsEnd    = "STEP_SESSIONS_END"
	StepStopsLater     = "STEP_STOPS_LATER"
	StepStop           = "STEP_STOP"
	StepNewSessions    = "STEP_NEW_SESSIONS"
	StepRecordChanges  = "STEP_RECORD_CHANGES"
	RevertLateStart    = "REVERT_LATE_START"
	RevertDrain        = "REVERT_DRAIN"
	RevertStop         = "REVERT_STOP"
	RevertUndrain      = "REVERT_UNDRAIN"
	RevertRecordChange = "REVERT_RECORD_CHANGE"
)

// leftThere says how many sessions and messages are left.
const leftThere = `{{if .sessions}}{{plural .sessions "session"}}{{end}}{{if and .sessions .messages}} and {{end}}` +
	`{{if .messages}}{{plural .messages "queued message"}}{{end}} left`

var rolloutTexts = map[string]string{
	ServiceNeededAgain:  `pool {{.pool}} needs the service on this node again`,
	SlotGivenAway:       `{{pools .pools "keeps" "keep"}} no slot for {{list .nodes}}`,
	PoolChanged:         `{{.node}} is now in pool {{.pool}}; the service keeps running`,
	BecomesStandIn:      `the service keeps running as a stand-in, without a slot`,
	OtherNodesServe:     `other nodes serve {{.service}} now`,
	PoolComplete:        `pool {{.pool}} has all its nodes again`,
	ServiceReadyOnNodes: `{{.service}} is ready on {{plural .ready "node"}}`,
	DrainEnded:          `the service has finished its drain`,
	DrainTimedOut:       `the drain has reached its time limit of {{.timeout}}`,
	NothingToDrain:      `the service takes no clients, so there is nothing to drain`,
	MoveBreaksFloor:     `a service falls below its floor, whichever move comes first`,

	PlanApproved: `plan {{.plan}} for {{.policy}} was approved: ` + planContent,
	PlanRejected: `plan {{.plan}} for {{.policy}} was rejected: ` + planContent,

	SafeModeHolds:       `in safe mode, Roster only starts spares and restores floors`,
	SafeModeOneNode:     `in safe mode, Roster repairs pool {{.pool}} one node at a time`,
	RolloutPaused:       `{{if .actor}}{{.actor}}{{else}}Roster{{end}} paused the rollout at {{.since}}{{if .canary}}, because the canary failed{{end}}`,
	CanaryFirst:         `the change must first pass its trial on {{if .nodes}}{{list .nodes}}{{else}}a few nodes{{end}} (the canary)`,
	PolicyOff:           `policy.{{.policy}} is off`,
	PolicyNeedsApproval: `policy.{{.policy}} needs an approval`,

	LastNodeOfStore: `{{.node}} must keep {{.service}}: no other node serves it{{with .store}} from store {{.}}{{end}}; ` +
		`add such a node, or drain with --allow-stop`,
	LastNodeInDNS: `{{.node}} must keep {{.service}}: DNS can publish none of the other nodes that serve it; ` +
		`give one of them an endpoint with an IP address and without a PROXY header`,
	ServiceHasGrade: `{{state .service .node .grade .signal}}: {{fault .signal .result}}`,
	FloorNeedsNode:  `{{.service}} needs {{.node}} for a floor of {{.floor}}`,
	DrainHeld:       `the drain of {{.service}} on {{.node}} is no longer safe, and begins again later`,
	OthersUnproven: `{{list .service}} need{{if not (several .service)}}s{{end}} {{.node}}, because ` +
		`{{if .grade}}the service would be less healthy{{else}}Roster does not know whether the service works{{end}} on {{list .others}}` +
		`{{with .signal}} (roster node get shows the {{test .}}){{end}}; ` +
		`repair that or {{if .grade}}add a node{{else}}drain {{list .others}}{{end}} first, or drain {{.node}} with --allow-stop`,
	SickNodesNeedIt: `{{list .service}} need{{if not (several .service)}}s{{end}} {{.node}}: {{if several .service}}each{{else}}it{{end}} is ready on {{plural .ready "node"}} and sick on {{.sick}}, and ` +
		`{{if eq .ready "0"}}{{.node}} may be the only node that still works; a drain needs a ready node, or --allow-stop` +
		`{{else}}without {{.node}} fewer than half would be ready, so the sick nodes would get clients; repair or drain the sick nodes first{{end}}`,
	FloorBlocksMove: `cannot {{action .action}} {{.service}} on {{.node}} now{{if .restarts}}, because that would also restart {{.restarts}}{{end}}: ` +
		`{{or .restarts .service}} is ready on {{plural .ready "node"}}{{with .part}} in {{part .}}{{end}} and has a floor of {{.floor}}`,
	MoveHeld:           `Roster does not {{action .action}} {{.service}} on {{.node}} now{{if .more}}, and {{plural .more "similar move"}} must wait too{{end}}`,
	NodeNotHeard:       `{{.node}} has missed two reports, so Roster drains and stops nothing there`,
	ServiceStarting:    `{{list .service}} on {{.node}} {{if several .service}}are{{else}}is{{end}} still starting`,
	ServiceUnchecked:   `the agent of {{.node}} has just started, and still checks {{.service}}`,
	ServiceFails:       `{{.service}} is sick or stopped on {{.node}}`,
	ServiceCheckFails:  `{{subject .service "is" "are"}} sick on {{list .node}}` + checkSays,
	ServiceStartLate:   `{{.service}} on {{.node}} did not become ready within {{.timeout}}`,
	ServiceDrainBegins: `{{.service}} on {{.node}} drains, but accepts new sessions until {{.until}}, so that balancers have time to react`,
	ServiceDraining: `{{.service}} on {{.node}} drains{{if .task}}{{with .sessions}}: {{plural . "job"}} left{{end}}; its work ends` +
		`{{else}}{{if or .sessions .messages}}: ` + leftThere + `{{end}}; its sessions end{{end}} by {{.until}}`,
	ServiceQueued:      `{{.service}} on {{.node}} keeps running until its queue is empty: {{plural .messages "queued message"}} left`,
	StartRetried:       `the agent tries to start the service again at {{.until}}` + inLeft,
	StandInDue:         `a spare stands in for {{.node}} if it is still sick at {{.until}}` + inLeft,
	RepairWaits:        `the cause of the failed check may affect all nodes, so no stand-in starts before {{.until}}` + inLeft,
	ServiceDrained:     `{{.service}} on {{.node}} has drained, and has not stopped yet`,
	ServiceStays:       `{{.service}} stays on {{.node}} for now`,
	ChangesWaitForNode: `{{.node}} is {{.state}}; {{list .services}} will change there when its agent reports again`,
	StartsWaitForNode:  `{{list .services}} cannot start on {{.node}}`,
	StartsPending:      `{{.node}} has not started {{list .services}} yet`,
	DrainsPending:      `{{.node}} has not drained {{list .services}} yet`,
	BalancersPending:   `the next drain waits until {{.service}} has been ready on {{.node}} for {{.delay}} (drain_delay), so that balancers use it`,
	PoolMovesFewNodes:  `{{with .pool}}pool {{.}} moves at most {{else}}Roster moves services without a pool on at most {{end}}{{plural .limit "node"}} at once; the other nodes wait`,
	MoreReasons:        `{{plural .more "more reason"}}`,

	ManyNodesSilent:  `{{.silent}} of {{plural .registered "node"}} went down at once; the cause may be a network fault`,
	ManyChecksFail:   `{{.failing}} of {{plural .registered "node"}} became sick at once{{if .silent}}, and {{plural .silent "node"}} went down{{end}}; their database may be down, or a dead node may still hold locks in it`,
	FewNodesSilent:   `only {{.silent}} of {{plural .registered "node"}} are still down or sick; that is less than half of the limit safe_mode_above ({{.percent}}%)`,
	AllNodesHeard:    `all nodes report again`,
	ChecksPassAgain:  `no node is sick any more`,
	OnePlaceSilent:   `all nodes that are down or sick ({{.silent}}) are in {{part .place}}`,
	OperatorOverrode: `the operator confirmed that the nodes have really failed`,

	StepStart:          `the agent starts the service`,
	StepRestarts:       `this step also restarts {{list .services}}`,
	StepReconnects:     `{{if .sessions}}{{plural .sessions "session"}}{{else}}all sessions{{end}} of {{list .services}} end, and the clients reconnect`,
	StepReady:          `the service answers the agent's probe, and counts as ready`,
	StepNoNewSessions:  `the service no longer counts as ready; after drain_delay it accepts no new sessions`,
	StepSessionsEnd:    `{{if .task}}the service takes no new jobs, and its jobs end{{else}}the open sessions end{{end}} within {{.timeout}}`,
	StepStopsLater:     `a later wave of moves stops the service`,
	StepStop:           `the agent stops the service`,
	StepNewSessions:    `the service accepts new sessions again`,
	StepRecordChanges:  `only Roster's records change; the service keeps running`,
	RevertLateStart:    `if the service does not become ready within {{.timeout}}, the rollout goes on without it`,
	RevertDrain:        `if the drain is cancelled before the service stops, the service takes clients again at once`,
	RevertStop:         `the service starts again`,
	RevertUndrain:      `the service drains again`,
	RevertRecordChange: `Roster changes its records back`,
}

const planContent = `{{with .service}}evening out the sessions of {{.}}{{end}}{{with .moves}}{{plural . "move"}}{{end}}`
