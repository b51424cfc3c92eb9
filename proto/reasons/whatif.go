package reasons

// Effects of a loss, a stop or a new topology.
const (
	StageAtOnce       = "STAGE_AT_ONCE"
	StageAfterDown    = "STAGE_AFTER_DOWN"
	StageAfterReplace = "STAGE_AFTER_REPLACE"
	StageAfterReturn  = "STAGE_AFTER_RETURN"
	NodesSilent       = "NODES_SILENT"
	QuorumLost        = "QUORUM_LOST"

	OutBeforeLoss         = "OUT_BEFORE_LOSS"
	WorseNodesLeftOut     = "WORSE_NODES_LEFT_OUT"
	MembersLeftOut        = "MEMBERS_LEFT_OUT"
	PairsLeftOut          = "PAIRS_LEFT_OUT"
	HarmlessLossesLeftOut = "HARMLESS_LOSSES_LEFT_OUT"
	LossNotSurvived       = "LOSS_NOT_SURVIVED"
	ServiceLost           = "SERVICE_LOST"
	FloorNotRestored      = "FLOOR_NOT_RESTORED"

	StoreLost         = "STORE_LOST"
	StoresLeftOut     = "STORES_LEFT_OUT"
	StoreUnknown      = "STORE_UNKNOWN"
	StorePlaceUnknown = "STORE_PLACE_UNKNOWN"

	PromiseBroken        = "PROMISE_BROKEN"
	PromiseMembersBroken = "PROMISE_MEMBERS_BROKEN"
	PromiseWithoutPlaces = "PROMISE_WITHOUT_PLACES"
	PromiseLeftToSurvive = "PROMISE_LEFT_TO_SURVIVE"
	PromiseNotChecked    = "PROMISE_NOT_CHECKED"

	FixRepairService = "FIX_REPAIR_SERVICE"
	FixStartNodes    = "FIX_START_NODES"
	FixRepairAuto    = "FIX_REPAIR_AUTO"
	FixSpread        = "FIX_SPREAD"
	FixCount         = "FIX_COUNT"
	FixWeight        = "FIX_WEIGHT"
	FixAddPool       = "FIX_ADD_POOL"
	FixAddNode       = "FIX_ADD_NODE"
	FixStorage       = "FIX_STORAGE"
	FixCopyStore     = "FIX_COPY_STORE"
	FixRepairMembers = "FIX_REPAIR_MEMBERS"

	SpreadLabelMissing = "SPREAD_LABEL_MISSING"
	ServiceEnds        = "SERVICE_ENDS"
	DrainIdleUnknown   = "DRAIN_IDLE_UNKNOWN"
	AlsoSends          = "ALSO_SENDS"
	AlsoRunsTask       = "ALSO_RUNS_TASK"
	PublishesSettings  = "PUBLISHES_SETTINGS"
	GoesOnSending      = "GOES_ON_SENDING"
	AlwaysOnNeedsFloor = "ALWAYS_ON_NEEDS_FLOOR"
	AlwaysOnNeedsPool  = "ALWAYS_ON_NEEDS_POOL"

	ZoneInSeveralRegions = "ZONE_IN_SEVERAL_REGIONS"
	StandInsLeaveRegion  = "STAND_INS_LEAVE_REGION"

	StopKeepsFloor    = "STOP_KEEPS_FLOOR"
	StopBreaksFloor   = "STOP_BREAKS_FLOOR"
	StopUnderFloor    = "STOP_UNDER_FLOOR"
	StopKeepsQuorum   = "STOP_KEEPS_QUORUM"
	StopBreaksQuorum  = "STOP_BREAKS_QUORUM"
	MemberOnHost      = "MEMBER_ON_HOST"
	QuorumNeedsMember = "QUORUM_NEEDS_MEMBER"
	FewMembersLeft    = "FEW_MEMBERS_LEFT"
	MemberNeedsAdmin  = "MEMBER_NEEDS_ADMIN"
	HostHasMailboxes  = "HOST_HAS_MAILBOXES"
	HostNotEmpty      = "HOST_NOT_EMPTY"
	RemovalRefused    = "REMOVAL_REFUSED"
	MembersOnDrained  = "MEMBERS_ON_DRAINED_NODES"
	StopWithoutLeader = "STOP_WITHOUT_LEADER"
)

var whatIfTexts = map[string]string{
	StageAtOnce:       `at once`,
	StageAfterDown:    `after down_after`,
	StageAfterReplace: `after replace_after`,
	StageAfterReturn:  `after the return`,
	NodesSilent:       `{{nodes . "has" "have"}} stopped reporting, and will be down after {{.duration}}`,
	QuorumLost:        `only {{.answering}} of {{plural .voters "voting member"}} would answer, and a quorum needs {{.needed}}: Roster could not change or repair anything, but nodes would keep serving`,

	OutBeforeLoss: `{{.service}} has no ready node now, before any failure is simulated`,
	WorseNodesLeftOut: `{{.service}} is ready on {{plural .ready "node"}}, and this answer counts only the {{.count}} healthiest` +
		`{{with .floor}}; that number is already below the floor of {{.}}, so the service "stays broken" only if a failure leaves even fewer ready nodes{{end}}`,

	MembersLeftOut:        `"survives.members" is not checked, because this check runs without a cluster, and knows no members`,
	PairsLeftOut:          `Roster checks the loss of two nodes at once only in clusters of up to {{.most}} nodes, and this cluster has {{.count}}`,
	HarmlessLossesLeftOut: `the list leaves out {{plural .count "kind"}} of losses that break no floor`,
	LossNotSurvived:       `without {{if .place}}{{part .place}}{{else}}{{nodes .}}{{end}}{{with .details}}, {{join . " and "}}{{end}}`,
	ServiceLost:           `no node is ready for {{list .services}}`,
	FloorNotRestored:      `{{.service}}{{with .part}} in {{part .}}{{end}} stays at {{plural .ready "ready node"}}, below its floor of {{.floor}}`,

	StoreLost: `{{with .store}}store {{.}}{{else}}the store{{end}} of {{list .services}} is lost`,
	StoresLeftOut: `Roster does not know whether the loss of a {{if .only_zones}}zone{{else}}zone or region{{end}} also takes down {{with .stores}}store {{list .}}{{else}}the store{{end}}; ` +
		`fix: write {{if several .stores}}their{{else}}its{{end}} {{if .only_zones}}zones{{else}}place{{end}} under "stores" in the topology`,
	StoreUnknown:      `"stores" names {{.store}}, but no node has that store; fix: write {{with .stores}}{{either .}}{{else}}default{{end}}`,
	StorePlaceUnknown: `the key "stores" says that {{.store}} is in {{.label}} "{{.value}}", but no node is there; check that name{{with .values}}: the nodes have {{list .}}{{end}}`,

	PromiseBroken: `"survives.{{.promise}}: {{.count}}" is not kept{{with .details}}: {{index . 0}}{{end}}` +
		`{{if .more}}; the same is true for {{plural .more "other loss"}}{{end}}{{with .details}}{{with slice . 1}}; fix: {{join . ", or "}}{{end}}{{end}}`,
	PromiseMembersBroken: `"survives.members: {{.count}}" is not kept: {{.answering}} of {{plural .voters "voting member"}} answer, and a quorum needs {{.needed}}; fix: {{if .size}}run {{plural .size "member"}}{{else}}start the members that do not answer{{end}}`,
	PromiseWithoutPlaces: `"survives.{{.promise}}: {{.count}}" cannot be checked, because no node has a {{.label}}; fix: set the {{.label}} of each node`,
	PromiseLeftToSurvive: "status does not check \"survives.nodes: 2\" here, because that takes too long; `roster survive` checks it",
	PromiseNotChecked:    `"survives.{{.promise}}: {{.count}}" cannot be checked, because there are {{.kinds}} kinds of nodes, and the limit is {{.most}}; fix: set it to 1`,

	FixStartNodes: `start {{list .nodes}}, which {{if several .nodes}}are{{else}}is{{end}} down`,
	FixRepairAuto: `set "policy.repair" to auto`,
	FixSpread:     `set "spread: [{{.labels}}]" in pool {{.pool}}`,
	FixCount:      `set "count" of pool {{.pool}} to {{.count}} instead of {{.before}}`,
	FixWeight:     `set "weight" of pool {{.pool}} to {{.count}} instead of {{.before}}`,
	FixAddPool:    `add a {{if .shared}}shared {{end}}pool with {{list .services}} {{if .place}}outside {{part .place}}{{else}}on other nodes{{end}}: {{.yaml}}`,
	FixAddNode:    `add a node like {{.node}}{{with .place}} in {{part .}}{{end}}{{with .details}}, and {{join . ", and "}}{{end}}`,

	FixStorage: `{{if .store}}let one more node serve{{else}}keep{{end}} the mailboxes of {{list .services}} ` +
		`in {{with .store}}store {{.}}{{else}}a store that other nodes serve too{{end}}`,
	FixRepairService: "{{if .stand_in}}to get a stand-in for{{else}}repair{{end}} {{.service}}{{if .stand_in}}, repair{{else}} or its check on{{end}} {{list .nodes}}" +
		"; `roster node get {{.node}}` shows the result of its {{test .signal}}",
	FixCopyStore:     `let {{with .store}}store {{.}}{{else}}the store{{end}} fail over to another {{.label}}, and add that {{.label}} under "stores"`,
	FixRepairMembers: `bring member{{if several .members}}s{{end}} {{list .members}} back`,

	ZoneInSeveralRegions: `pool {{.pool}} takes nodes of zone {{.zone}} in regions {{list .regions}}; fix: add the region to its "where"`,
	StandInsLeaveRegion:  `after a failure, nodes of other regions may stand in for {{list .services}}; if data must stay in a region, write that under "requires" of the service`,
	SpreadLabelMissing:   `pool {{.pool}} is spread over {{.label}}, and no node has that label; fix: set it on the nodes, or spread the pool over another label`,
	ServiceEnds:          `{{.service}} stops on all nodes, because no pool has it any more`,
	DrainIdleUnknown:     `a drain of {{.service}} on {{list .nodes}} keeps quiet sessions open until drain_timeout, because the agents there are too old for drain_idle; fix: upgrade Roster there, and restart the agent`,

	AlsoSends: `{{nodes . "also sends" "also send"}} mail, because {{.service}} ` +
		`{{if .own}}there still sends the mail that this node receives, and retries some deliveries{{else}}always runs while the daemon runs{{end}}; ` +
		`docs/reference/placement.md says how to make other nodes send it`,
	PublishesSettings: `when a Stalwart task moves, all saved Stalwart settings take effect on all nodes at once, ` +
		`and this may also happen when Stalwart starts`,
	AlsoRunsTask: `{{nodes . "also runs" "also run"}} {{.service}}, because the agent there cannot switch this task off in Stalwart; ` +
		`fix: upgrade that agent, and list {{.service}} in its config{{if eq .service "push"}}, with the driver stalwart{{end}}`,
	GoesOnSending: `Stalwart on {{.node}} sends from the shared queue even when the node is drained, so a stop may send some mail twice; ` +
		`fix: give it a role as docs/mail-servers/stalwart/containers.md says, or accept that with --allow-stop`,
	AlwaysOnNeedsFloor: `{{.service}} also delivers mail into the mailboxes, so its floor cannot be 0 while {{nodes . "runs" "run"}} it; fix: set its floor to at least 1`,
	AlwaysOnNeedsPool:  `{{.service}} also delivers mail into the mailboxes, so {{nodes . "needs" "need"}} it while any service runs there; fix: add {{.service}} to a pool`,

	StopKeepsFloor:  `{{.service}}{{with .part}} in {{part .}}{{end}} would have {{plural .ready "ready node"}}, and its floor is {{.floor}}`,
	StopBreaksFloor: `{{.service}}{{with .part}} in {{part .}}{{end}} would have {{plural .ready "ready node"}}, below its floor of {{.floor}}`,
	StopUnderFloor:  `{{.service}}{{with .part}} in {{part .}}{{end}} is below its floor of {{.floor}} even without this stop: it has {{plural .before "ready node"}}, and would have {{.ready}} after the stop`,
	StopKeepsQuorum: `the members keep their quorum without {{list .members}}: {{.answering}} of {{plural .voters "voting member"}} would still answer` + missingMembers,
	StopBreaksQuorum: `without {{list .members}}, only {{.answering}} of {{plural .voters "voting member"}} would answer` + missingMembers +
		`, and a quorum needs {{.needed}}: Roster could not change or repair anything, but nodes would keep serving`,
	MemberOnHost: `the host of {{.node}} also runs member {{list .members}}`,
	QuorumNeedsMember: `the quorum needs member {{list .members}}{{if .only}}, since no other member has a vote{{else if .voters}}: ` +
		`only {{.answering}} of the other {{plural .voters "voting member"}} can be relied on, and a quorum needs {{.needed}}{{end}}` +
		`{{with .missing}}; {{list .}} does not answer or has not caught up{{end}}{{with .granted}}; a maintenance may stop {{list .}} now{{end}}` +
		`{{with .drained}}; {{list .}} is on a drained host, which may stop{{end}}` +
		"; fix: {{if or .missing .granted .drained}}bring the other members back, or {{end}}add a member first with `roster token create member`",
	FewMembersLeft:   "without {{list .members}}, the cluster has {{plural .voters \"voting member\"}}, and survives the loss of none; fix: add a member with `roster token create member`",
	MemberNeedsAdmin: `only an admin may remove member {{list .members}}; fix: ask an admin to run this command`,
	HostHasMailboxes: `{{.node}} has mailboxes of {{list .services}} on its own disk` +
		"; fix: move them to another host, and take these services out of the agent's config",
	HostNotEmpty:      `{{.node}} is not empty{{if .undrained}}: it is not drained{{end}}{{with .services}}: it still has {{list .}}{{end}}` + afterColon,
	RemovalRefused:    `{{.node}} cannot be removed, and nothing was changed` + afterColon,
	MembersOnDrained:  `the hosts of other drained nodes run members too, so stop these hosts one at a time`,
	StopWithoutLeader: `the members have no leader, so Roster could not replace the stopped services; this answer comes from one member, and may be old`,
}

// missingMembers names the members that do not answer even before anything is
// stopped.
const missingMembers = `{{with .missing}} (no answer from {{list .}} now){{end}}{{with .granted}} (a maintenance may stop {{list .}} now){{end}}` +
	`{{with .drained}} ({{list .}} may stop, since the host is drained){{end}}`
