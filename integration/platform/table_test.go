package platform

import "roster/integration/rig/platform"

// outcome is what clients and Roster make of a fault.
type outcome int

const (
	// harmless: clients work, and no node is closed.
	harmless outcome = iota
	// avoided: clients of the host fail, status is not OK, and the balancer's clients soon work again.
	avoided
	// reported: clients fail, and status is not OK.
	reported
	// unseen: clients fail, but no check on a node can know. docs/reference/health.md lists these.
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
	fault   platform.Fault
	on      extent
	want    outcome
	options platform.Options
	// usersRead means that users must still be able to open their inboxes.
	usersRead bool
	// onlyRemote means that a client on the host itself still works.
	onlyRemote bool
}

var (
	withLDAP = platform.Options{Directory: platform.LDAP}
	// With this setting, Postfix takes mail without its milter.
	optionalMilter = platform.Options{Configure: "postconf milter_default_action=accept"}
	// With this one, a restriction on clients replaces the greeting.
	refusesEarly = platform.Options{Configure: "postconf smtpd_delay_reject=no"}
)

var table = []row{
	// Remote servers.
	{name: "sql-refuses", fault: platform.Refused(platform.DirectoryPorts), want: avoided},
	{name: "sql-is-silent", fault: platform.Silent(platform.DirectoryPorts), want: avoided},
	{name: "sql-refuses-all", fault: platform.Refused(platform.DirectoryPorts), on: eachHost, want: reported},
	{name: "sql-denies-the-aliases", fault: denied("aliases"), on: eachHost, want: reported, usersRead: true},
	{name: "ldap-refuses", fault: platform.Refused(platform.DirectoryPorts), want: avoided, options: withLDAP},
	{name: "ldap-is-silent", fault: platform.Silent(platform.DirectoryPorts), want: avoided, options: withLDAP},
	{name: "resolver-refuses", fault: platform.Refused(platform.ResolverPort), want: reported, usersRead: true},
	{name: "resolver-is-silent", fault: platform.Silent(platform.ResolverPort), want: reported, usersRead: true},
	{name: "receiver-refuses", fault: platform.Refused(platform.ReceiverPort), want: reported, usersRead: true},
	{name: "receiver-refuses-all", fault: platform.Refused(platform.ReceiverPort), on: eachHost, want: unseen},
	{name: "one-destination-is-dead", fault: mailForADeadDomain, want: harmless},

	// Processes.
	{name: "milter-is-dead", fault: platform.MilterDead, want: avoided},
	{name: "milter-hangs", fault: platform.Hangs("opendkim"), want: avoided},
	{name: "optional-milter-is-dead", fault: platform.MilterDead, want: harmless, options: optionalMilter},
	{name: "auth-hangs", fault: platform.Hangs("dovecot/auth"), want: avoided},
	{name: "queue-manager-hangs", fault: platform.Hangs("qmgr"), want: reported},
	{name: "imap-cannot-start", fault: brokenProgram("/usr/lib/dovecot/imap"), want: avoided},

	// Sockets.
	{name: "sasl-socket-is-missing", fault: missingSocket("auth"), want: avoided},
	{name: "quota-socket-is-missing", fault: missingSocket("quota-status"), want: avoided},
	{name: "lmtp-socket-is-missing", fault: missingSocket("dovecot-lmtp"), want: reported},
	{name: "cleanup-socket-is-missing", fault: platform.Missing(platform.Queue + "/public/cleanup"), want: reported},
	{name: "firewall-refuses-clients", fault: firewall, want: reported, onlyRemote: true},

	// Folders and files.
	{name: "queue-is-full", fault: platform.Full(platform.Queue), want: avoided},
	{name: "queue-is-read-only", fault: platform.ReadOnly(platform.Queue + "/incoming"), want: avoided},
	{name: "store-is-full", fault: platform.Full(platform.Store), on: sharedDisk, want: reported, usersRead: true},
	{name: "store-is-read-only", fault: platform.ReadOnly(platform.Store), want: avoided},
	{name: "store-is-unmounted", fault: platform.StoreUnmounted, want: avoided},
	{name: "certificate-has-expired", fault: certificate("expired.pem"), want: avoided},
	{name: "certificate-lacks-its-chain", fault: certificate("leaf.pem"), want: avoided},

	// Settings.
	{name: "wrong-ldap-port", fault: platform.Commands(ldapPort("398"), ldapPort("389")), want: avoided, options: withLDAP, usersRead: true},
	{name: "connections-are-limited", fault: setting("smtpd_client_connection_rate_limit", "1", exemptBalancer), want: harmless},
	{name: "blocklist-refuses-all", fault: blocklist, on: eachHost, want: reported, usersRead: true},
	{name: "blocklist-refuses-all-greetings", fault: blocklist, on: eachHost, want: reported, usersRead: true, options: refusesEarly},
	{name: "recipients-are-lost", fault: emptyTables, on: eachHost, want: reported, usersRead: true},
	{name: "own-address-is-refused", fault: ownAddressGets("REJECT"), on: eachHost, want: harmless},
	{name: "own-address-is-deferred", fault: ownAddressGets("DEFER"), on: eachHost, want: harmless},
	{name: "content-filter-is-dead", fault: contentFilter("127.0.0.1", ""), on: eachHost, want: reported, usersRead: true},
	{name: "content-filter-defers-all", fault: contentFilter("127.0.0.1", defersAll), on: eachHost, want: reported, usersRead: true},
	{name: "remote-filter-defers-all", fault: remoteFilterDefers, on: eachHost, want: reported, usersRead: true},
	{name: "domain-has-a-typo", fault: typo, on: eachHost, want: reported, usersRead: true},
	{name: "remote-filter-is-dead", fault: contentFilter("$BACKEND", ""), on: eachHost, want: reported, usersRead: true},
	{name: "filter-before-the-queue-is-dead", fault: setting("smtpd_proxy_filter", "127.0.0.1:10024", "smtpd_proxy_options=speed_adjust"), want: avoided},
	{name: "filter-discards-all", fault: setting("header_checks", "static:DISCARD", ""), want: unseen},
}

const exemptBalancer = "smtpd_client_event_limit_exceptions=$BALANCER"

var firewall = platform.Commands(
	`nft 'table ip own { chain in { type filter hook input priority 0; iif eth0 tcp dport { 143, 993 } reject; }; }'`,
	"nft delete table ip own")

// blocklist refuses all clients but those in mynetworks, as a list does that no longer serves the site's resolver.
var blocklist = setting("smtpd_client_restrictions", "'permit_mynetworks check_client_access static:{REJECT blocked using list.test}'", "")

// emptyTables lets each lookup of a recipient succeed, and find nobody.
var emptyTables = platform.Commands(
	"sed -i '/^query/s/$/ AND false/' /etc/postfix/{users,aliases}.cf; postfix reload",
	"sed -i 's/ AND false$//' /etc/postfix/{users,aliases}.cf; postfix reload")

// ownAddressGets adds a rule against spam that applies only to the host itself.
func ownAddressGets(action string) platform.Fault {
	return setting("smtpd_client_restrictions", `"check_client_access inline:{$ADDRESS=`+action+`}"`, "")
}

// defersAll starts a filter that answers each message with 451.
const defersAll = "setsid -f smtp-sink -u nobody -r . -b '451 4.5.0 Error in processing' :10024 10"

func remoteFilterDefers(h *platform.Host) (repair func()) {
	h.Platform.Backend.Sh("pgrep -f '^smtp-sink.*:10024' || " + defersAll)
	return contentFilter("$BACKEND", "")(h)
}

var typo = platform.Commands("postconf virtual_mailbox_domains=example.tset; postfix reload",
	"postconf virtual_mailbox_domains=example.test; postfix reload")

// contentFilter passes all mail to a port, after a command that may listen there. The repair lets the waiting
// mail skip the filter.
func contentFilter(host, start string) platform.Fault {
	return platform.Commands(start+"\npostconf content_filter=smtp:["+host+"]:10024; postfix reload",
		"postconf -X content_filter; postfix reload; postsuper -r ALL")
}

// ldapPort changes only the tables of Postfix. The reload fails if Roster has stopped Postfix.
func ldapPort(port string) string {
	return "sed -i -E 's/:[0-9]+$/:" + port + "/' /etc/postfix/{users,aliases}.cf; postfix reload || true"
}

// denied takes from all hosts the right to read a table.
func denied(table string) platform.Fault {
	const psql = `psql -h "$BACKEND" -U postgres -c `
	return platform.Commands(psql+"'REVOKE SELECT ON "+table+" FROM mail'", psql+"'GRANT SELECT ON "+table+" TO mail'")
}

func mailForADeadDomain(h *platform.Host) (repair func()) {
	for range 10 {
		h.Platform.Must(h.Platform.ClientOf(h.Net.Address).Submit(h.Platform.NewMessage(h.Platform.NextUser(), platform.Unreachable)))
	}
	return func() {} // status must be OK while this mail waits
}

func brokenProgram(path string) platform.Fault {
	return platform.Commands("mount --bind /bin/false "+path, "umount --lazy "+path+"; doveadm reload")
}

// missingSocket also reloads Postfix, whose processes keep their connections to Dovecot.
func missingSocket(name string) platform.Fault {
	return func(h *platform.Host) func() {
		repair := platform.Missing(platform.Queue + "/private/" + name)(h)
		h.Sh("postfix reload")
		return repair
	}
}

func installCertificate(file string) string {
	return `cp "$SHARED/` + file + `" /etc/ssl/mail.pem; doveadm reload; postfix reload`
}

func certificate(file string) platform.Fault {
	return platform.Commands(installCertificate(file), installCertificate("chain.pem"))
}

// setting gives Postfix a setting until the repair, and further ones that stay.
func setting(key, value, further string) platform.Fault {
	return platform.Commands("postconf "+key+"="+value+" "+further+"; postfix reload", "postconf -X "+key+"; postfix reload")
}
