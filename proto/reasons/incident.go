package reasons

// The causes of incidents that are no findings, and the lines of their timelines.
const (
	IncidentMaintenance  = "INCIDENT_MAINTENANCE"
	IncidentDrain        = "INCIDENT_DRAIN"
	IncidentNoLeader     = "INCIDENT_NO_LEADER"
	IncidentNoticed      = "INCIDENT_NOTICED"
	IncidentClientsMoved = "INCIDENT_CLIENTS_MOVED"
	IncidentEffect       = "INCIDENT_EFFECT"
	IncidentStandIn      = "INCIDENT_STAND_IN"
	IncidentReady        = "INCIDENT_READY"
	IncidentRecovery     = "INCIDENT_RECOVERY"
	IncidentOver         = "INCIDENT_OVER"
)

var incidentTexts = map[string]string{
	IncidentMaintenance:  `maintenance of {{plural .count "node"}} by {{or .actor "an operator"}}`,
	IncidentDrain:        `drain of {{list .nodes}}`,
	IncidentNoLeader:     `the members had no leader`,
	IncidentNoticed:      `Roster noticed`,
	IncidentClientsMoved: `clients moved`,
	IncidentEffect:       `users`,
	IncidentStandIn:      `{{nodes . "starts" "start"}} {{list .services}}{{if .stand_in}} as a stand-in{{end}}`,
	IncidentReady:        `{{list .services}} {{if several .services}}are{{else}}is{{end}} ready on {{list .nodes}}{{if .again}} again{{end}}`,
	IncidentRecovery:     `the fault ended (recovery number {{.count}}), but returned after {{.duration}}`,
	IncidentOver:         `over`,
}
