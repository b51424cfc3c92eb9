package local

import (
	"slices"

	"roster/internal/mail/background"
	v1 "roster/proto/roster/v1"
)

// Protocols maps each service to the protocol name of Stalwart's listeners.
var Protocols = map[string]string{
	"imap": "imap", "pop3": "pop3", "managesieve": "manageSieve", "lmtp": "lmtp",
	"smtp-inbound": "smtp", "submission": "smtp",
	"jmap": "http", "webdav": "http", "exchange": "http",
}

// Outbound is the service that delivers queued mail to other servers. It has no
// port.
const Outbound = "smtp-outbound"

// IsTask reports whether a service is work without a port.
func IsTask(service string) bool {
	return service == Outbound || slices.Contains(background.All(), service)
}

// IsBackground reports whether a service is a task other than sending.
func IsBackground(service string) bool { return IsTask(service) && service != Outbound }

// Serves reports whether a list has a service.
func Serves(services []*v1.ServiceClaim, name string) bool {
	return slices.ContainsFunc(services, func(s *v1.ServiceClaim) bool { return s.GetName() == name })
}
