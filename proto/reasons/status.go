package reasons

// Sentences in the status of a cluster that are not in the other catalogs.
const (
	SafeModeOn      = "SAFE_MODE_ON"
	SafeModeSilent  = "SAFE_MODE_SILENT"
	SafeModeFailing = "SAFE_MODE_FAILING"
	SafeModeLimits  = "SAFE_MODE_LIMITS"
	SafeModeEnds    = "SAFE_MODE_ENDS"

	NoLeader             = "NO_LEADER"
	StatusOld            = "STATUS_OLD"
	MemberStarted        = "MEMBER_STARTED"
	MemberSilent         = "MEMBER_SILENT"
	MemberBehind         = "MEMBER_BEHIND"
	MemberTwice          = "MEMBER_TWICE"
	MemberLostEntries    = "MEMBER_LOST_ENTRIES"
	MemberRestoredBeside = "MEMBER_RESTORED_BESIDE"
	MemberOfOldEpoch     = "MEMBER_OF_OLD_EPOCH"
	MemberUnreached      = "MEMBER_UNREACHED"
	LeaderUnreached      = "LEADER_UNREACHED"
	MembersNeeded        = "MEMBERS_NEEDED"
	LeaderMissing        = "LEADER_MISSING"
	QuorumAtRisk         = "QUORUM_AT_RISK"
	LeaderChanges        = "LEADER_CHANGES"
	FloorBroken          = "FLOOR_BROKEN"
	FloorNotReached      = "FLOOR_NOT_REACHED"
	GetsNoClients        = "GETS_NO_CLIENTS"
	OddCapacity          = "ODD_CAPACITY"
	OddProxy             = "ODD_PROXY"
	MoreLikeThis         = "MORE_LIKE_THIS"

	CanaryReverted  = "CANARY_REVERTED"
	StandInServes   = "STAND_IN_SERVES"
	StandInLeftOver = "STAND_IN_LEFT_OVER"
	RolloutAborting = "ROLLOUT_ABORTING"
	CanaryBegins    = "CANARY_BEGINS"
	CanaryRuns      = "CANARY_RUNS"
	SlotAtStake     = "SLOT_AT_STAKE"
	MailboxesAway   = "MAILBOXES_AWAY"
	NodeDraining    = "NODE_DRAINING"
	NodeDrainDone   = "NODE_DRAIN_DONE"
	TwoAgents       = "TWO_AGENTS"
	InvalidValue    = "INVALID_VALUE"
	SameEndpoint    = "SAME_ENDPOINT"
	NodeRenamed     = "NODE_RENAMED"

	MemberVersions = "MEMBER_VERSIONS"
	AgentVersions  = "AGENT_VERSIONS"
	RunVersion     = "RUN_VERSION"
	SchemaHeld     = "SCHEMA_HELD"

	CertificateEnds  = "CERTIFICATE_ENDS"
	CertificateEnded = "CERTIFICATE_ENDED"
	NoCertificates   = "NO_CERTIFICATES"
	KeyReadable      = "KEY_READABLE"
)

// Advice for the operator, with the command to run. Advice about losses is in
// whatif.go.
const (
	FixStartAgents    = "FIX_START_AGENTS"
	FixRemoveNode     = "FIX_REMOVE_NODE"
	FixAskAgain       = "FIX_ASK_AGAIN"
	FixCheckNetwork   = "FIX_CHECK_NETWORK"
	FixTwoAgents      = "FIX_TWO_AGENTS"
	FixSameEndpoint   = "FIX_SAME_ENDPOINT"
	FixForgetName     = "FIX_FORGET_NAME"
	FixDecidePlan     = "FIX_DECIDE_PLAN"
	FixShowPlan       = "FIX_SHOW_PLAN"
	FixResumeRollout  = "FIX_RESUME_ROLLOUT"
	FixExitSafeMode   = "FIX_EXIT_SAFE_MODE"
	FixUnfreeze       = "FIX_UNFREEZE"
	FixAdoptNode      = "FIX_ADOPT_NODE"
	FixFreezeFile     = "FIX_FREEZE_FILE"
	FixAddToPool      = "FIX_ADD_TO_POOL"
	FixActivateNode   = "FIX_ACTIVATE_NODE"
	FixUndrainNode    = "FIX_UNDRAIN_NODE"
	FixLeaderChanges  = "FIX_LEADER_CHANGES"
	FixUncordonNode   = "FIX_UNCORDON_NODE"
	FixRetryService   = "FIX_RETRY_SERVICE"
	FixApplyTopology  = "FIX_APPLY_TOPOLOGY"
	FixImportTopology = "FIX_IMPORT_TOPOLOGY"
)

// inLeft adds the time that remains until `until`.
const inLeft = `{{with .left}} (in {{.}}){{end}}`

var statusTexts = map[string]string{
	CertificateEnds:  "the certificate of {{.identity}} expires at {{.until}}{{with .left}}, in {{.}}{{end}}; {{if .renews}}its automatic renewal has failed, and the log of its host says why{{else}}renew it before then, as docs/operate/security.md says{{end}}",
	CertificateEnded: "the certificate of {{.identity}} expired at {{.until}}; {{if .renews}}let its host join again with a new token from `roster token create`{{else}}issue a new one, as docs/operate/security.md says{{end}}",
	NoCertificates:   "the cluster has no certificates, so every account on the member's host is an admin; fix: run `roster ca create` as root on that host",
	KeyReadable:      "every account on the host of member {{.member}} can read its secret key {{.file}}; fix: run `chmod o= {{.file}}` on that host",

	MemberVersions: `members run different versions{{with .details}}: {{join . "; "}}{{end}}`,
	AgentVersions:  `agents and members run different versions{{with .details}}: {{join . "; "}}{{end}}`,
	RunVersion:     `{{.version}} on {{list .names}}`,
	SchemaHeld:     `the cluster stays at schema {{.current}} until {{list .members}} run{{if not (several .members)}}s{{end}} a version with schema {{.schema}}, without --max-schema`,

	SafeModeOn:      `Roster is in safe mode`,
	SafeModeSilent:  `{{.silent}} of {{plural .registered "node"}} {{if eq .silent "1"}}is{{else}}are{{end}} down: {{list .nodes}}`,
	SafeModeFailing: `{{.failing}} of {{plural .registered "node"}} {{if eq .failing "1"}}is{{else}}are{{end}} sick: {{list .nodes}}`,
	SafeModeEnds:    `safe mode ends when less than {{.percent}}% of the nodes are down or sick, or when only one whole zone or region is down`,
	SafeModeLimits:  `in safe mode, Roster {{if .until}}only {{end}}starts spares and restores floors{{if .until}}; from {{.until}}` + inLeft + ` it also gives{{else}}, and gives{{end}} the slots of failed nodes away`,

	NoLeader: `the members have no leader, so nothing can be changed or repaired; nodes keep serving` +
		`{{if .users}}; do not reboot a node, because its users would stay offline until there is a leader{{end}}`,
	StatusOld:     `this is the last state that member {{.member}} knows, and it may be old`,
	MemberStarted: `member {{.member}} has not found a leader since it started, so it does not know the nodes yet`,
	MemberSilent: `member {{.member}}{{with .address}} at {{.}}{{end}}{{if .without_vote}}, which has no vote yet,{{end}} has not answered{{with .duration}} for {{.}}{{end}}` +
		`{{if .runs}} at its raft address, although it runs{{end}}{{with .details}}; {{join . "; "}}{{end}}` +
		`; fix: {{if .runs}}open that port in the firewall, or start it with its new --raft-address{{else}}start it; if it stops again, its log says why{{end}}`,
	MemberUnreached:      `{{list .by}} cannot reach member {{.member}}{{with .address}} at {{.}}{{end}}{{with .duration}} for {{.}}{{end}}; fix: open this port in the firewall, or start {{.member}} with its new --address`,
	LeaderUnreached:      `member {{.member}} stays the leader, because no other member is both up to date and reachable by most members`,
	MemberBehind:         `member {{.member}} is back, and has not caught up with the leader yet; wait for it before you stop another member`,
	MemberTwice:          "member {{.member}} runs in two processes: at {{.address}}, and on {{.other}}; the second one is refused; fix: stop the second one, move its data folder away, and run `roster join` there",
	MemberLostEntries:    `member {{.member}} lost {{.entries}} log entries that it had stored, and got them again; fix: check its disk, and never restore the disk of a member from a backup`,
	MemberRestoredBeside: "member {{.member}} at {{.address}} was recovered or restored while the other members still worked, so they refuse it; fix: stop it, move its data folder away, and run `roster join` there",
	MemberOfOldEpoch:     "member {{.member}} on {{.address}} runs with data from before this cluster was recovered or restored, and is refused; fix: stop it, move its data folder away, and run `roster join` there",
	MembersNeeded:        `more than half of {{if .voters}}{{plural .voters "voting member"}}{{else}}the members{{end}} must run to elect a leader`,
	LeaderMissing:        `{{.member}} reaches all members, but there is no leader; if this lasts, read their logs, and check that they reach each other's raft address`,
	QuorumAtRisk:         `{{.answering}} of {{plural .voters "voting member"}} answer; if one more fails, nothing can be changed or repaired`,
	LeaderChanges:        `leadership changed {{.changes}} times in {{.duration}}{{with .slowest}}, and another member took up to {{.}} to answer{{end}}; the likely cause is that members on busy hosts answer late`,
	FloorBroken:          `{{.service}} is ready on {{plural .ready "node"}}, below its floor of {{.floor}}`,
	FloorNotReached:      `{{.service}} is ready on {{plural .ready "node"}}, and has not reached its floor of {{.floor}} yet`,
	GetsNoClients: `{{.node}} gets no {{.service}} clients, because ` +
		`{{if .certificate}}other nodes have a valid certificate{{else}}its {{if .check}}check{{else}}probe{{end}} fails{{if not .gone}} and enough other nodes are ready{{end}}{{end}}`,
	OddCapacity:  `{{.node}} has a capacity of {{.capacity}}, but most nodes have {{.usual}}, so balancers use a capacity of {{.counted}} for it; correct ` + "`capacity`" + ` if it is wrong`,
	OddProxy:     `{{.service}} on {{.node}} {{if .needs}}expects a{{else}}expects no{{end}} PROXY header, unlike the other nodes, and nginx cannot mix both kinds; use the same ` + "`proxy_protocol`" + ` on all nodes`,
	MoreLikeThis: `{{.more}} more like this`,

	CanaryReverted: `revision {{.revision}} failed on its first nodes, the canary{{with .details}} ({{join . "; "}}){{end}}; Roster went back to the topology of revision {{.restored}}, which is now revision {{.current}}`,
	StandInServes: `{{.node}} {{if .starting}}has been starting{{else}}has served{{end}} {{list .services}} ` +
		`{{if .missing}}in place of {{list .missing}}{{else if .pool}}for pool {{.pool}}{{else}}outside every pool{{end}} since {{.since}}`,
	StandInLeftOver: `{{.node}} has served {{list .services}} since {{.since}}, but pool {{.pool}} no longer needs this stand-in`,
	RolloutAborting: `the rollout is aborted, and services go back to their earlier nodes; the topology is now at revision {{.revision}}`,
	CanaryBegins:    `revision {{.revision}} runs on a few nodes of each pool first (the canary)`,
	CanaryRuns: `revision {{.revision}} runs on {{list .nodes}} first; the other nodes follow ` +
		`{{if .until}}at {{.until}}` + inLeft + `, if nothing fails{{else}}when nothing has failed{{with .duration}} for {{.}}{{end}}{{end}}`,
	SlotAtStake: `at {{.until}}` + inLeft + `, {{if several .nodes}}other nodes {{if .details}}may {{end}}take the places{{else}}another node {{if .details}}may take{{else}}takes{{end}} the place{{end}} ` +
		`of {{list .nodes}} in pool{{if several .pools}}s{{end}} {{list .pools}}{{with .details}}, but {{join . "; "}}{{end}}`,
	MailboxesAway: `clients cannot read the mailboxes of {{list .services}} on {{nodes .}}, because no other node has them{{if .down}} (unless the host still works, and only its agent is down){{end}}`,
	NodeDraining: `{{.node}} has been draining since {{.since}}{{with .actor}}, as {{.}} asked{{end}}{{with .details}} ({{join . "; "}}){{end}}` +
		`{{with .serving}}; it still serves {{list .}}{{end}}{{with .waiting}}; {{subject . "does" "do"}} not run, and must still move{{end}}` +
		`{{with .draining}}; {{list .}} must still end sessions or deliver messages{{end}}` +
		`{{if .until}}; it {{if .late}}should have been empty at {{.until}}` + lateBecause + `{{else}}should be empty by {{.until}}` + inLeft + `{{end}}{{end}}`,
	NodeDrainDone: `{{.node}} is drained, as {{or .actor "an operator"}} asked at {{.since}}{{with .details}} ({{join . "; "}}){{end}}; it serves nothing` +
		`{{if not .busy}}{{if not .stale}} and can be stopped{{end}}{{end}}`,
	TwoAgents:    `two agents use the name {{.node}}: Roster accepts one{{with .address}} at {{.}}{{end}}, and refuses the other{{with .second}} at {{.}}{{end}}`,
	InvalidValue: "the {{.key}} {{.value}} of {{.node}} is no longer a valid value, although Roster still uses it{{with .details}} ({{join . \"; \"}}){{end}}; fix: {{if .setting}}correct it with `roster node update {{.node}}`{{else}}correct the config of its agent{{end}}",
	SameEndpoint: `{{list .nodes}} report the same address {{.address}} for {{.service}}; Roster counts them as one server, because a stop of one node may stop the service for all of them`,
	NodeRenamed:  `{{.node}} is called {{.name}} now`,

	FixStartAgents:    `start the agent{{if several .nodes}}s there, or repair the hosts{{else}} there, or repair the host{{end}}`,
	FixCheckNetwork:   "run `nc -vz {{.address}}` on a node that is down; if it cannot reach that member, repair the network",
	FixAskAgain:       "this answer may be old, so do not act on it; run `roster status` again when the members have a leader",
	FixRemoveNode:     "if you are sure that {{.node}} will never come back, run `roster node remove --force {{.node}}`",
	FixTwoAgents:      "stop the agent at {{or .second \"the other address\"}}; if its host is a copy, give the copy its own `node` name and an empty data folder; if it replaces {{.node}}, run `roster node replace {{.node}}`",
	FixSameEndpoint:   "find the node for which this address is wrong, and correct `endpoints` in its agent's config",
	FixForgetName:     "to forget the old name, run `roster node remove {{.node}}`",
	FixDecidePlan:     "a plan of {{plural .moves \"move\"}} for {{.policy}} needs your approval: run `roster plan show {{.plan}}`, then `roster plan approve {{.plan}}` or `roster plan reject {{.plan}}`",
	FixShowPlan:       "policy.{{.policy}} is off; `roster plan show {{.plan}}` shows {{plural .moves \"move\"}} that Roster would make",
	FixResumeRollout:  "{{with .revision}}to go back to revision {{.}}, run `roster rollout abort`; {{end}}to continue the rollout, run `roster rollout resume`",
	FixExitSafeMode:   "if these nodes have really failed, run `roster safe-mode exit --for 1h --reason TEXT`",
	FixUnfreeze:       "end the freeze of {{scope .scope}} if the person who set it agrees{{if .urgent}} or cannot be reached{{end}}: run `roster unfreeze {{.freeze}}`",
	FixAdoptNode:      "if the cluster was restored on purpose, run `roster node adopt {{.node}}`, so that its agent takes orders from the cluster again",
	FixFreezeFile:     `to let Roster act on {{list .nodes}} again, remove the freeze file there, or give the agent the rights to start and stop services`,
	FixAddToPool:      "once a pool has a slot for {{.node}}, run `roster node activate {{.node}}`; without a slot, Roster would stop the node's services",
	FixActivateNode:   "to let Roster manage {{.node}}, run `roster node activate {{.node}}`; nothing restarts there",
	FixLeaderChanges:  "to stop the leader changes, give the members priority over other programs (their systemd unit does that), or restart the members one by one with `roster server {{.flags}}`",
	FixUndrainNode:    "when the work on {{.node}} is done, run `roster node undrain {{.node}}`",
	FixUncordonNode:   "{{if .urgent}}run `roster event list --node {{.node}}` to see whom to ask; {{end}}when the work on {{.node}} is done{{with .details}} ({{join . \"; \"}}){{end}}, run `roster node uncordon {{.node}}`",
	FixRetryService:   "when the cause is repaired, run `roster node retry {{.node}}` to try again at once",
	FixApplyTopology:  "the cluster has no topology: run `roster topology apply -f FILE`",
	FixImportTopology: "the cluster has no topology: run `roster topology import -f FILE` to write one that matches what runs now, then `roster topology apply -f FILE`",
}
