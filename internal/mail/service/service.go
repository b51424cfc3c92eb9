// Package service is the table of the services that Roster knows: their usual ports, and how
// their sessions behave. It must not know a daemon or a node.
//
// Apply and the rules of a topology do not use the table. They keep lists of their own, because
// their results must not change under a released schema. The package is pure.
package service

// Outbound is the service that sends mail to other servers.
const Outbound = "smtp-outbound"

// Traits describes one service.
type Traits struct {
	// Known is false for an operator's own service.
	Known bool
	// Port is the usual port for plain connections and STARTTLS. TLSPort is the usual port for
	// implicit TLS. 0 means that there is none.
	Port, TLSPort uint16
	// Greeting is how the server's first line begins. It is empty if the client speaks first.
	Greeting string
	// Web is true if the service speaks HTTP.
	Web bool
	// Queues is true if the service accepts mail that its daemon delivers later.
	Queues bool
	// Confirms is true if a quiet client may wait for the answer that confirms a message. Ending
	// such a session could deliver the message twice.
	Confirms bool
	// Long is true if a session can keep a server busy for minutes or more. A balancer then
	// chooses the server with the fewest connections.
	Long bool
	// Sticky is true if a server keeps a client's state in its memory between requests. A balancer
	// then sends all requests of one client to the same server.
	Sticky bool
	// Trusts is true if the service trusts its clients. A balancer must not offer it unless the
	// operator asks for that.
	Trusts bool
}

var table = map[string]Traits{
	"imap":          {Port: 143, TLSPort: 993, Greeting: "* OK", Long: true},
	"pop3":          {Port: 110, TLSPort: 995, Greeting: "+OK", Long: true, Confirms: true},
	"managesieve":   {Port: 4190, TLSPort: 4190, Greeting: `"`, Long: true},
	"jmap":          {Port: 80, TLSPort: 443, Web: true, Long: true}, // push keeps a request open
	"webdav":        {Port: 80, TLSPort: 443, Web: true},
	Exchange:        {Port: 80, TLSPort: 443, Web: true, Long: true, Sticky: true},
	"submission":    {Port: 587, TLSPort: 465, Greeting: "220", Queues: true, Confirms: true},
	"smtp-inbound":  {Port: 25, Greeting: "220", Queues: true, Confirms: true}, // no sender uses implicit TLS
	"smtp-outbound": {Port: 25, Greeting: "220", Queues: true, Confirms: true, Trusts: true},
	"lmtp":          {Port: 24, Greeting: "220", Confirms: true, Trusts: true},
}

// Of returns the traits of a service. An operator's own service gets the careful ones: its
// sessions are long, and may confirm messages.
func Of(name string) Traits {
	t, known := table[name]
	if !known {
		return Traits{Long: true, Confirms: true}
	}
	t.Known = true
	return t
}

// HasMailboxes reports whether the service is known to give access to stored mail.
func (t Traits) HasMailboxes() bool { return t.Known && !t.Queues }

// EndsWhenSick reports whether a sick node ends the service's sessions, so that clients connect to
// another node. This does not depend on Long: WebDAV has short requests, but a client sends them
// over one connection for as long as that stays open.
func (t Traits) EndsWhenSick() bool { return !t.Confirms }

// OwnPorts returns the usual ports that belong to this service on every host. Web services share
// theirs, as do inbound and outbound SMTP. Port 24 is for any private mail system.
func (t Traits) OwnPorts() []uint32 {
	if t.Web || t.TLSPort == 0 {
		return nil
	}
	if t.Port == t.TLSPort {
		return []uint32{uint32(t.Port)}
	}
	return []uint32{uint32(t.Port), uint32(t.TLSPort)}
}

// HasPort reports whether port is one of the service's usual ports.
func (t Traits) HasPort(port uint32) bool {
	return port != 0 && (port == uint32(t.Port) || port == uint32(t.TLSPort))
}

// ConfirmsAt reports whether port is a usual port of a service that confirms messages.
func ConfirmsAt(port uint32) bool {
	for _, t := range table {
		if t.Confirms && t.HasPort(port) {
			return true
		}
	}
	return false
}
