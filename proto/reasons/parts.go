package reasons

// Reasons to refuse a part of a command: one move of a wave, or one change of a
// node.
const (
	SeenDifferently    = "SEEN_DIFFERENTLY"
	CountUncertain     = "COUNT_UNCERTAIN"
	NamedTwice         = "NAMED_TWICE"
	RepairKeepsFloors  = "REPAIR_KEEPS_FLOORS"
	MoveOfOtherNode    = "MOVE_OF_OTHER_NODE"
	NotAssigned        = "NOT_ASSIGNED"
	PoolWithoutService = "POOL_WITHOUT_SERVICE"
	ServesAlready      = "SERVES_ALREADY"
	DoesNotServe       = "DOES_NOT_SERVE"
	ReadySoDrain       = "READY_SO_DRAIN"
	UnknownValue       = "UNKNOWN_VALUE"
	SafeModeOverridden = "SAFE_MODE_OVERRIDDEN"
)

var partTexts = map[string]string{
	SeenDifferently:    `{{.node}} changed since the leader looked at it`,
	CountUncertain:     `{{.service}} is counted as ready on {{.on}}, which {{if .unconfirmed}}has not reported since the cluster was restored{{else}}changed since the leader looked at it{{end}}`,
	NamedTwice:         `{{with .service}}{{.}} on {{end}}{{.node}} is named twice in one command`,
	RepairKeepsFloors:  `a repair may not break a floor`,
	MoveOfOtherNode:    `the move is for {{.node}}`,
	NotAssigned:        `{{.service}} is not assigned to {{.node}}`,
	PoolWithoutService: `pool {{.pool}} of revision {{.revision}} does not have {{.service}}`,
	ServesAlready:      `{{.service}} serves on {{.node}} already; only its pool can change`,
	DoesNotServe:       `{{.service}} is not assigned to {{.node}}, so its pool cannot change there`,
	ReadySoDrain:       `{{.service}} is ready on {{.node}}; drain it first`,
	UnknownValue:       `this version of Roster does not know the value {{.value}}`,
	SafeModeOverridden: `{{.actor}} ended safe mode; Roster does not enter it again before {{.until}}`,
}
