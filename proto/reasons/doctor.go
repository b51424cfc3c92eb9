package reasons

// Why items of the checklist for production are open.
const (
	TooFewMembers       = "TOO_FEW_MEMBERS"
	MembersTogether     = "MEMBERS_TOGETHER"
	ProfileNotWAN       = "PROFILE_NOT_WAN"
	NightlyFails        = "NIGHTLY_SNAPSHOT_FAILS"
	NightlyMissing      = "NIGHTLY_SNAPSHOT_MISSING"
	BackupMissing       = "BACKUP_MISSING"
	BackupOld           = "BACKUP_OLD"
	RecoveryFileMissing = "RECOVERY_FILE_MISSING"
	TimeoutsTooLong     = "STORE_TIMEOUTS_TOO_LONG"
	TimeoutsUnknown     = "STORE_TIMEOUTS_UNKNOWN"
	NodesUnmanaged      = "NODES_UNMANAGED"
	AgentCheckFails     = "AGENT_CHECK_FAILS"
	TopologyMissing     = "TOPOLOGY_MISSING"
	SurvivalUnknown     = "SURVIVAL_UNKNOWN"
	NodeLossHarms       = "NODE_LOSS_HARMS"
	PlaceLossHarms      = "PLACE_LOSS_HARMS"
	SparesUntested      = "SPARES_UNTESTED"
	SenderDomainsUnset  = "SENDER_DOMAINS_UNSET"
	BalancerMissing     = "BALANCER_MISSING"
	BalancerAlone       = "BALANCER_ALONE"
	BalancersApart      = "BALANCERS_APART"
	VerifierMissing     = "VERIFIER_MISSING"
	NoMailVerified      = "NO_MAIL_VERIFIED"
	PublicUntested      = "PUBLIC_ADDRESS_UNTESTED"
	NeedsPerson         = "NEEDS_PERSON"
)

// What Roster knows about closed items, the steps that close items, and refusals.
const (
	NightlySaved    = "NIGHTLY_SNAPSHOT_SAVED"
	BackupSaved     = "BACKUP_SAVED"
	ItemStep        = "ITEM_STEP"
	NoSuchItem      = "NO_SUCH_ITEM"
	ItemNotOpen     = "ITEM_NOT_OPEN"
	ItemUnsafe      = "ITEM_UNSAFE"
	ItemNotAccepted = "ITEM_NOT_ACCEPTED"
)

var doctorTexts = map[string]string{
	TooFewMembers:       `the cluster has {{plural .count "voting member"}}, and needs 3 to survive the loss of one`,
	MembersTogether:     `the members {{list .members}} are {{with .zone}}in zone {{.}}{{else}}on one host{{end}}, and the others have no quorum without them`,
	ProfileNotWAN:       `the members may be in several regions, and the timing profile wan is not known to be set on {{list .members}}`,
	NightlyFails:        `member {{.member}} cannot save its nightly snapshot` + withAnswer,
	NightlyMissing:      `no snapshot of the last two nights is known on {{list .members}}`,
	BackupMissing:       `no host without a member has saved a snapshot{{if .outdated}} since the last restore, recovery or change of the authority{{end}}`,
	BackupOld:           `the newest snapshot outside the members is from {{.since}}, on {{.address}}`,
	RecoveryFileMissing: `no host without a member has saved the recovery file{{if .outdated}} since the last restore or recovery{{end}}`,
	TimeoutsTooLong:     `one dead node can stop all others, because the PostgreSQL of store {{.store}} has no short {{list .settings}}`,
	TimeoutsUnknown:     `no agent has read the timeouts of the database of store {{.store}}` + withAnswer,
	NodesUnmanaged:      `Roster only observes {{list .nodes}}, and can start or stop nothing there`,
	AgentCheckFails:     `the agent reports a fault, or does not report, on {{list .nodes}}`,
	TopologyMissing:     `the cluster has no topology`,
	SurvivalUnknown:     `it is not known yet which losses the cluster survives`,
	NodeLossHarms:       `the cluster depends on a single node` + withAnswer,
	PlaceLossHarms:      `the cluster depends on a single {{.label}}` + withAnswer,
	SparesUntested:      `no check has shown that {{list .nodes}} can take over as a spare`,
	SenderDomainsUnset:  "smtp-outbound has no `domains`, so Roster does not test SPF",
	BalancerMissing:     `no working balancer and no DNS follows Roster, so clients do not find the node that takes over`,
	BalancerAlone:       `{{.name}} is the only balancer that works`,
	BalancersApart:      `Roster knows no address that two of the balancers {{list .names}} share, so clients may not reach the one that takes over`,
	VerifierMissing:     `no verifier tests mail`,
	NoMailVerified:      `no verifier has passed its last test with a message that arrived`,
	PublicUntested:      `no verifier has passed a test through a balancer or a public address`,
	NeedsPerson: `{{if eq .item "store-failover"}}your database, Redis, NFS server and user directory each need their own failover` +
		`{{else if eq .item "on-call"}}Roster's alerts must reach the person on call, who needs docs/troubleshoot/emergency.md` +
		`{{else if eq .item "mail-backup"}}you must back up the mail yourself, since Roster's snapshots have none` +
		`{{else}}restore a snapshot on a test machine once, as docs/operate/members.md says{{end}}`,

	NightlySaved: `the members' newest snapshot is from {{.since}}`,
	BackupSaved:  `{{.address}} saved a snapshot at {{.since}}`,
	ItemStep: "{{if eq .step \"join\"}}create a token, and give it to `roster join` on a further host" +
		`{{else if eq .step "profile"}}on each of these hosts in turn, with the longest round trip between members` +
		`{{else if eq .step "nightly"}}repair the member or its disk, and let it try again` +
		"{{else if eq .step \"backup\"}}as root on a host without a member, with a token of `roster token create backup`" +
		`{{else if eq .step "database"}}on the database's host` +
		`{{else if eq .step "agent"}}on each of these nodes, repair what this command names` +
		`{{else if eq .step "survive"}}make the changes that this command suggests` +
		`{{else if eq .step "spare"}}let a spare serve once, while {{.node}} is drained` +
		"{{else if eq .step \"domains\"}}give smtp-outbound your `domains` in the topology's file, and apply it" +
		"{{else if eq .step \"balancer\"}}on a balancer's host, with a token of `roster token create balancer`" +
		"{{else if eq .step \"verifier\"}}on a host that is not a node, with a token of `roster token create verifier`" +
		`{{else if eq .step "share"}}on each balancer, with a token, its other flags, and a free address of its network` +
		`{{else if eq .step "via"}}on the verifier's host, with its other flags` +
		`{{else}}repair what this command names{{end}}`,
	NoSuchItem:      "the checklist has no item {{.item}}; fix: `roster doctor` shows the names",
	ItemNotOpen:     `the item {{.item}} is not open; fix: leave it out`,
	ItemUnsafe:      "nobody can accept the item {{.item}}, because it reports unsafe states; fix: repair what `roster doctor` names",
	ItemNotAccepted: "the item {{.item}} is not accepted; fix: `roster doctor` shows the accepted items",
}
