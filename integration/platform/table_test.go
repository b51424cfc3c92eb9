package platform

// outcome is what clients and Roster make of a fault.
type outcome int

const (
	// harmless: clients work, and no node is closed.
	harmless outcome = iota
	// avoided: clients of the host fail, status is not OK, and the balancer's clients soon work again.
	avoided
	// reported: clients fail, and status is not OK.
	reported
	// unseen: clients fail, but no check on a node can know. docs/concepts/checks.md lists these.
	unseen
)

// extent says which hosts have a fault.
type extent int

const (
	oneHost extent = iota
	// eachHost: the fault is caused on each host.
	eachHost
	// sharedDisk: the fault is caused once, and all hosts have it.
	sharedDisk
)

type row struct {
	name    string
	fault   Fault
	on      extent
	want    outcome
	options Options
	// usersRead means that users must still be able to open their inboxes.
	usersRead bool
	// onlyRemote means that a client on the host itself still works.
	onlyRemote bool
}

var (
	withLDAP = Options{Directory: LDAP}
	// With this setting, Postfix takes mail without its milter.
	optionalMilter = Options{Configure: "postconf milter_default_action=accept"}
)

var table = []row{
	// Remote servers.
	{name: "sql-refuses", fault: Refused(DirectoryPorts), want: avoided},
	{name: "sql-is-silent", fault: Silent(DirectoryPorts), want: avoided},
	{name: "sql-refuses-all", fault: Refused(DirectoryPorts), on: eachHost, want: reported},
	{name: "sql-denies-the-aliases", fault: denied("aliases"), on: eachHost, want: reported, usersRead: true},
	{name: "ldap-refuses", fault: Refused(DirectoryPorts), want: avoided, options: withLDAP},
	{name: "ldap-is-silent", fault: Silent(DirectoryPorts), want: avoided, options: withLDAP},
	{name: "resolver-refuses", fault: Refused(ResolverPort), want: reported, usersRead: true},
	{name: "resolver-is-silent", fault: Silent(ResolverPort), want: reported, usersRead: true},
	{name: "receiver-refuses", fault: Refused(ReceiverPort), want: reported, usersRead: true},
	{name: "receiver-refuses-all", fault: Refused(ReceiverPort), on: eachHost, want: unseen},
	{name: "one-destination-is-dead", fault: mailForADeadDomain, want: harmless},

	// Processes.
	{name: "milter-is-dead", fault: MilterDead, want: avoided},
	{name: "milter-hangs", fault: Hangs("opendkim"), want: avoided},
	{name: "optional-milter-is-dead", fault: MilterDead, want: harmless, options: optionalMilter},
	{name: "auth-hangs", fault: Hangs("dovecot/auth"), want: avoided},
	{name: "queue-manager-hangs", fault: Hangs("qmgr"), want: reported},
	{name: "imap-cannot-start", fault: brokenProgram("/usr/lib/dovecot/imap"), want: unseen},

	// Sockets.
	{name: "sasl-socket-is-missing", fault: missingSocket("auth"), want: avoided},
	{name: "quota-socket-is-missing", fault: missingSocket("quota-status"), want: avoided},
	{name: "lmtp-socket-is-missing", fault: missingSocket("dovecot-lmtp"), want: reported},
	{name: "cleanup-socket-is-missing", fault: Missing(Queue + "/public/cleanup"), want: reported},
	{name: "firewall-refuses-clients", fault: firewall, want: reported, onlyRemote: true},

	// Folders and files.
	{name: "queue-is-full", fault: Full(Queue), want: avoided},
	{name: "queue-is-read-only", fault: ReadOnly(Queue + "/incoming"), want: avoided},
	{name: "store-is-full", fault: Full(Store), on: sharedDisk, want: reported, usersRead: true},
	{name: "store-is-read-only", fault: ReadOnly(Store), want: avoided},
	{name: "store-is-unmounted", fault: StoreUnmounted, want: avoided},
	{name: "certificate-has-expired", fault: certificate("expired.pem"), want: avoided},
	{name: "certificate-lacks-its-chain", fault: certificate("leaf.pem"), want: avoided},

	// Settings.
	{name: "wrong-ldap-port", fault: Commands(ldapPort("398"), ldapPort("389")), want: avoided, options: withLDAP, usersRead: true},
	{name: "connections-are-limited", fault: setting("smtpd_client_connection_rate_limit", "1", exemptBalancer), want: harmless},
	{name: "filter-discards-all", fault: setting("header_checks", "static:DISCARD", ""), want: unseen},
}

const exemptBalancer = "smtpd_client_event_limit_exceptions=$BALANCER"

var firewall = Commands(
	`nft 'table ip own { chain in { type filter hook input priority 0; iif eth0 tcp dport { 143, 993 } reject; }; }'`,
	"nft delete table ip own")

// ldapPort changes only the tables of Postfix. The reload fails if Roster has stopped Postfix.
func ldapPort(port string) string {
	return "sed -i -E 's/:[0-9]+$/:" + port + "/' /etc/postfix/{users,aliases}.cf; postfix reload || true"
}

// denied takes from all hosts the right to read a table.
func denied(table string) Fault {
	const psql = `psql -h "$BACKEND" -U postgres -c `
	return Commands(psql+"'REVOKE SELECT ON "+table+" FROM mail'", psql+"'GRANT SELECT ON "+table+" TO mail'")
}

func mailForADeadDomain(h *Host) (repair func()) {
	for range 10 {
		h.p.must(h.p.ClientOf(h.Net.Address).Submit(h.p.NewMessage(h.p.NextUser(), Unreachable)))
	}
	return func() {} // status must be OK while this mail waits
}

func brokenProgram(path string) Fault {
	return Commands("mount --bind /bin/false "+path, "umount --lazy "+path+"; doveadm reload")
}

// missingSocket also reloads Postfix, whose processes keep their connections to Dovecot.
func missingSocket(name string) Fault {
	return func(h *Host) func() {
		repair := Missing(Queue + "/private/" + name)(h)
		h.Sh("postfix reload")
		return repair
	}
}

func installCertificate(file string) string {
	return `cp "$SHARED/` + file + `" /etc/ssl/mail.pem; doveadm reload; postfix reload`
}

func certificate(file string) Fault {
	return Commands(installCertificate(file), installCertificate("chain.pem"))
}

// setting gives Postfix a setting until the repair, and further ones that stay.
func setting(key, value, further string) Fault {
	return Commands("postconf "+key+"="+value+" "+further+"; postfix reload", "postconf -X "+key+"; postfix reload")
}
