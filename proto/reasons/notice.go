package reasons

import (
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// Notices of agents.
const (
	ObservationUnknown = "OBSERVATION_UNKNOWN"
	AgentWarns         = "AGENT_WARNS"
)

var noticeTexts = map[string]string{
	ObservationUnknown: `the {{.what}}{{with .services}} of {{list .}}{{end}}{{with or .node .nodes}} on {{list .}}{{end}} ` +
		`{{if eq .what "sessions" "deliveries"}}are{{else}}is{{end}} unknown{{if eq .what "health"}}` + checkSays + `{{else}}{{with .details}}: {{join . "; "}}{{end}}{{end}}`,
	AgentWarns: `warning{{with or .node .nodes}} on {{list .}}{{end}}{{with .since}} at {{.}}{{end}}{{with .details}}: {{join . "; "}}{{else}}{{with .warning}}: {{.}}{{end}}{{end}}`,
}

// OfNotice returns a notice as a reason. node and services may be empty.
func OfNotice(n *v1.Notice, node, services string) *v1.Reason {
	message := QuoteAgent(n.GetText(), n.GetDiagnosis())
	if n.GetUnknown() != v1.Observed_OBSERVED_UNSPECIFIED {
		return With(New(ObservationUnknown, "what", enum.Word(n.GetUnknown()), "node", node, "services", services), message)
	}
	since := ""
	if n.GetHappenTime() != nil {
		since = Time(n.GetHappenTime().AsTime())
	}
	return With(New(AgentWarns, "warning", n.GetCode(), "node", node, "services", services, "since", since), message)
}

// checkSays ends the template of a reason whose detail is the error of a check.
const checkSays = `{{with .details}}: {{checked (join . "; ")}}{{end}}`
