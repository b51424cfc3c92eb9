package reasons

import (
	"math"
	"strconv"

	"roster/proto/english"
)

// The sizes of pools, and replays of load.
const (
	SizeFollowsLoad  = "SIZE_FOLLOWS_LOAD"
	SizeGivenAway    = "SIZE_GIVEN_AWAY"
	SizeAsBefore     = "SIZE_AS_BEFORE"
	SizeAtRestore    = "SIZE_AT_RESTORE"
	SizeFromTopology = "SIZE_FROM_TOPOLOGY"
	SizeDoesNotFit   = "SIZE_DOES_NOT_FIT"
	SizesKept        = "SIZES_KEPT"
	PoolHasSize      = "POOL_HAS_SIZE"
	PoolAtMax        = "POOL_AT_MAX"
	PoolLacksNodes   = "POOL_LACKS_NODES"
	PoolWaits        = "POOL_WAITS"
	PoolOverloaded   = "POOL_OVERLOADED"
	NodesOverloaded  = "NODES_OVERLOADED"
	LoadStays        = "LOAD_STAYS"
	FigureCapped     = "FIGURE_CAPPED"
	PoolKeepsNodes   = "POOL_KEEPS_NODES"
	PoolNeedsStandIn = "POOL_NEEDS_STAND_IN"
	LoadUnconfirmed  = "LOAD_UNCONFIRMED"
	LoadOfSickNodes  = "LOAD_OF_SICK_NODES"
	EmptiestLeaves   = "EMPTIEST_LEAVES"
	PoolScales       = "POOL_SCALES"
	PoolMayShrink    = "POOL_MAY_SHRINK"
	AboveTarget      = "ABOVE_TARGET"
	LoadUnknown      = "LOAD_UNKNOWN"
	FixScale         = "FIX_SCALE"
	ReplayNoRows     = "REPLAY_NO_ROWS"
	ReplayRowsUnused = "REPLAY_ROWS_UNUSED"
	ReplayGap        = "REPLAY_GAP"
	ReplayAddsNodes  = "REPLAY_ADDS_NODES"
	ReplayRepeats    = "REPLAY_REPEATS"
	ReplayAssumes    = "REPLAY_ASSUMES"
	ReplayReadsDate  = "REPLAY_READS_DATE"
	NumberReadAs     = "NUMBER_READ_AS"
)

const (
	poolLoad   = `{{load .load .metric}}{{if .capped}} (Roster does not trust the {{amount .reported}} that only {{.capped}} reports){{end}}`
	needsNodes = `pool {{.pool}} needs {{plural .needed "node"}} for ` + poolLoad
)

var scaleTexts = map[string]string{
	SizeFollowsLoad:  `the load {{if .window}}was at most{{else}}is{{end}} ` + poolLoad + `{{with .window}} for {{.}}{{end}}; the target is {{amount .target}} per node`,
	SizeGivenAway:    `pool {{.to}} needs the nodes more urgently; this pool has ` + poolLoad + `, and its target is {{amount .target}} per node`,
	SizeAsBefore:     `the pool had this size when the last rollout began`,
	SizeAtRestore:    `this many nodes served the pool when the cluster was restored`,
	SizeFromTopology: `the pool has the {{if .largest}}largest{{else}}smallest{{end}} size that the topology allows`,
	SizeDoesNotFit:   `the other pools need all remaining nodes`,
	SizesKept:        `no pool gives up a node {{with .during}}during a {{.}}{{else}}in safe mode{{end}}`,
	PoolHasSize: `pool {{.pool}} has {{plural .size "node"}}{{with .since}} since {{.}}{{end}}` +
		`{{with .count}}: its count is {{.}}{{end}}{{with .weight}}: it gets a share of the remaining nodes by its weight of {{.}}{{end}}{{if .all}}: it takes all nodes that are left{{end}}`,
	PoolAtMax: needsNodes + `, but its max is {{.max}}; fix: raise scale.max`,
	PoolLacksNodes: needsNodes + `, and cannot grow{{with .details}} ({{join . "; "}}){{end}}; ` +
		`fix: add {{plural .missing "node"}} for {{list .services}}{{with .part}} with {{part .}}{{end}}` +
		`{{with .drained}}, unless the pool can use {{list .}} after the drain{{end}}{{with .lost}}, and bring back or replace {{list .}}{{end}}`,
	PoolWaits:      needsNodes + `, but must wait before it grows`,
	PoolOverloaded: needsNodes + `, but has {{plural .ready "ready node"}}`,
	NodesOverloaded: `{{nodes . "is" "are"}} overloaded in pool {{.pool}}{{with .room}}, while {{list .}} {{if several .}}have{{else}}has{{end}} room{{end}}: ` +
		`{{.fullest}} has {{load .load .metric}}, {{.percent}} % of its target`,
	LoadStays: `{{if .rebalances}}Roster evens the sessions out when they have been uneven for 30s{{else}}Roster does not move this load to other nodes{{end}}; ` +
		"fix: if it lasts, check the capacity of {{.node}}, and {{if eq .metric \"queue\"}}why mail waits there{{else}}whether the balancer follows Roster's weights{{end}}",
	FigureCapped: `{{.node}} reports {{load .reported .metric}}, but no other node confirms that, so Roster counts the load of pool {{.pool}} as only {{amount .load}}; ` +
		"fix: if the figure is wrong, run `roster agent check` there",
	PoolKeepsNodes:   `{{if .pool}}pool {{.pool}} keeps its {{with .size}}last {{plural . "node"}}{{else}}capacity{{end}}{{else}}no other node is free for this pool{{end}}`,
	PoolNeedsStandIn: `another pool would have to shrink, and would then need a stand-in for a floor or for local mailboxes`,
	LoadUnconfirmed:  `one node reports most of this load, and no other node confirms it`,
	LoadOfSickNodes:  `only sick nodes have reported this load`,
	EmptiestLeaves:   `a pool that shrinks gives up the nodes with the fewest sessions`,
	PoolScales:       `pool {{.pool}} begins with {{plural .size "node"}}, and can grow to {{.most}} with its load{{with .max}}; the other pools leave too few nodes for its max of {{.}}{{end}}`,
	PoolMayShrink:    `pool {{.pool}} keeps only {{.least}} of its {{plural .size "node"}} if the pools with "scale" grow as far as they can`,
	AboveTarget: `without {{with .place}}{{part .}}{{end}}{{with .nodes}}{{list .}}{{end}}, the {{plural .ready "remaining node"}} of pool {{.pool}} would carry {{.percent}} % of their target load: ` +
		poolLoad + ` in all, with a target of {{amount .target}} per node`,
	LoadUnknown:      `the load of pool {{.pool}} is not fully known, so its remaining nodes may be overloaded`,
	FixScale:         `give pool {{.pool}} a scale.min of {{.count}} instead of {{.before}}`,
	ReplayNoRows:     `pool {{.pool}} keeps its smallest size: the file has no rows with {{.metric}} of {{either .services}}`,
	ReplayRowsUnused: `the topology has no service {{either .services}}, so the replay ignores those rows of the file`,
	ReplayGap:        `the file has {{plural .count "gap"}} in {{.metric}} of {{.service}}, {{if ne .count "1"}}the longest {{end}}for {{.window}} from {{.since}}; the replay fills a gap with the value before it, or with 0 at the start`,
	ReplayRepeats:    "the rows for {{.metric}} of {{.service}} come in groups of {{.count}}, and the replay takes each row as the total load; fix: if each row is for one node, add a column `node`",
	ReplayAddsNodes:  `the replay adds up the {{.metric}} of {{.service}} from {{.count}} nodes in the file{{with .ready}}, but at some times the file has only {{.}} of these nodes{{end}}`,
	ReplayReadsDate:  `{{.written}} in line {{.line}} is read as {{.date}}, not as {{.other}}; fix: if that is wrong, write dates as YEAR-MONTH-DAY`,
	NumberReadAs:     `{{.written}} in line {{.line}} is read as {{.decimal}}; fix: write {{.decimal}}, or {{.thousands}} if you mean thousands`,
	ReplayAssumes:    `the file names no metric, so its values count as {{.metric}}`,
}

// Decimal returns a figure as an argument of a reason, with three significant digits or as a whole
// number.
func Decimal(value float64) string {
	if value >= 100 {
		return strconv.FormatFloat(math.Round(value), 'f', 0, 64)
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 3, 64), 64) // it is a number
	return Exact(rounded)
}

// Exact returns a number from a file as an argument of a reason.
func Exact(value float64) string { return strconv.FormatFloat(value, 'f', -1, 64) }

// amount returns a number with commas between its thousands.
func amount(number string) string { return english.Thousands(number) }

// load returns a figure with its unit, such as "9,100 sessions".
func load(number, metric string) string {
	switch metric {
	case "connections":
		return amount(number) + " connections a second"
	case "queue":
		return amount(number) + " queued messages"
	case "cpu":
		return amount(number) + " % cpu"
	}
	return amount(number) + " " + metric
}
