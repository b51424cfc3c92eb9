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
	ServiceNeededAgain:  `pool {{.pool}} needs it here again`,
	SlotGivenAway:       `{{if several .nodes}}other nodes have the slots{{else}}another node has the slot{{end}} of {{list .nodes}} in pool{{if several .pools}}s{{end}} {{list .pools}}`,
	PoolChanged:         `{{.node}} is now in pool {{.pool}}; the service keeps running`,
	BecomesStandIn:      `the service keeps running without a slot`,
	OtherNodesServe:     `other nodes serve {{.service}} now`,
	PoolComplete:        `pool {{.pool}} is complete again`,
	ServiceReadyOnNodes: `{{.service}} is ready on {{plural .ready "node"}}`,
	DrainEnded:          `its drain has ended`,
	DrainTimedOut:       `its drain has reached its limit of {{.timeout}}`,
	NothingToDrain:      `it does not serve, so there is nothing to drain`,
	MoveBreaksFloor:     `the floor breaks with any order of the moves`,

	PlanApproved: `plan {{.plan}} for {{.policy}} was approved: ` + planContent,
	PlanRejected: `plan {{.plan}} for {{.policy}} was rejected: ` + planContent,

	SafeModeHolds:       `safe mode allows only moves that restore a floor`,
	SafeModeOneNode:     `safe mode repairs pool {{.pool}} one node at a time`,
	RolloutPaused:       `{{if .actor}}{{.actor}}{{else}}Roster{{end}} paused the rollout at {{.since}}{{if .canary}}, because the canary failed{{end}}`,
	CanaryFirst:         `the canary must pass first{{if .nodes}} on {{list .nodes}}{{end}}`,
	PolicyOff:           `policy.{{.policy}} is off`,
	PolicyNeedsApproval: `policy.{{.policy}} needs an approval`,

	LastNodeOfStore: `{{.node}} must keep {{.service}}: no other node serves it{{with .store}} from store {{.}}{{end}}; ` +
		`add such a node, or drain with --allow-stop`,
	LastNodeInDNS: `{{.node}} must keep {{.service}}: DNS can publish none of the other nodes that serve it; ` +
		`give one an endpoint with an IP address and without a PROXY header`,
	ServiceHasGrade: `{{state .service .node .grade .signal}}: {{fault .signal .result}}`,
	FloorNeedsNode:  `{{.service}} needs {{.node}} for a floor of {{.floor}}`,
	DrainHeld:       `the drain of {{.service}} on {{.node}} is no longer safe, and begins again later`,
	OthersUnproven: `{{list .service}} need{{if not (several .service)}}s{{end}} {{.node}}, since ` +
		`it {{if .grade}}would be less healthy{{else}}is not known to work{{end}} on {{list .others}}` +
		`{{with .signal}} (see its {{test .}} in roster node get){{end}}; ` +
		`repair that or {{if .grade}}add a node{{else}}drain {{list .others}}{{end}} first, or drain {{.node}} with --allow-stop`,
	SickNodesNeedIt: `{{list .service}} need{{if not (several .service)}}s{{end}} {{.node}}: {{if several .service}}each{{else}}it{{end}} is ready on {{plural .ready "node"}} and sick on {{.sick}}, and ` +
		`{{if eq .ready "0"}}may work only there; a drain needs a ready node, or --allow-stop` +
		`{{else}}sick nodes get clients while fewer than half are ready; repair or drain the sick nodes first{{end}}`,
	FloorBlocksMove: `cannot {{action .action}} {{.service}} on {{.node}} now{{if .restarts}}, because {{.restarts}} restarts with it{{end}}: ` +
		`{{or .restarts .service}} is ready on {{plural .ready "node"}}{{with .part}} in {{part .}}{{end}} and has a floor of {{.floor}}`,
	MoveHeld:           `Roster does not {{action .action}} {{.service}} on {{.node}} now{{if .more}}, and {{plural .more "similar move"}} must wait too{{end}}`,
	NodeNotHeard:       `two reports of {{.node}} are missing, so nothing is drained or stopped there`,
	ServiceStarting:    `{{list .service}} on {{.node}} {{if several .service}}are{{else}}is{{end}} still starting`,
	ServiceUnchecked:   `the agent of {{.node}} has just started, and still checks {{.service}}`,
	ServiceFails:       `{{.service}} is sick or stopped on {{.node}}`,
	ServiceCheckFails:  `{{subject .service "is" "are"}} sick on {{list .node}}` + checkSays,
	ServiceStartLate:   `{{.service}} on {{.node}} did not become ready within {{.timeout}}`,
	ServiceDrainBegins: `{{.service}} on {{.node}} drains, and accepts new sessions until {{.until}}, so that balancers notice`,
	ServiceDraining: `{{.service}} on {{.node}} drains{{if .task}}{{with .sessions}}: {{plural . "job"}} left{{end}}; its work ends` +
		`{{else}}{{if or .sessions .messages}}: ` + leftThere + `{{end}}; its sessions end{{end}} by {{.until}}`,
	ServiceQueued:      `{{.service}} on {{.node}} keeps running until its queue is empty: {{plural .messages "queued message"}} left`,
	StartRetried:       `its agent tries again at {{.until}}` + inLeft,
	StandInDue:         `a spare stands in for {{.node}} if it is still sick at {{.until}}` + inLeft,
	RepairWaits:        `a failed check may have a cause that all nodes share, so no stand-in starts before {{.until}}` + inLeft,
	ServiceDrained:     `{{.service}} on {{.node}} has drained, and has not stopped yet`,
	ServiceStays:       `{{.service}} stays on {{.node}} for now`,
	ChangesWaitForNode: `{{.node}} is {{.state}}; {{list .services}} will change there when its agent reports again`,
	StartsWaitForNode:  `{{list .services}} cannot start on {{.node}}`,
	StartsPending:      `{{.node}} has not started {{list .services}} yet`,
	DrainsPending:      `{{.node}} has not drained {{list .services}} yet`,
	BalancersPending:   `the next drain waits until {{.service}} has been ready on {{.node}} for {{.delay}} (drain_delay), so that balancers use it`,
	PoolMovesFewNodes:  `{{with .pool}}pool {{.}} moves{{else}}services without a pool move on{{end}} at most {{plural .limit "node"}} at once; others wait`,
	MoreReasons:        `{{plural .more "more reason"}}`,

	ManyNodesSilent:  `{{.silent}} of {{plural .registered "node"}} went down at once, which may be a network fault`,
	ManyChecksFail:   `{{.failing}} of {{plural .registered "node"}} became sick at once{{if .silent}}, and {{plural .silent "node"}} went down{{end}}; their database may be down, or a dead node may still hold locks in it`,
	FewNodesSilent:   `{{.silent}} of {{plural .registered "node"}} are down or sick, less than half of safe_mode_above ({{.percent}}%)`,
	AllNodesHeard:    `all nodes report again`,
	ChecksPassAgain:  `no node is sick any more`,
	OnePlaceSilent:   `only {{part .place}} is down or sick, with {{plural .silent "node"}}`,
	OperatorOverrode: `the operator confirmed that the nodes have really failed`,

	StepStart:          `its agent starts it`,
	StepRestarts:       `{{list .services}} restart with it`,
	StepReconnects:     `{{if .sessions}}{{plural .sessions "session"}}{{else}}all sessions{{end}} of {{list .services}} end and reconnect`,
	StepReady:          `its probe passes, and it counts as ready`,
	StepNoNewSessions:  `it no longer counts as ready; after drain_delay it accepts no new sessions`,
	StepSessionsEnd:    `{{if .task}}it takes no new work, and its work ends{{else}}its sessions end{{end}} within {{.timeout}}`,
	StepStopsLater:     `a later wave stops it`,
	StepStop:           `its agent stops it`,
	StepNewSessions:    `it accepts new sessions again`,
	StepRecordChanges:  `only its record changes; the service keeps running`,
	RevertLateStart:    `if it does not become ready within {{.timeout}}, the rollout goes on without it`,
	RevertDrain:        `if the drain is cancelled before it stops, it serves again at once`,
	RevertStop:         `it starts again`,
	RevertUndrain:      `it drains again`,
	RevertRecordChange: `its record changes back`,
}

const planContent = `{{with .service}}evening out the sessions of {{.}}{{end}}{{with .moves}}{{plural . "move"}}{{end}}`
