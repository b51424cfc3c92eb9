package reasons

// Why a node has a slot. The slot's record names the node and the pool.
const (
	SlotKept             = "SLOT_KEPT"
	SlotKeptForNode      = "SLOT_KEPT_FOR_NODE"
	SlotFromStandIn      = "SLOT_FROM_STAND_IN"
	SlotServesAlready    = "SLOT_SERVES_ALREADY"
	SlotLeftOver         = "SLOT_LEFT_OVER"
	SlotSpreads          = "SLOT_SPREADS"
	SlotRank             = "SLOT_RANK"
	PoolHasLowerPriority = "POOL_HAS_LOWER_PRIORITY"
	NodeAway             = "NODE_AWAY"
)

// Why a node stands in. The stand-in's record names the node, the service and
// the pool.
const (
	StandInForMember     = "STAND_IN_FOR_MEMBER"
	StandInForFloor      = "STAND_IN_FOR_FLOOR"
	StandInStays         = "STAND_IN_STAYS"
	StandInHasMailboxes  = "STAND_IN_HAS_MAILBOXES"
	NodeCameBack         = "NODE_CAME_BACK"
	ServiceReadyRecently = "SERVICE_READY_RECENTLY"
	PoolHasOpenSlots     = "POOL_HAS_OPEN_SLOTS"
	NoOtherNode          = "NO_OTHER_NODE"
)

// Shortages: pools and floors that today's nodes cannot fill.
const (
	NothingPlaced      = "NOTHING_PLACED"
	PoolShort          = "POOL_SHORT"
	FloorShort         = "FLOOR_SHORT"
	FloorAboveSlots    = "FLOOR_ABOVE_SLOTS"
	NoNodeHasLabel     = "NO_NODE_HAS_LABEL"
	SlotsStayOpen      = "SLOTS_STAY_OPEN"
	SpreadPlaceEmpty   = "SPREAD_PLACE_EMPTY"
	NodesNotRegistered = "NODES_NOT_REGISTERED"
	SimilarNames       = "SIMILAR_NAMES"
)

// Conflicts: rules that cannot all be kept, and summaries of them.
const (
	PoolsWantTooMany     = "POOLS_WANT_TOO_MANY"
	PoolLacksShare       = "POOL_LACKS_SHARE"
	FloorOutOfReach      = "FLOOR_OUT_OF_REACH"
	RuleFloor            = "RULE_FLOOR"
	RuleServiceRequires  = "RULE_SERVICE_REQUIRES"
	RulePoolWhere        = "RULE_POOL_WHERE"
	RulePoolNodes        = "RULE_POOL_NODES"
	RulePoolSize         = "RULE_POOL_SIZE"
	RulePoolWeight       = "RULE_POOL_WEIGHT"
	RulePoolAll          = "RULE_POOL_ALL"
	RuleNodesRegistered  = "RULE_NODES_REGISTERED"
	RuleNodesRun         = "RULE_NODES_RUN"
	RuleNodesUnavailable = "RULE_NODES_UNAVAILABLE"
)

// Why a node has no slot in a pool. `roster explain` shows these reasons.
const (
	MembersStay          = "MEMBERS_STAY"
	NodeLeavesSlotFirst  = "NODE_LEAVES_SLOT_FIRST"
	NodeNeededElsewhere  = "NODE_NEEDED_ELSEWHERE"
	PoolEmpty            = "POOL_EMPTY"
	ObserversKeepSlots   = "OBSERVERS_KEEP_SLOTS"
	BetterGradeFirst     = "BETTER_GRADE_FIRST"
	HealthyNodesFirst    = "HEALTHY_NODES_FIRST"
	AbortRestoresSlots   = "ABORT_RESTORES_SLOTS"
	FloorNeedsOthers     = "FLOOR_NEEDS_OTHERS"
	SpreadWorse          = "SPREAD_WORSE"
	MoreStarts           = "MORE_STARTS"
	MoreRestarts         = "MORE_RESTARTS"
	MoreUndrains         = "MORE_UNDRAINS"
	MoreSlotsMove        = "MORE_SLOTS_MOVE"
	SharedAvoidsOnlyNode = "SHARED_AVOIDS_ONLY_NODE"
	OtherNodeFirst       = "OTHER_NODE_FIRST"
	NodeIsMember         = "NODE_IS_MEMBER"
	NodeIsNoMember       = "NODE_IS_NO_MEMBER"
	NodeInNoPool         = "NODE_IN_NO_POOL"
	NoPoolHasService     = "NO_POOL_HAS_SERVICE"
	FloorIsMet           = "FLOOR_IS_MET"
	ServiceOnNode        = "SERVICE_ON_NODE"
)

var placementTexts = map[string]string{
	SlotKept:             `keeps its slot`,
	SlotKeptForNode:      `keeps its slot, because no other node can take it`,
	SlotFromStandIn:      `already stands in for the pool`,
	SlotServesAlready:    `already serves {{list .services}}`,
	SlotLeftOver:         `is eligible, and no other pool needs it`,
	SlotSpreads:          `keeps the pool spread over {{list .labels}}`,
	SlotRank:             `was the next free node: larger nodes come first, and equal ones in the order of their names`,
	PoolHasLowerPriority: `pool {{.pool}} has a lower priority`,
	NodeAway:             `{{nodes . "has" "have"}} been unavailable for longer than replace_after`,

	StandInForMember: `{{with .details}}{{join . "; "}}; {{end}}this node` + chosen,
	StandInForFloor: `{{.service}} needs {{plural .floor "node"}} {{if .sick}}to take the clients of its sick nodes{{else}}for its floor{{end}}{{with .part}} in {{part .}}{{end}}` +
		`{{with .details}}, but {{join . "; "}}{{end}}; this node` + chosen,
	StandInHasMailboxes:  `keeps {{.service}}, because its mailboxes exist on this node only`,
	StandInStays:         `stays until pool {{.pool}} is complete`,
	NodeCameBack:         `{{.node}} came back recently{{if and .failures (ne .failures "1")}} after {{.failures}} failures{{end}}, and must stay up until {{.until}}` + inLeft,
	ServiceReadyRecently: `{{.service}} became ready on {{.node}} recently, and must stay ready until {{.until}}`,
	PoolHasOpenSlots:     `pool {{.pool}} has {{plural .slots "open slot"}}`,
	NoOtherNode:          `no other node can serve {{.service}}`,

	NothingPlaced: `the topology cannot work with any nodes`,
	PoolShort: `pool {{.pool}} wants {{plural .size "node"}} and gets {{.got}}: it can use {{.eligible}} of {{plural .registered "node"}}` +
		`{{if .pools}}, and {{pools .pools "needs" "need"}} them too{{end}}{{with .details}}; {{join . "; "}}{{end}}`,
	FloorShort: `{{list .service}} {{if several .service}}each need{{else}}needs{{end}} {{plural .floor "node"}} for {{if several .service}}their{{else}}its{{end}} floor` +
		`{{with .part}} in {{part .}}{{end}} and get{{if not (several .service)}}s{{end}} {{.got}}` +
		`{{with .details}}; {{join . "; "}}{{end}}`,
	FloorAboveSlots: `{{.service}} has a floor of {{.floor}}{{with .part}} in {{part .}}{{end}}, but its pools have only {{plural .slots "slot"}}{{if .part}} there{{end}}` +
		`{{if .stand_ins}}, so {{plural .stand_ins "node"}} must stand in{{end}}; enlarge pool {{either .pools}}, or lower the floor`,
	SpreadPlaceEmpty: `pool {{.pool}} has no node in {{part .place}}, although its "spread" asks for one` +
		`{{with .node}}; the start on {{.}} is held{{end}}{{with .details}}: {{join . "; "}}{{end}}`,
	NoNodeHasLabel:     `no node has the label {{either .labels}}, which "where" of pool {{.pool}} asks for`,
	SimilarNames:       `"{{.key}}" of pool {{.pool}} may mean {{list .similar}}, which it does not name`,
	SlotsStayOpen:      `slots stay open until {{nodes . "is" "are"}} back`,
	NodesNotRegistered: `"{{.key}}" of pool {{.pool}} names {{nodes .}}, but no such node is registered{{if .similar}} (similar: {{list .similar}}){{end}}; register it, or remove the name`,

	PoolsWantTooMany: `{{pools .pools "wants" "want"}} {{plural .size "node"}}, but can use only {{.eligible}} of {{plural .registered "node"}}`,
	PoolLacksShare:   `pool {{.pool}} needs nodes that the weights give to {{list .pools}}`,
	FloorOutOfReach: `{{.service}} has a floor of {{.floor}}, but its pools cannot have so many nodes` +
		`{{if .pools}} while {{pools .pools "keeps its size" "keep their sizes"}}{{end}}`,
	RuleFloor:            `{{.service}} has a floor of {{.floor}}`,
	RuleServiceRequires:  `{{.service}} requires {{.label}} {{either .values}}`,
	RulePoolWhere:        `pool {{.pool}} wants nodes with {{.label}} {{either .values}}`,
	RulePoolNodes:        `pool {{.pool}} takes only {{list .nodes}}`,
	RulePoolSize:         `pool {{.pool}} wants {{if .least}}at least {{end}}{{plural .size "node"}}`,
	RulePoolWeight:       `pool {{.pool}} has a share of weight {{.weight}}`,
	RulePoolAll:          `pool {{.pool}} takes every node that is left`,
	RuleNodesRegistered:  `{{plural .registered "node"}} {{if eq .registered "1"}}is{{else}}are{{end}} registered`,
	RuleNodesRun:         `{{if .nodes}}only {{nodes .}}{{else}}no registered node{{end}} can run {{.service}}`,
	RuleNodesUnavailable: `{{nodes .}} cannot take a slot`,

	MembersStay:         `while a slot is empty, no node gives up its own`,
	NodeLeavesSlotFirst: `{{.node}} must give up another slot first`,
	NodeNeededElsewhere: `{{pools .pools "needs" "need"}} {{.node}} to fill all slots`,
	PoolEmpty: `pool {{.pool}} has no nodes{{if .weight}}: it has a weight of {{.weight}}, all pools together have {{.weights}}` +
		`{{else if .size}}: its count is {{.size}}{{end}}`,
	ObserversKeepSlots:   `nodes that only observe keep their slots`,
	HealthyNodesFirst:    `nodes that are up and not cordoned come first`,
	BetterGradeFirst:     `healthier nodes come first`,
	AbortRestoresSlots:   `an aborted rollout or a maintenance gives slots back to the nodes that had them before`,
	FloorNeedsOthers:     `{{or .service "a service"}} would lack nodes for its floor{{if .floor}} of {{.floor}} in {{part .part}}{{end}}`,
	SpreadWorse:          `{{if .place}}{{.members}} of {{plural .size "node"}} of pool {{.pool}} would be in {{part .place}}{{else}}the pool would be spread less evenly{{end}}`,
	MoreStarts:           `choosing it would start {{plural .more "more service"}}`,
	MoreRestarts:         `choosing it would restart {{plural .more "more service"}}`,
	MoreUndrains:         `{{plural .more "more drain"}} would be cancelled`,
	MoreSlotsMove:        `{{plural .more "more slot"}} would move`,
	SharedAvoidsOnlyNode: `a shared pool avoids a node that is the only one for a service`,
	OtherNodeFirst: `{{or .node "another node"}} ` +
		`{{if not .by}}has more capacity or an earlier name{{else if eq .by "capacity"}}has more capacity{{else}}is just as good, and its name comes first{{end}}`,
	NodeIsMember:     `{{.node}} is in pool {{.pool}}`,
	NodeIsNoMember:   `{{.node}} is not in pool {{.pool}}`,
	NodeInNoPool:     `{{.node}} is not in any pool with {{.service}}`,
	NoPoolHasService: `no pool has {{.service}}`,
	FloorIsMet:       `{{.service}} needs no stand-in for its floor`,
	ServiceOnNode: `{{.service}} on {{.node}} {{if .wanted}}should be {{if eq .wanted "serving"}}ready{{else}}{{.wanted}}{{end}}{{if .since}} since {{.since}}{{end}}{{if .pool}}, for pool {{.pool}}{{end}}` +
		`{{if .stand_in}} as a stand-in{{end}}{{else}}should not run{{end}}; ` +
		`{{if .sick}}it is sick{{else if .stopped}}it does not listen{{else if .state}}its agent reports {{reported .state}}{{else}}its state is not known{{end}}`,
}

// chosen says why this node stands in, and not another one.
const chosen = `{{if .member_of}} of pool {{.member_of}}{{end}} ` +
	`{{if eq .by "serving"}}serves it already{{else if eq .by "same_zone"}}is in the same zone{{else if eq .by "same_region"}}is in the same region` +
	`{{else}}is the best choice by its priority, its load and its name{{end}}`
