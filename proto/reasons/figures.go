package reasons

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// Nodes whose load is unknown.
const (
	NoFigures     = "NO_FIGURES"
	MetricMissing = "METRIC_MISSING"
)

var figureTexts = map[string]string{
	NoFigures: `{{nodes . "reports" "report"}} no load figures{{with .pool}}, so the load of pool {{.}} is not fully known{{end}}; ` +
		"fix: upgrade the agent if `roster node list` shows an older version",
	MetricMissing: `{{nodes . "reports" "report"}} no figure for {{.metric}}, so the load of pool {{.pool}} is not fully known; ` +
		"fix: {{if .own}}add {{.metric}} to `metrics` of the service in the agent's config, and {{end}}run `roster agent check` there",
}

// OfMissingMetric says that nodes of a pool lack the metric of its `scale`.
func OfMissingMetric(pool, metric string, nodes []string) *v1.Reason {
	if slices.Contains([]string{"sessions", "connections", "queue", "cpu"}, metric) {
		return New(MetricMissing, "pool", pool, "metric", metric, "nodes", List(nodes))
	}
	return New(MetricMissing, "pool", pool, "metric", metric, "nodes", List(nodes), "own", "true")
}
