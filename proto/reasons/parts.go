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
	SeenDifferently:    `{{.node}} changed after the leader had planned this step`,
	CountUncertain:     `this move needs a ready {{.service}} on {{.on}}, but {{.on}} {{if .unconfirmed}}has not reported since the cluster was restored{{else}}changed after the leader had planned the move{{end}}`,
	NamedTwice:         `{{with .service}}{{.}} on {{end}}{{.node}} is named twice in one command`,
	RepairKeepsFloors:  `a repair must not take a service below its floor`,
	MoveOfOtherNode:    `the command lists a move for {{.node}} under another node`,
	NotAssigned:        `{{.service}} is not assigned to {{.node}}`,
	PoolWithoutService: `pool {{.pool}} of revision {{.revision}} does not have {{.service}}`,
	ServesAlready:      `{{.service}} is already assigned to {{.node}}; a move can only change its pool`,
	DoesNotServe:       `{{.service}} is not assigned to {{.node}}, so its pool cannot change there`,
	ReadySoDrain:       `{{.service}} is ready on {{.node}}; drain it first`,
	UnknownValue:       `this version of Roster does not know the value {{.value}}`,
	SafeModeOverridden: `{{.actor}} ended safe mode; Roster does not enter it again before {{.until}}`,
}
