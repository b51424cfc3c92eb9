package reasons

// Faults and warnings of the DNS zone.
const (
	DNSNoAddress   = "DNS_NO_ADDRESS"
	DNSNameTaken   = "DNS_NAME_TAKEN"
	DNSLeavesOut   = "DNS_LEAVES_OUT"
	DNSTooMany     = "DNS_TOO_MANY_ADDRESSES"
	DNSLoopback    = "DNS_LOOPBACK"
	DNSDrainDelay  = "DNS_DRAIN_DELAY"
	DNSRegionEmpty = "DNS_REGION_EMPTY"
	DNSNamesEnd    = "DNS_NAMES_END"
	DNSOneStore    = "DNS_ONE_STORE"
	DNSZoneEnds    = "DNS_ZONE_ENDS"
	DNSSPFFixed    = "DNS_SPF_FIXED"
	DNSSPFTooLong  = "DNS_SPF_TOO_LONG"

	DNSSecondaryBehind     = "DNS_SECONDARY_BEHIND"
	DNSSecondaryAhead      = "DNS_SECONDARY_AHEAD"
	DNSSecondaryUnknown    = "DNS_SECONDARY_UNKNOWN"
	DNSSecondaryNotifyOnly = "DNS_SECONDARY_NOTIFY_ONLY"
	DNSPending             = "DNS_PENDING"
)

const whyNotPublished = `{{if eq .why "proxy"}}{{nodes . "needs" "need"}} a PROXY header; fix: add an endpoint that needs none` +
	`{{else}}{{nodes . "has" "have"}} {{if eq .why "name"}}a host name instead of an IP address{{else}}an address that other hosts cannot reach{{end}}; ` +
	`fix: write the IP address that clients dial into the agent's endpoints{{end}}, name the region's balancer in dns.balancers, or leave the service out of dns.services`

var dnsTexts = map[string]string{
	DNSNoAddress:   `the DNS name {{.name}} has no address, because ` + whyNotPublished,
	DNSLeavesOut:   `the DNS name {{.name}} leaves nodes out, because ` + whyNotPublished,
	DNSNameTaken:   `{{.service}} and another service or pool both need the DNS name {{.name}}; fix: rename the pool or the service`,
	DNSTooMany:     `the DNS name {{.name}} has only {{.published}} of its {{.addresses}} addresses; fix: use the names of the regions, or name balancers in dns.balancers`,
	DNSLoopback:    `the zone {{.zone}} has loopback addresses; clients on other hosts cannot reach them`,
	DNSDrainDelay:  `drain_delay ({{.drain_delay}}) is too short for a DNS ttl of {{.ttl}}, so a draining node may refuse clients that still have its address; fix: remove policy.drain_delay, or set it to at least {{.needed}}`,
	DNSRegionEmpty: `dns.balancers names the region {{.region}}, which has no node`,
	DNSNamesEnd:    `DNS no longer has {{list .names}}; change the records and clients that point there`,
	DNSOneStore:    `the DNS name {{.name}} will lead only to the store of {{list .nodes}}; if users of this name have their mail in another store, put the pool of that store first in the topology, or give them that pool's DNS name`,
	DNSZoneEnds:    `the members will stop publishing the zone {{.zone}}, and secondaries will keep its old addresses; fix: if clients use the zone, copy the key "dns" from the current topology into the new one`,
	DNSSPFFixed:    `the zone does not list the senders for SPF, because dns.records has {{.name}}; fix: remove or rename that record`,
	DNSSPFTooLong:  `the SPF records of {{.name}} are too small for all nodes that send mail, so receivers may not see all of them; fix: let fewer nodes run smtp-outbound, or list their networks in your own SPF record`,

	DNSSecondaryBehind: `the name server {{.address}} is behind: it has serial {{.serial}}, and the cluster has {{.ours}}; fix: read its log to see why the zone transfer does not happen`,
	DNSSecondaryAhead: `the name server {{.address}} does not take the cluster's zone, because its own serial {{.serial}} counts as newer than the cluster's {{.ours}}; ` +
		"fix: run `knotc zone-retransfer`, `nsd-control force_transfer` or `rndc retransfer` there, with the zone's name",
	DNSSecondaryUnknown: `the serial of {{with .address}}the name server {{.}}{{else}}a name server{{end}} is unknown: {{or .error "all members that query it are down"}}; ` +
		`fix: {{if .address}}let it answer the members, or remove it from{{else}}repair a member that has{{end}} --dns-notify`,
	DNSSecondaryNotifyOnly: `the serial of the name server {{.address}} is unknown: it accepts NOTIFY but no queries, so drains do not wait for it; fix: allow queries from the members`,
	DNSPending:             `{{.service}} on {{.node}} still accepts clients: its drain waits until the name servers have the new zone, and then for drain_delay`,
}
