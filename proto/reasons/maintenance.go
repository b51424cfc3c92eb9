package reasons

// Refusals of a maintenance's commands.
const (
	MaintenanceActive     = "MAINTENANCE_ACTIVE"
	MaintenanceBlocked    = "MAINTENANCE_BLOCKED"
	NoMaintenance         = "NO_MAINTENANCE"
	MaintenanceResumed    = "MAINTENANCE_RESUMED"
	MaintenanceConnected  = "MAINTENANCE_CONNECTED"
	MaintenanceNotGranted = "MAINTENANCE_NOT_GRANTED"
	MaintenanceHasNode    = "MAINTENANCE_HAS_NODE"
	GrantOfOtherUser      = "GRANT_OF_OTHER_USER"
	DrainBesideGrant      = "DRAIN_BESIDE_GRANT"
)

// Why a maintenance does not take a node, what a node waits for, and why it failed.
const (
	NodeNotTaken        = "NODE_NOT_TAKEN"
	HostNeededForQuorum = "HOST_NEEDED_FOR_QUORUM"
	NodeHasOutage       = "NODE_HAS_OUTAGE"
	OutageWaits         = "OUTAGE_WAITS"
	DrainWaits          = "DRAIN_WAITS"
	EndedByRestore      = "ENDED_BY_RESTORE"
	NoBootID            = "NO_BOOT_ID"
	DaemonIsExternal    = "DAEMON_IS_EXTERNAL"
	CordonLosesServices = "CORDON_LOSES_SERVICES"
	LeadershipMoves     = "LEADERSHIP_MOVES"
	DaemonsStillRun     = "DAEMONS_STILL_RUN"
	NotRebooted         = "NOT_REBOOTED"
	MemberNotBack       = "MEMBER_NOT_BACK"
	AgentLags           = "AGENT_LAGS"
	DrainTookTooLong    = "DRAIN_TOOK_TOO_LONG"
	WorkFailed          = "WORK_FAILED"
	SpareMustPass       = "SPARE_MUST_PASS"
	NodeNotBack         = "NODE_NOT_BACK"
	BakeTestsNothing    = "BAKE_TESTS_NOTHING"
	SlotNotRegained     = "SLOT_NOT_REGAINED"
	BakeFailed          = "BAKE_FAILED"
	CheckNotRepeated    = "CHECK_NOT_REPEATED"
	DoneNodeNotReady    = "DONE_NODE_NOT_READY"
	ChecksPending       = "CHECKS_PENDING"
	ClientAwaited       = "CLIENT_AWAITED"
	WorkUndone          = "WORK_UNDONE"
	UndoFailed          = "UNDO_FAILED"
)

// Sentences of status about planned work.
const (
	ForMaintenance      = "FOR_MAINTENANCE"
	PlannedWork         = "PLANNED_WORK"
	UsersWithoutNode    = "USERS_WITHOUT_NODE"
	PlannedOutage       = "PLANNED_OUTAGE"
	PlannedMemberOutage = "PLANNED_MEMBER_OUTAGE"
	MaintenanceRuns     = "MAINTENANCE_RUNS"
	MaintenanceStopped  = "MAINTENANCE_STOPPED"
	MaintenanceNoCaller = "MAINTENANCE_NO_CALLER"
	CommandMayRun       = "COMMAND_MAY_RUN"
	GrantLeftOpen       = "GRANT_LEFT_OPEN"
	MaintenanceOverdue  = "MAINTENANCE_OVERDUE"
)

const (
	afterColon     = `{{with .details}}: {{join . "; "}}{{end}}`
	resumeOrAbort  = "`roster maintenance resume{{if .runs}} -- COMMAND{{end}}` or `roster maintenance abort`"
	mayStillRun    = `the command of {{.actor}} may still run on {{list .granted}}`
	maintenanceFar = `{{.done}} of {{plural .total "node"}} done`
)

var maintenanceTexts = map[string]string{
	SpareMustPass: "the maintenance of {{.node}} is not done until the failed check passes; fix: repair the cause, or go on without the node: `roster node cordon {{.node}}`",

	MaintenanceActive:  "the maintenance by {{.actor}} has not ended; fix: `roster maintenance status` says what it waits for",
	MaintenanceBlocked: `the maintenance cannot start` + afterColon,
	NoMaintenance: "{{if .run}}the cluster does not know run {{.run}} of a maintenance; if the cluster was restored, the drains of that run are lost too; " +
		"fix: use `roster node drain` for each node whose work has not ended" +
		"{{else}}no maintenance is in progress; `roster maintenance status` shows the last one{{end}}",
	MaintenanceResumed:    "{{.actor}} has taken over the maintenance with another command; `roster maintenance status` shows its progress",
	MaintenanceConnected:  "a command of {{.actor}} still runs this maintenance; fix: end that command first, or use `roster maintenance abort`",
	MaintenanceNotGranted: `the maintenance expects no result for {{.node}} now`,
	MaintenanceHasNode:    "a maintenance works on {{.node}}, which must stay drained meanwhile; fix: `roster maintenance status` says what it waits for, and `roster maintenance abort` ends it",
	GrantOfOtherUser:      mayStillRun + `; fix: ask {{.actor}}, or check on the host that the command has ended, then add --take-over`,
	DrainBesideGrant:      `a maintenance may stop the host of another member now` + afterColon + `; fix: wait until that host is back, or use --allow-stop`,

	NodeNotTaken: `the maintenance cannot work on {{.node}}` + afterColon,
	HostNeededForQuorum: `the node's host runs member {{list .members}}; without that host, only {{.answering}} of {{plural .voters "voting member"}} would answer, but a quorum needs {{.needed}}` +
		`{{with .missing}}; {{list .}} does not answer or has not caught up{{end}}{{with .granted}}; the maintenance may stop {{list .}} now{{end}}` +
		`{{with .drained}}; {{list .}} is on a drained host, which may stop{{end}}`,
	NodeHasOutage: `while {{.node}} is away, its users have an outage` + afterColon,
	OutageWaits:   `work on this node causes an outage, so the node waits until no other node is in maintenance`,
	DrainWaits:    `the drain waits until other nodes can take over` + afterColon,
	EndedByRestore: "the cluster was restored, and the saved maintenance may be out of date; each node that the maintenance has drained stays drained, " +
		"unless its agent reports running services; fix: check these hosts, then use `roster node undrain`",
	UsersWithoutNode:    `the users of {{list .services}} {{with .store}}in store {{.}}{{else}}on {{.node}}{{end}} are offline until {{.node}} serves them`,
	NoBootID:            `the node's agent reports no boot id, so Roster cannot see a reboot; fix: upgrade Roster there, and restart the agent`,
	DaemonIsExternal:    `the node's agent does not start or stop the daemon of {{.service}}; fix: give the maintenance a command that restarts the daemon`,
	CordonLosesServices: "{{.node}} is cordoned, so it would not get its services back after the maintenance; fix: `roster node uncordon {{.node}}`",
	LeadershipMoves:     `the node's host runs the leader, so another member must become the leader first`,
	DaemonsStillRun:     `the daemon of {{list .services}} has not stopped`,
	NotRebooted:         `the node's host has not rebooted`,
	MemberNotBack:       `member {{list .members}} does not answer or has not caught up`,
	AgentLags:           `the node's agent has not applied the last change yet`,
	DrainTookTooLong:    `{{.node}} did not finish its drain by the deadline{{with .serving}}, and {{list .}} had not begun to drain{{end}}` + afterColon,
	WorkFailed:          `the work on {{.node}} failed` + afterColon,
	NodeNotBack:         `{{.node}} did not come back in time` + afterColon,
	BakeTestsNothing:    `{{.node}} has no service, so Roster cannot test whether the node is healthy after the work`,
	SlotNotRegained:     "{{.node}} has not got its slot in pool {{.pool}} back; fix: `roster explain SERVICE {{.node}}` says why; repair that, or go on without the node: `roster node cordon {{.node}}`",
	BakeFailed:          `{{.node}} did not stay ready` + afterColon,
	ChecksPending:       `the checks of {{.node}} have not run since the work`,
	ClientAwaited:       `no client has used {{list .services}} on {{.node}} since the work; fix: if none comes, use it once yourself, at the address of the node`,
	WorkUndone:          `the work on {{.node}} was undone, and the node works again{{with .details}}; the failure was: {{join . "; "}}{{end}}`,
	UndoFailed:          `the work on {{.node}} could not be undone` + afterColon,
	CheckNotRepeated: `the last check of {{.service}} on {{.node}} failed, and the agent cannot repeat the check while the daemon is stopped; ` +
		"fix: repair the daemon and let a pool place {{.service}} there, or go on without the node: `roster node cordon {{.node}}`",
	DoneNodeNotReady: `the work on {{.node}} is done, but the maintenance waits until {{.service}} works there{{if .unused}}, because a pool may need it{{end}}` + afterColon +
		"{{if .failed}}; fix: repair {{.service}}{{if .backoff}} and run `roster node retry {{.node}}`{{end}}, or go on without the node: `roster node cordon {{.node}}`{{end}}",

	ForMaintenance:      `a maintenance works on this node`,
	PlannedWork:         `this is planned work; nothing has failed`,
	PlannedOutage:       `{{nodes . "is" "are"}} away for planned work`,
	PlannedMemberOutage: `member {{list .members}} is away for planned work`,
	MaintenanceRuns: `a maintenance by {{.actor}} runs{{with .reason}} ({{.}}){{end}}: ` + maintenanceFar +
		`{{with .nodes}}, now on {{list .}}{{end}}{{with .details}}; {{join . "; "}}{{end}}` +
		"{{with .waiting}}; it cannot go on with {{list .}} now; `roster maintenance abort` ends it{{end}}",
	MaintenanceStopped: `the maintenance by {{.actor}} has stopped with ` + maintenanceFar + afterColon +
		`{{if .granted}}; ` + mayStillRun + `{{end}}; fix: {{if not .repaired}}repair that, then {{end}}` +
		`{{if .granted}}ask {{.actor}} to resume{{else}}use ` + resumeOrAbort + `{{end}}`,
	MaintenanceNoCaller: `{{if .granted}}` + mayStillRun + `, and no other work begins; fix: wait for its result, or ask {{.actor}} to resume` +
		"{{else}}no `roster maintenance run` is connected, so no work begins; fix: use " + resumeOrAbort + `{{end}}`,
	CommandMayRun:      mayStillRun,
	GrantLeftOpen:      `the maintenance was aborted, and ` + mayStillRun + `; fix: ask {{.actor}}, or check the host, before you undrain the node`,
	MaintenanceOverdue: `{{nodes . "has" "have"}} not come back from the maintenance; fix: check the host, its agent and its member`,
}
