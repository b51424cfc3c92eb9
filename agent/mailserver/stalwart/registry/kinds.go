package registry

// Kind is a type of object in Stalwart.
type Kind string

// The kinds that Roster uses.
const (
	Account            Kind = "x:Account"
	AcmeProvider       Kind = "x:AcmeProvider"
	Action             Kind = "x:Action"
	AllowedIP          Kind = "x:AllowedIp"
	BlobStore          Kind = "x:BlobStore"
	BlockedIP          Kind = "x:BlockedIp"
	Certificate        Kind = "x:Certificate"
	ClusterNode        Kind = "x:ClusterNode"
	ClusterRole        Kind = "x:ClusterRole"
	ConnectionStrategy Kind = "x:MtaConnectionStrategy"
	Coordinator        Kind = "x:Coordinator"
	Domain             Kind = "x:Domain"
	HTTP               Kind = "x:Http"
	InboundThrottle    Kind = "x:MtaInboundThrottle"
	IndexQueue         Kind = "x:IndexQueueStatus"
	InMemoryStore      Kind = "x:InMemoryStore"
	JMAP               Kind = "x:Jmap"
	Listener           Kind = "x:NetworkListener"
	LookupEntry        Kind = "x:MemoryLookupKeyValue"
	LookupKey          Kind = "x:MemoryLookupKey"
	Milter             Kind = "x:MtaMilter"
	OutboundStrategy   Kind = "x:MtaOutboundStrategy"
	Pyzor              Kind = "x:SpamPyzor"
	QueuedMessage      Kind = "x:QueuedMessage"
	RecipientStage     Kind = "x:MtaStageRcpt"
	Route              Kind = "x:MtaRoute"
	System             Kind = "x:SystemSettings"
	Task               Kind = "x:Task"
	UserRole           Kind = "x:Role"
)

// schema describes what Roster reads of a kind.
type schema struct {
	// paths lead to the properties that each object must have. A step `*` means each item of a list. A step
	// such as `@Relay` limits the path to objects of that type. A null ends a path.
	paths []string
	// optional has properties that only some editions of Stalwart have.
	optional []string
	// former has, for some names in paths, the name that older versions use.
	former map[string]string
	// isSingleton is true if the kind has one object, which no list contains.
	isSingleton bool
}

// schemas has every property that Roster reads. Stalwart leaves a name that it does not know out of its
// answer, without an error. So a renamed property would otherwise read as an empty one.
var schemas = map[Kind]schema{
	Account: {
		paths:    []string{"name", "domainId", "description", "@User/roles/@type", "@User/credentials"},
		optional: []string{"memberTenantId"},
	},
	AcmeProvider: {paths: []string{"challengeType"}},
	AllowedIP:    {paths: []string{"address"}},
	BlobStore:    {paths: []string{"@type"}, isSingleton: true},
	BlockedIP:    {paths: []string{"address"}},
	Certificate:  {paths: []string{"certificate/@File/filePath", "privateKey/@File/filePath", "subjectAlternativeNames", "notValidAfter"}},
	ClusterNode:  {paths: []string{"hostname", "lastRenewal"}},
	ClusterRole:  {paths: []string{"name", "description", "tasks/@DisableSome/taskTypes", "tasks/@EnableSome/taskTypes"}},
	ConnectionStrategy: {
		paths:  []string{"name", "ehloHostname", "localIps/*/localIp", "localIps/*/ehloHostname"},
		former: map[string]string{"localIps": "sourceIps", "localIp": "sourceIp"},
	},
	Coordinator:     {paths: []string{"@type"}, isSingleton: true},
	Domain:          {paths: []string{"name", "certificateManagement/@Automatic/acmeProviderId", "certificateManagement/@Automatic/subjectAlternativeNames"}},
	HTTP:            {paths: []string{"allowedEndpoints/else", "allowedEndpoints/match/*/if"}, isSingleton: true},
	InboundThrottle: {paths: []string{"enable", "description", "key", "match/else", "match/match", "rate/count", "rate/period"}},
	IndexQueue:      {paths: []string{"queuedUpdates", "queuedDeletions"}},
	InMemoryStore:   {paths: []string{"@type"}, isSingleton: true},
	JMAP:            {paths: []string{"pushShardsTotal"}, isSingleton: true},
	Listener: {
		paths:  []string{"name", "protocol", "bind", "implicitTls", "overrideProxyTrustedNetworks"},
		former: map[string]string{"implicitTls": "tlsImplicit"},
	},
	LookupEntry:      {paths: []string{"namespace", "key", "value"}},
	LookupKey:        {paths: []string{"namespace", "key"}},
	Milter:           {paths: []string{"host"}, former: map[string]string{"host": "hostname"}},
	OutboundStrategy: {paths: []string{"route/else", "route/match/*/then", "connection/else", "connection/match/*/then"}, isSingleton: true},
	Pyzor:            {paths: []string{"enable", "host"}, isSingleton: true},
	RecipientStage:   {paths: []string{"allowRelaying/else", "allowRelaying/match/*/if", "allowRelaying/match/*/then"}, isSingleton: true},
	Route: {
		paths:  []string{"name", "@Mx/ipLookupStrategy", "@Relay/host", "@Relay/port"},
		former: map[string]string{"host": "address"},
	},
	System:   {paths: []string{"defaultHostname", "defaultDomainId", "defaultCertificateId", "proxyTrustedNetworks"}, isSingleton: true},
	UserRole: {},
}

// FormerName returns the name that Stalwart 0.16 has for a property.
func (k Kind) FormerName(property string) string {
	if former, has := schemas[k].former[property]; has {
		return former
	}
	return property
}
