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
	StorageMissing       = "STORAGE_MISSING"
	DeliversElsewhere    = "DELIVERS_ELSEWHERE"
	NameMixesStores      = "NAME_MIXES_STORES"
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
	SlotKept:             `the node keeps its slot`,
	SlotKeptForNode:      `the node keeps its slot, because no other node can take the slot`,
	SlotFromStandIn:      `the node already stands in for the pool`,
	SlotServesAlready:    `the node already serves {{list .services}}`,
	SlotLeftOver:         `the node fits the pool, and no other pool needs it`,
	SlotSpreads:          `the node helps to spread the pool evenly by {{list .labels}}`,
	SlotRank:             `the node was the next free one, by capacity and then by name`,
	PoolHasLowerPriority: `pool {{.pool}} has a lower priority`,
	NodeAway:             `{{nodes . "has" "have"}} been unavailable for longer than replace_after`,

	StandInForMember: `{{with .details}}{{join . "; "}}; {{end}}this node` + chosen,
	StandInForFloor: `{{.service}} needs {{plural .floor "node"}} {{if .sick}}to take the clients of its sick nodes{{else}}for its floor{{end}}{{with .part}} in {{part .}}{{end}}` +
		`{{with .details}}, but {{join . "; "}}{{end}}; this node` + chosen,
	StorageMissing: `{{nodes . "does" "do"}} not say where the mailboxes are, so users may find different mail on each node; ` +
		"fix: give the daemon `storage` in the agent's config, with `local` or the name of a store that other nodes use too, and reload the agent",
	DeliversElsewhere: `{{nodes .}} would deliver mail into other mailboxes than the nodes that have the service now; ` +
		"fix: if its MTA passes each message to the right host, write `routes_mail: true` in the agent's config",
	NameMixesStores: `the DNS zone has one name for {{list .services}} on {{list .nodes}}, which deliver into different mailboxes, so mail can land where its user does not read it; ` +
		"fix: if their MTAs pass each message to the right host, write `routes_mail: true` in the MTA's entry of each agent's config, and reload the agent; " +
		"otherwise let senders use the names of the hosts, and list only the other services in `dns.services`",
	StandInHasMailboxes:  `the node keeps {{.service}}, because no other node has these mailboxes`,
	StandInStays:         `the stand-in stays until pool {{.pool}} has all its nodes`,
	NodeCameBack:         `{{.node}} came back recently{{if and .failures (ne .failures "1")}} after {{.failures}} failures{{end}}, and must stay up until {{.until}}` + inLeft,
	ServiceReadyRecently: `{{.service}} became ready on {{.node}} recently, and must stay ready until {{.until}}`,
	PoolHasOpenSlots:     `pool {{.pool}} has {{plural .slots "open slot"}}`,
	NoOtherNode:          `no other node can serve {{.service}}`,

	NothingPlaced: `Roster cannot place any service with this topology`,
	PoolShort: `pool {{.pool}} wants {{plural .size "node"}} and gets {{.got}}: it can use {{.eligible}} of {{plural .registered "node"}}` +
		`{{if .pools}}, and {{pools .pools "needs" "need"}} them too{{end}}{{with .details}}; {{join . "; "}}{{end}}`,
	FloorShort: `{{list .service}} {{if several .service}}each need{{else}}needs{{end}} {{plural .floor "node"}} for {{if several .service}}their{{else}}its{{end}} floor` +
		`{{with .part}} in {{part .}}{{end}} and get{{if not (several .service)}}s{{end}} {{.got}}` +
		`{{with .details}}; {{join . "; "}}{{end}}`,
	FloorAboveSlots: `{{.service}} has a floor of {{.floor}}{{with .part}} in {{part .}}{{end}}, but its pools have only {{plural .slots "slot"}}{{if .part}} there{{end}}` +
		`{{if .stand_ins}}, so {{plural .stand_ins "node"}} must stand in{{end}}; enlarge pool {{either .pools}}, or lower the floor`,
	SpreadPlaceEmpty: `pool {{.pool}} has no node in {{part .place}}, although its "spread" rule asks for one` +
		`{{with .node}}; the start on {{.}} must wait{{end}}{{with .details}}: {{join . "; "}}{{end}}`,
	NoNodeHasLabel:     `the "where" rule of pool {{.pool}} asks for the label {{either .labels}}, but no node has that label`,
	SimilarNames:       `"{{.key}}" of pool {{.pool}} may have a typing error; it does not list {{list .similar}}, but lists a similar name`,
	SlotsStayOpen:      `slots stay open until {{nodes . "is" "are"}} back`,
	NodesNotRegistered: `"{{.key}}" of pool {{.pool}} names {{nodes .}}, but no such node is registered{{if .similar}} (similar: {{list .similar}}){{end}}; register it, or remove the name`,

	PoolsWantTooMany: `{{pools .pools "wants" "want"}} {{plural .size "node"}}, but can use only {{.eligible}} of {{plural .registered "node"}}`,
	PoolLacksShare:   `pool {{.pool}} needs more nodes, but the pools' weights give those nodes to {{list .pools}}`,
	FloorOutOfReach: `{{.service}} has a floor of {{.floor}}, but its pools cannot have that many nodes` +
		`{{if .pools}} while {{pools .pools "keeps its size" "keep their sizes"}}{{end}}`,
	RuleFloor:            `{{.service}} has a floor of {{.floor}}`,
	RuleServiceRequires:  `{{.service}} requires {{.label}} {{either .values}}`,
	RulePoolWhere:        `pool {{.pool}} wants nodes with {{.label}} {{either .values}}`,
	RulePoolNodes:        `pool {{.pool}} takes only {{list .nodes}}`,
	RulePoolSize:         `pool {{.pool}} wants {{if .least}}at least {{end}}{{plural .size "node"}}`,
	RulePoolWeight:       `pool {{.pool}} gets a share of the nodes by its weight of {{.weight}}`,
	RulePoolAll:          `pool {{.pool}} takes every node that is left`,
	RuleNodesRegistered:  `{{plural .registered "node"}} {{if eq .registered "1"}}is{{else}}are{{end}} registered`,
	RuleNodesRun:         `{{if .nodes}}only {{nodes .}}{{else}}no registered node{{end}} can run {{.service}}`,
	RuleNodesUnavailable: `{{nodes .}} cannot take a slot`,

	MembersStay:         `Roster moves no node to another pool while a slot is empty`,
	NodeLeavesSlotFirst: `{{.node}} has failed in another pool, and must leave that pool before it can join this one`,
	NodeNeededElsewhere: `{{pools .pools "needs" "need"}} {{.node}} to fill all slots`,
	PoolEmpty: `pool {{.pool}} has no nodes{{if .weight}}: its weight is only {{.weight}} of a total of {{.weights}}` +
		`{{else if .size}}: its count is {{.size}}{{end}}`,
	ObserversKeepSlots:   `nodes that only observe keep their slots`,
	HealthyNodesFirst:    `Roster prefers nodes that are up and not cordoned`,
	BetterGradeFirst:     `Roster prefers healthier nodes`,
	AbortRestoresSlots:   `after an aborted rollout or a maintenance, Roster gives each slot back to the node that had it`,
	FloorNeedsOthers:     `{{or .service "a service"}} would lack nodes for its floor{{if .floor}} of {{.floor}} in {{part .part}}{{end}}`,
	SpreadWorse:          `{{if .place}}{{.members}} of {{plural .size "node"}} of pool {{.pool}} would be in {{part .place}}{{else}}the pool would be spread less evenly{{end}}`,
	MoreStarts:           `choosing this node would start {{plural .more "more service"}}`,
	MoreRestarts:         `choosing this node would restart {{plural .more "more service"}}`,
	MoreUndrains:         `choosing this node would cancel {{plural .more "more drain"}}`,
	MoreSlotsMove:        `choosing this node would move {{plural .more "more slot"}}`,
	SharedAvoidsOnlyNode: `another service runs only on this node, and a shared pool avoids such nodes`,
	OtherNodeFirst: `{{or .node "another node"}} ` +
		`{{if not .by}}has more capacity, or its name comes first in the alphabet{{else if eq .by "capacity"}}has more capacity{{else}}is just as good, and its name comes first in the alphabet{{end}}`,
	NodeIsMember:     `{{.node}} is in pool {{.pool}}`,
	NodeIsNoMember:   `{{.node}} is not in pool {{.pool}}`,
	NodeInNoPool:     `{{.node}} is not in any pool with {{.service}}`,
	NoPoolHasService: `no pool has {{.service}}`,
	FloorIsMet:       `{{.service}} needs no stand-in for its floor`,
	ServiceOnNode: `{{.service}} on {{.node}} {{if .wanted}}should {{if eq .wanted "serving"}}run{{else}}be {{.wanted}}{{end}}{{if .pool}} for pool {{.pool}}{{end}}` +
		`{{if .stand_in}} as a stand-in{{end}}{{if .since}} (since {{.since}}){{end}}{{else}}should not run{{end}}; ` +
		`{{if .sick}}it is sick{{else if .stopped}}it does not listen{{else if .state}}the agent reports {{reported .state}}{{else}}its state is not known{{end}}`,
}

// chosen says why this node stands in, and not another one.
const chosen = `{{if .member_of}} of pool {{.member_of}}{{end}} ` +
	`stands in, because it {{if eq .by "serving"}}already runs the service{{else if eq .by "same_zone"}}is in the same zone{{else if eq .by "same_region"}}is in the same region` +
	`{{else}}is the best choice by priority, load and name{{end}}`
